package io.queuestarter.internal.engine.dispatch.limit;

/**
 * What a {@link Limiter} allows.
 *
 * @param tasks number of tasks that may run
 * @param reason why it is not higher
 */
public record SlotLimit(int tasks, LimitReason reason) {
}
