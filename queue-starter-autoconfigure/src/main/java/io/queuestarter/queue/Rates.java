package io.queuestarter.queue;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.DoubleSupplier;

import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.dispatch.Dispatcher;
import io.queuestarter.dispatch.Throttle;

/**
 * The limits per second of one queue. Lanes share one unless they set their own.
 * <em>Thread-safe.</em>
 */
final class Rates {

	private final Map<QueueSettings.Rate, Throttle<Delivery>> throttles = new ConcurrentHashMap<>();

	private final DoubleSupplier share;

	private final TimeSource time;

	/**
	 * Starts without a limit.
	 * @param share part of the group's source partitions that this instance reads
	 */
	Rates(DoubleSupplier share, TimeSource time) {
		this.share = share;
		this.time = time;
	}

	/**
	 * Limits the dispatcher of a lane.
	 * @return lets more records start; to be run several times a second
	 */
	Runnable limit(Dispatcher<Delivery> dispatcher, QueueSettings.Rate rate) {
		Throttle<Delivery> throttle = this.throttles.computeIfAbsent(rate,
				(key) -> new Throttle<>(rate.limits(), Delivery::size, this.time.nanoTime()));
		throttle.limit(dispatcher);
		return () -> throttle.refill(rate.isShared() ? this.share.getAsDouble() : 1, this.time.nanoTime());
	}

	/** Whether all instances of the group share a rate. */
	boolean isShared() {
		return this.throttles.keySet().stream().anyMatch(QueueSettings.Rate::isShared);
	}

	/** Whether this instance has no part of a shared rate. */
	boolean hasNoShare() {
		return isShared() && this.share.getAsDouble() == 0;
	}

}
