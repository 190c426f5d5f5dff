package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * What the {@link ProcessorWatch} needs of a lane. None of the functions may block.
 *
 * @param isVirtual whether its workers are virtual threads
 * @param isExempt whether no call may be held back now
 * @param timeout returns the current timeout of an attempt
 * @param tryCatchUp starts the workers that may run now, or returns {@code false}
 */
public record WatchedLane(boolean isVirtual, BooleanSupplier isExempt, Supplier<Duration> timeout,
		BooleanSupplier tryCatchUp) {
}
