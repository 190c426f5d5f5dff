package io.queuestarter.internal.engine.queue.limits;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.names.WrittenRate;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.RateLimiter;
import io.queuestarter.internal.engine.pace.RateShare;
import io.queuestarter.setting.QueueProperties.Rate;
import io.queuestarter.setting.QueueProperties.Scope;

/**
 * The rate limiters of one queue, in records, bytes and cost per second. Lanes share a
 * limiter unless they set their own rate. A rate for the whole consumer group is divided
 * among the instances by their share of the partitions, and they lend each other what
 * they do not use. <em>Thread-safe.</em>
 */
public final class Rates {

	/**
	 * Each lane asks for refills, and a refill visits all lanes that share the limiter.
	 * So with thousands of lanes, most requests must be dropped.
	 */
	private static final long MIN_REFILL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

	/** The latest limit of each owner; changed under this object's lock. */
	private final Map<String, Limit> limits = new ConcurrentSkipListMap<>();

	@GuardedBy("this")
	private final Map<Dispatcher<Delivery>, @Nullable Limit> ofLanes = new HashMap<>();

	private final DoubleSupplier share;

	private final TimeSource time;

	/**
	 * Starts without a limit.
	 * @param share part of the group's source partitions that this instance reads
	 */
	public Rates(DoubleSupplier share, TimeSource time) {
		this.share = share;
		this.time = time;
	}

	/**
	 * Sets, changes or removes the rate limit of a lane's dispatcher.
	 * @return a task that refills the limiter and must run several times a second, or
	 * null if the lane has no rate
	 */
	public synchronized @Nullable Runnable limit(Dispatcher<Delivery> dispatcher, Limits lane) {
		Limit limit = lane.rate().applies() ? limitOf(lane) : null;
		dispatcher.limitRate((limit != null) ? limit.limiter() : null);
		Limit before = this.ofLanes.put(dispatcher, limit);
		if (before != null && !before.limiter().isInUse()) {
			this.limits.remove(before.lane(), before);
		}
		return (limit != null) ? () -> refill(limit) : null;
	}

	/**
	 * The limit for a lane. An existing limit is reused if it has the same owner and
	 * rate, which is how lanes come to share a limiter.
	 */
	private Limit limitOf(Limits lane) {
		Rate rate = lane.rate();
		RateLimiter.Rate maxRate = new RateLimiter.Rate(perSecond(rate.records()),
				(rate.size() != null) ? rate.size().toBytes() : Double.MAX_VALUE, perSecond(rate.cost()));
		Limit former = this.limits.get(lane.rateOwner());
		if (former != null && former.rate().equals(maxRate) && former.scope() == rate.scope()) {
			return former;
		}
		long now = this.time.nanoTime();
		RateLimiter<Delivery> limiter = new RateLimiter<>(maxRate, (each) -> each.polled().size(),
				(each) -> each.polled().cost(), now);
		if (former != null) {
			limiter.takeDebtsOf(former.limiter());
		}
		// Loans stay valid if the rate changes.
		Limit limit = new Limit(maxRate, rate.scope(), lane.rateOwner(), limiter,
				(former != null) ? former.loans() : new RateShare(), new AtomicLong(now));
		this.limits.put(limit.lane(), limit);
		return limit;
	}

	private static double perSecond(@Nullable String rate) {
		return (rate != null) ? WrittenRate.parse(rate).perSecond() : Double.MAX_VALUE;
	}

	private void refill(Limit limit) {
		long now = this.time.nanoTime();
		long due = limit.refillNanos().get();
		if (now - due >= 0 && limit.refillNanos().compareAndSet(due, now + MIN_REFILL_NANOS)) {
			limit.limiter()
				.refill(limit.isGroupWide() ? limit.loans().currentPart(this.share.getAsDouble(), now) : 1, now,
						this.time.now().toEpochMilli());
		}
	}

	private Stream<Limit> groupWideLimits() {
		return this.limits.values().stream().filter(Limit::isGroupWide);
	}

	/**
	 * Whether a rate applies to the whole group, and this instance has no part of it
	 * because it owns no source partition.
	 */
	public boolean hasNoShare() {
		return groupWideLimits().findAny().isPresent() && this.share.getAsDouble() == 0;
	}

	/**
	 * Whether this instance has a part of a rate, and others have the rest.
	 * @return {@code true} if an {@link #exchange} can be useful
	 */
	public boolean isDivided() {
		double own = this.share.getAsDouble();
		return groupWideLimits().findAny().isPresent() && own > 0 && own < 1;
	}

	/**
	 * Borrows from other instances, and lends to them.
	 * @param self id of this instance
	 * @param peers returns the reports of the other instances for the name of a lane; the
	 * empty name stands for the rate of the queue
	 * @return what to report to the other instances, by that name
	 */
	public Map<String, RateShare.Use> exchange(String self, Function<String, List<RateShare.Peer>> peers) {
		Map<String, RateShare.Use> uses = new HashMap<>();
		groupWideLimits().forEach((limit) -> uses.put(limit.lane(),
				limit.loans()
					.exchange(self, this.share.getAsDouble(), limit.limiter().takeDemand(), peers.apply(limit.lane()),
							this.time.nanoTime())));
		return uses;
	}

	/** Notes that the broker has the result of the last exchange. Never blocks. */
	public void reported() {
		groupWideLimits().forEach((limit) -> limit.loans().reported(this.time.nanoTime()));
	}

	/**
	 * A rate with its limiter. {@code lane} is the lane that owns the rate, or empty for
	 * the rate of the whole queue. {@code refillNanos} is the earliest time of the next
	 * refill.
	 */
	private record Limit(RateLimiter.Rate rate, Scope scope, String lane, RateLimiter<Delivery> limiter,
			RateShare loans, AtomicLong refillNanos) {

		boolean isGroupWide() {
			return this.scope == Scope.GROUP;
		}

	}

}
