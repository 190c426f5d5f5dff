package io.queuestarter.internal.view.observe;

import org.jspecify.annotations.Nullable;

/**
 * Whether a queue gets work done on one instance.
 *
 * @param counts how its latest records have ended
 * @param lastMinute the same without the older records that fill up
 * @param expired records that the broker has deleted unread, up to ten minutes ago
 * @param retriedInVain failed attempts since a record last ended, if that was some time
 * ago
 * @param unacknowledged a record whose listener returned over a minute ago without
 * acknowledging it, or {@code null}
 * @param lacksLetterCount whether it writes dead letters, and has no count of them
 */
public record RecentOutcomes(OutcomeCounts counts, OutcomeCounts lastMinute, long expired, long retriedInVain,
		@Nullable String unacknowledged, boolean lacksLetterCount) {

	/** Before the first look, and of an earlier version. */
	public static final RecentOutcomes NONE = new RecentOutcomes(OutcomeCounts.NONE, OutcomeCounts.NONE, 0, 0, null,
			false);

	public RecentOutcomes plus(RecentOutcomes other) {
		return new RecentOutcomes(this.counts.plus(other.counts), this.lastMinute.plus(other.lastMinute),
				this.expired + other.expired, this.retriedInVain + other.retriedInVain,
				(this.unacknowledged != null) ? this.unacknowledged : other.unacknowledged,
				this.lacksLetterCount || other.lacksLetterCount);
	}

}
