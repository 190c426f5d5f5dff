package io.queuestarter.queue;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.DoubleSupplier;

import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.dispatch.Dispatcher;
import io.queuestarter.dispatch.Throttle;
import io.queuestarter.setting.QueueProperties.Rate;
import io.queuestarter.setting.QueueProperties.Scope;

/**
 * The limits per second of one queue. Lanes share one unless they set their own.
 * <em>Thread-safe.</em>
 */
final class Rates {

	private final Map<Owned, Throttle<Delivery>> throttles = new ConcurrentHashMap<>();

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
	 * @return lets more records start; to be run several times a second; null if the lane
	 * has no rate
	 */
	@Nullable Runnable limit(Dispatcher<Delivery> dispatcher, QueueSettings lane) {
		Rate rate = lane.properties().dispatch().rate();
		if (rate.records() == null && rate.size() == null) {
			return null;
		}
		Owned owned = new Owned(rate, lane.rateOwner());
		Throttle.Rate limits = new Throttle.Rate((rate.records() != null) ? rate.records() : Double.MAX_VALUE,
				(rate.size() != null) ? rate.size().toBytes() : Double.MAX_VALUE);
		Throttle<Delivery> throttle = this.throttles.computeIfAbsent(owned,
				(key) -> new Throttle<>(limits, Delivery::size, this.time.nanoTime()));
		throttle.limit(dispatcher);
		return () -> throttle.refill(owned.isShared() ? this.share.getAsDouble() : 1, this.time.nanoTime());
	}

	/** Whether all instances of the group share a rate. */
	boolean isShared() {
		return this.throttles.keySet().stream().anyMatch(Owned::isShared);
	}

	/** Whether this instance has no part of a shared rate. */
	boolean hasNoShare() {
		return isShared() && this.share.getAsDouble() == 0;
	}

	private record Owned(Rate rate, String lane) {

		boolean isShared() {
			return this.rate.scope() == Scope.GROUP;
		}

	}

}
