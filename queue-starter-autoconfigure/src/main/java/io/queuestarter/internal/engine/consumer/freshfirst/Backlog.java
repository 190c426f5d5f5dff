package io.queuestarter.internal.engine.consumer.freshfirst;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * A snapshot of the old records that {@code fresh-first} has jumped over in one
 * partition, and that are processed beside the new records.
 *
 * @param records number of old records that are left; 0 for an ordinary partition
 * @param unread offsets of the old records that are not polled yet
 * @param pace how fast old records have finished lately
 * @param newSince time since which the next new record waits, or {@code null} if none
 * does
 * @param threatenedSince time since which old records go first because retention may
 * delete them, or {@code null}
 */
public record Backlog(long records, OffsetRanges unread, Pace pace, @Nullable Instant newSince,
		@Nullable Instant threatenedSince) {

	/** Nothing waits. */
	public static final Backlog NONE = new Backlog(0, OffsetRanges.EMPTY, Pace.NONE, null, null);

	/**
	 * Old records that have finished per second, in the two halves of the last ten
	 * seconds.
	 */
	public record Pace(double before, double after) {

		/** None has finished. */
		public static final Pace NONE = new Pace(0, 0);

		public Pace plus(Pace other) {
			return new Pace(this.before + other.before, this.after + other.after);
		}

		/**
		 * The mean, or 0 if the halves differ by more than a third, as after a pause or a
		 * change of a limit.
		 */
		public double steady() {
			boolean isSteady = 3 * Math.abs(this.before - this.after) <= Math.max(this.before, this.after);
			return isSteady ? (this.before + this.after) / 2 : 0;
		}

	}

}
