package io.queuestarter.internal.base.clock;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;

/**
 * Chooses the timestamps of copies for one topic. If this host and the brokers disagree
 * about the time, either may be wrong. The later time is tried first, because retention
 * would delete a copy with an old timestamp too soon. <em>Not thread-safe.</em>
 */
public final class CopyTimestamps {

	private final TimeSource time;

	/** Whether the broker has refused a timestamp since the clocks last agreed. */
	private boolean isRefused;

	public CopyTimestamps(TimeSource time) {
		this.time = time;
	}

	public Instant next() {
		Duration skew = this.time.skew();
		this.isRefused &= !skew.isZero();
		Instant own = this.time.now();
		List<Instant> both = List.of(own, own.minus(skew));
		return this.isRefused ? Collections.min(both) : Collections.max(both);
	}

	/**
	 * Call this when the broker has refused a timestamp. Further copies get the earlier
	 * of the two times, until the clocks agree again.
	 */
	public void refused() {
		this.isRefused = true;
	}

}
