package io.queuestarter.internal.engine.dispatch;

/**
 * A task of a batch, and the slot of the {@link Dispatcher} that it occupies.
 *
 * @param slot number of the slot
 */
public record TaskInSlot<T>(T task, int slot) {

}
