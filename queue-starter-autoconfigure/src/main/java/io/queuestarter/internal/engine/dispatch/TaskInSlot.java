package io.queuestarter.internal.engine.dispatch;

/**
 * A task and its slot.
 *
 * @param <T> type of the task
 * @param task the task
 * @param slot number of the slot
 */
public record TaskInSlot<T>(T task, int slot) {

}
