package io.queuestarter.internal.view.observe;

import org.jspecify.annotations.Nullable;

/**
 * Whether a queue gets work done on one instance.
 *
 * @param counts how its latest records have ended
 * @param lastMinute the same without the older records that fill up
 * @param expired records that the broker has deleted unread, up to ten minutes ago
 * @param retriedInVain failed attempts, if they have far outnumbered the ended records
 * for some time
 * @param unacknowledged a record whose listener returned over a minute ago without
 * acknowledging it, or {@code null}
 * @param lacksLetterCount whether it writes dead letters, and has no count of them
 * @param outageCause class of the exception after which records were paused, or
 * {@code null}
 */
public record RecentOutcomes(OutcomeCounts counts, OutcomeCounts lastMinute, long expired, long retriedInVain,
		@Nullable String unacknowledged, boolean lacksLetterCount, @Nullable String outageCause) {

	/** Before the first look, and of an earlier version. */
	public static final RecentOutcomes NONE = new RecentOutcomes(OutcomeCounts.NONE, OutcomeCounts.NONE, 0, 0, null,
			false, null);

	public RecentOutcomes plus(RecentOutcomes other) {
		return new RecentOutcomes(this.counts.plus(other.counts), this.lastMinute.plus(other.lastMinute),
				this.expired + other.expired, this.retriedInVain + other.retriedInVain,
				(this.unacknowledged != null) ? this.unacknowledged : other.unacknowledged,
				this.lacksLetterCount || other.lacksLetterCount,
				(this.outageCause != null) ? this.outageCause : other.outageCause);
	}

}
