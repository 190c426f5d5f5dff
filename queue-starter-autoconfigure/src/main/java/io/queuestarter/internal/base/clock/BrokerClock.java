package io.queuestarter.internal.base.clock;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

/**
 * Estimates the brokers' time of day from the timestamps that they give to written
 * records, so that instances with different clocks can agree on a time.
 * <em>Thread-safe.</em>
 * <p>
 * If a record gets the timestamp 1,000 and its write took 40 ms, the brokers' time is now
 * between 1,000 and 1,041. The estimate changes only as far as needed to lie in that
 * span. Between two records it follows the monotonic clock, so a jump of this host's
 * clock does not move it.
 */
public final class BrokerClock {

	/** Clocks that differ by less count as equal. */
	private static final long TOLERANCE_MILLIS = 2_000;

	/**
	 * An older estimate is ignored, because the monotonic clock stands still while a host
	 * is suspended.
	 */
	private static final long MAX_ESTIMATE_AGE_NANOS = TimeUnit.HOURS.toNanos(1);

	/**
	 * After this time without a record from the estimate's topic, the timestamps of any
	 * other topic are accepted.
	 */
	private static final long SILENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

	private final TimeSource local;

	/** Volatile; written under this object's lock. */
	private volatile @Nullable Estimate estimate;

	/** Volatile; set once. */
	private volatile boolean isLocal;

	public BrokerClock(TimeSource local) {
		this.local = local;
	}

	/**
	 * Updates the estimate with the broker's timestamp of a record that was acknowledged
	 * just now. Of several topics, the alphabetically first counts, so that all instances
	 * follow the same broker.
	 */
	public synchronized void observe(String topic, long sentNanos, long timestamp) {
		long now = this.local.nanoTime();
		Estimate last = this.estimate;
		if (timestamp <= 0
				|| (last != null && last.topic().compareTo(topic) < 0 && now - last.nanos() < SILENCE_NANOS)) {
			return;
		}
		// The broker read its clock at some time between the send and the answer.
		long latest = timestamp + TimeUnit.NANOSECONDS.toMillis(now - sentNanos) + 1;
		long expected = (last != null) ? last.millisAt(now) : this.local.now().toEpochMilli();
		this.estimate = new Estimate(topic, Math.max(timestamp, Math.min(expected, latest)), now);
	}

	/** Notes that the broker runs in this process, as in a test, and so has its clock. */
	public void assumeLocal() {
		this.isLocal = true;
	}

	/** Whether a broker has told its time yet, or is known to have this host's. */
	public boolean isKnown() {
		return this.estimate != null || this.isLocal;
	}

	/**
	 * Returns how far this host's clock is ahead of the brokers' clock; zero if the
	 * difference is small or unknown.
	 */
	public Duration skew() {
		Estimate last = this.estimate;
		if (last == null) {
			return Duration.ZERO;
		}
		long before = this.local.nanoTime();
		long hostMillis = this.local.now().toEpochMilli();
		// The monotonic clock is read before and after the time of day, because the
		// thread may be suspended between two readings.
		boolean agrees = hostMillis > last.millisAt(before) - TOLERANCE_MILLIS
				&& hostMillis < last.millisAt(this.local.nanoTime()) + TOLERANCE_MILLIS;
		return (agrees || before - last.nanos() > MAX_ESTIMATE_AGE_NANOS) ? Duration.ZERO
				: Duration.ofMillis(hostMillis - last.millisAt(before));
	}

	/**
	 * The brokers' time was {@code millis} when the monotonic clock showed {@code nanos}.
	 */
	private record Estimate(String topic, long millis, long nanos) {

		long millisAt(long nowNanos) {
			return this.millis + TimeUnit.NANOSECONDS.toMillis(nowNanos) - TimeUnit.NANOSECONDS.toMillis(this.nanos);
		}

	}

}
