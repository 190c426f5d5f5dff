package io.queuestarter.internal.view.observe;

import org.jspecify.annotations.Nullable;

/**
 * The figures that show whether a queue gets work done on one instance. Instances
 * exchange them in their reports, and add them up for the verdict.
 *
 * @param counts how the latest records have ended: those of the last minute, and older
 * ones if these are few
 * @param lastMinute how the records of the last minute alone have ended
 * @param expired the highest possible number of records that the broker has deleted
 * before they ran; reset ten minutes after the last of them
 * @param expiredInDoubt by how many that number may be too high
 * @param retriedInVain failed attempts, if they have far outnumbered the ended records
 * for some time; otherwise 0
 * @param unacknowledged position of a record whose listener returned over a minute ago
 * without acknowledging it, or {@code null}
 * @param lacksLetterCount whether the queue writes dead letters, but has no count of them
 * @param outageCause class of the exception after which records were paused, or {@code
 * null}
 * @param standstill what has happened since the last success; a sum of instances has none
 */
public record RecentOutcomes(OutcomeCounts counts, OutcomeCounts lastMinute, long expired, long expiredInDoubt,
		long retriedInVain, @Nullable String unacknowledged, boolean lacksLetterCount, @Nullable String outageCause,
		Standstill standstill) {

	/** The value before the first figures exist. */
	public static final RecentOutcomes NONE = new RecentOutcomes(OutcomeCounts.NONE, OutcomeCounts.NONE, 0, 0, 0, null,
			false, null, Standstill.NONE);

	public RecentOutcomes plus(RecentOutcomes other) {
		return new RecentOutcomes(this.counts.plus(other.counts), this.lastMinute.plus(other.lastMinute),
				this.expired + other.expired, this.expiredInDoubt + other.expiredInDoubt,
				this.retriedInVain + other.retriedInVain,
				(this.unacknowledged != null) ? this.unacknowledged : other.unacknowledged,
				this.lacksLetterCount || other.lacksLetterCount,
				(this.outageCause != null) ? this.outageCause : other.outageCause, Standstill.NONE);
	}

}
