package io.queuestarter.internal.engine.queue;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.dispatch.limit.Limiter;
import io.queuestarter.internal.engine.dispatch.limit.SlotLimit;
import io.queuestarter.internal.engine.handler.pool.PermitLimiter;

/**
 * The limiters of a lane, in the order in which a record meets them. The lowest limit
 * applies, and of equal ones the first. <em>Thread-safe.</em>
 * <p>
 * Rates, tenants and the quota of retries are not among them. They decide which record
 * goes next, so each waiting record names its own obstacle.
 */
final class LaneLimiters {

	/** So many of the limiters decide whether a record gets a slot. */
	private static final int OF_SLOTS = 3;

	private final List<Limiter> limiters;

	/**
	 * Creates the list.
	 * @param processors {@code null} if the lane's calls may compute without a limit
	 * @param attempts returns the attempts in flight
	 */
	LaneLimiters(ConcurrencyLimit slots, @Nullable Limiter processors, Supplier<List<Attempt>> attempts) {
		this.limiters = List.of(
				// max-in-flight, unless refusals or the adaptive search have lowered it.
				slots::byTarget,
				// Timeouts, and the slow start.
				slots::byOverload,
				// After repeated crashes.
				slots::byHeap,
				// A record that waits for a processor leaves its slot free.
				Objects.requireNonNullElse(processors, () -> null),
				// Inside the call, before each transaction.
				new PermitLimiter(attempts));
	}

	/** The limit on the slots. */
	SlotLimit ofSlots() {
		return lowestOf(this.limiters.subList(0, OF_SLOTS));
	}

	/**
	 * Why no more calls make progress. A limit that failures have lowered goes first,
	 * because it needs attention. It is slow, because it visits each call.
	 */
	LimitReason reason() {
		LimitReason ofSlots = ofSlots().reason();
		return ofSlots.followsFailures() ? ofSlots : lowestOf(this.limiters).reason();
	}

	private static SlotLimit lowestOf(List<Limiter> limiters) {
		return limiters.stream()
			.map(Limiter::limit)
			.filter(Objects::nonNull)
			.min(Comparator.comparingInt(SlotLimit::tasks))
			.orElseThrow();
	}

}
