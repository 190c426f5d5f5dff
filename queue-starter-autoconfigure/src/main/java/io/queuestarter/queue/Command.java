package io.queuestarter.queue;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Command of an operator to a queue.
 *
 * @param action the action
 * @param target name of a lane, a partition such as {@code trips-0}, a record such as
 * {@code trips-0@1042}, or an empty text for the whole queue
 * @param since when it was given
 * @param until when it ends by itself, or {@code null} for never
 * @param by who gave it
 * @param reason why
 */
public record Command(Action action, String target, Instant since, @Nullable Instant until, String by, String reason) {

	boolean isOver(Instant now) {
		return this.until != null && !this.until.isAfter(now);
	}

	/**
	 * Partition of a target.
	 * @param target name of a partition or record, or something else
	 * @return the partition, or {@code null} if the target is something else
	 */
	public static @Nullable TopicPartition partitionOf(String target) {
		String place = target.replaceFirst("@\\d+$", "");
		int dash = place.lastIndexOf('-');
		return place.matches(".+-\\d{1,9}")
				? new TopicPartition(place.substring(0, dash), Integer.parseInt(place.substring(dash + 1))) : null;
	}

	/**
	 * Offset of the target.
	 * @return the offset; only for a record
	 */
	public long offset() {
		return Long.parseLong(this.target.substring(this.target.lastIndexOf('@') + 1));
	}

	@Override
	public String toString() {
		return (this.target.isEmpty() ? "" : this.target + " ") + this.action.done + " by " + this.by
				+ ((this.action == Action.PAUSE && this.until != null)
						? " until " + this.until.truncatedTo(ChronoUnit.SECONDS) : "")
				+ ": " + this.reason;
	}

	/**
	 * What to do.
	 */
	public enum Action {

		/** Starts no further records of a queue, lane or partition. */
		PAUSE("paused"),

		/** Cancels the attempt of a record, and processes it again at once. */
		RETRY("retried"),

		/** Dead-letters a record. */
		DEAD_LETTER("dead-lettered"),

		/** Settles a record without processing it. */
		SKIP("skipped");

		private final String done;

		Action(String done) {
			this.done = done;
		}

		/**
		 * Name in requests.
		 * @return the name in lower case, with hyphens
		 */
		public String id() {
			return name().toLowerCase(Locale.ROOT).replace('_', '-');
		}

		/**
		 * Name of the audit event, after {@code QUEUE_}.
		 * @return what was done, in upper case
		 */
		public String past() {
			return this.done.toUpperCase(Locale.ROOT).replace('-', '_');
		}

	}

}
