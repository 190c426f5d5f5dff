package io.queuestarter.internal.engine.pace;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.ledger.Digests;

/**
 * The delays that the busy services of one lane's tenants have asked for, on this
 * instance or on another. <em>Thread-safe.</em>
 */
public final class TenantDelays {

	/** A shorter delay would be over before another instance has read it. */
	private static final long MIN_REPORTED_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** Bounds a report. The longest delays come first. */
	private static final int MAX_REPORTED = 200;

	private final Dispatcher<?> dispatcher;

	private final ScheduledExecutorService timer;

	private final TimeSource time;

	/** When each delay of this instance ends, by tenant. */
	private final Map<String, Long> own = new ConcurrentHashMap<>();

	/** When each delay of the other instances ends, by the {@link #keyOf key}. */
	private final Map<String, Long> ofOthers = new ConcurrentHashMap<>();

	TenantDelays(Dispatcher<?> dispatcher, ScheduledExecutorService timer, TimeSource time) {
		this.dispatcher = dispatcher;
		this.timer = timer;
		this.time = time;
	}

	/** A tenant's name in reports, which hold no header values. It must not change. */
	private static String keyOf(String tenant) {
		return Long.toHexString(Digests.ofKey(tenant.getBytes(StandardCharsets.UTF_8)));
	}

	boolean isEmpty() {
		return this.own.isEmpty() && this.ofOthers.isEmpty();
	}

	/** Takes no lock. */
	boolean holds(String tenant) {
		return this.own.containsKey(tenant) || (!this.ofOthers.isEmpty() && this.ofOthers.containsKey(keyOf(tenant)));
	}

	/** Holds a tenant whose service has asked for a delay. A longer hold stays. */
	public void holdFor(String tenant, Duration delay) {
		Runnable recheck = () -> this.dispatcher.recheck(Scope.ofTenant(tenant));
		if (hold(this.own, tenant, delay.toNanos(), 0, recheck)) {
			recheck.run();
		}
	}

	/** The milliseconds that are left of this instance's delays, for its report. */
	public Map<String, Long> report() {
		long now = this.time.nanoTime();
		Map<String, Long> left = new TreeMap<>();
		this.own.entrySet()
			.stream()
			.filter((delay) -> delay.getValue() - now >= MIN_REPORTED_NANOS)
			.sorted(Comparator.comparingLong((delay) -> now - delay.getValue()))
			.limit(MAX_REPORTED)
			.forEach((delay) -> left.put(keyOf(delay.getKey()), TimeUnit.NANOSECONDS.toMillis(delay.getValue() - now)));
		return left;
	}

	/**
	 * Follows the {@link #report()} of another instance.
	 * @param age time since that report
	 */
	public void follow(Map<String, Long> report, Duration age) {
		Runnable recheck = () -> this.dispatcher.recheck(Scope.LANE);
		boolean hasChanged = false;
		for (Map.Entry<String, Long> delay : report.entrySet()) {
			long nanos = TimeUnit.MILLISECONDS.toNanos(delay.getValue()) - age.toNanos();
			// Each report gives a slightly different end for the same delay.
			hasChanged |= nanos > 0 && hold(this.ofOthers, delay.getKey(), nanos, MIN_REPORTED_NANOS / 2, recheck);
		}
		if (hasChanged) {
			recheck.run();
		}
	}

	/**
	 * Begins or prolongs a hold, and returns whether it has done so.
	 * @param slackNanos a hold that ends at most so much earlier stays as it is
	 */
	private boolean hold(Map<String, Long> ends, String name, long nanos, long slackNanos, Runnable onEnd) {
		long end = this.time.nanoTime() + nanos;
		if (ends.merge(name, end, (known, added) -> (added - known > slackNanos) ? added : known) != end) {
			return false;
		}
		try {
			Future<?> unused = this.timer.schedule(() -> {
				if (ends.remove(name, end)) {
					onEnd.run();
				}
			}, nanos, TimeUnit.NANOSECONDS);
		}
		catch (RejectedExecutionException ex) {
			// The application is stopping, so the tenant stays held.
		}
		return true;
	}

}
