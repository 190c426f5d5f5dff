package io.queuestarter.internal.control.commands;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.journal.OperatorAction;

/**
 * A command of an operator to a queue, on all its instances. Pauses and limits stay in
 * force until they expire or are ended; all other commands are carried out once. A new
 * command replaces an earlier command with the same target.
 *
 * @param action what to do
 * @param target name of a lane, a partition such as {@code trips-0}, a record such as
 * {@code trips-0@1042}, or an empty text for the whole queue; targets of limits and jobs
 * contain a slash
 * @param since when it was given
 * @param until when it expires, or {@code null} for never
 * @param by who gave it
 * @param reason the reason that the operator gave
 * @param value the new value of a limit, the end offsets of {@link RetryAll}, the details
 * of a {@link TenantCommand}, or {@code null}
 */
public record Command(Action action, String target, Instant since, @Nullable Instant until, String by, String reason,
		@Nullable String value) {

	/** The target of {@link Action#END_SEARCH}. */
	public static final String SEARCH = "/crash-search";

	/** The target of {@link Action#RETRY_ALL}. */
	public static final String RETRY_DELAYS = "/retry-delays";

	/** Creates a command without a value. */
	public Command(Action action, String target, Instant since, @Nullable Instant until, String by, String reason) {
		this(action, target, since, until, by, reason, null);
	}

	/** Identifies the command in reports. */
	public String id() {
		return this.since + " " + this.target;
	}

	/**
	 * Whether both are the same command. Author and reason are not compared, because they
	 * may have been shortened for storage.
	 */
	boolean isSame(Command other) {
		return id().equals(other.id());
	}

	public boolean isOver(Instant now) {
		return this.until != null && !this.until.isAfter(now);
	}

	/**
	 * The target of the command with this {@link #id()}. The time before it has no space.
	 */
	public static String targetOf(String id) {
		return id.substring(id.indexOf(' ') + 1);
	}

	/**
	 * The partition that a target such as {@code trips-0} or {@code trips-0@1042} names,
	 * or {@code null} if the target has another form.
	 */
	public static @Nullable TopicPartition partitionOf(String target) {
		String partitionName = target.replaceFirst("@\\d+$", "");
		int dash = partitionName.lastIndexOf('-');
		return partitionName.matches(".+-\\d{1,9}") ? new TopicPartition(partitionName.substring(0, dash),
				Integer.parseInt(partitionName.substring(dash + 1))) : null;
	}

	/** Who gave it, when and why, for the journal. */
	OperatorAction operatorAction() {
		return new OperatorAction(this.since, this.by, this.reason, null, null);
	}

	/** The offset of the target, which must be a record. */
	public long offset() {
		return Long.parseLong(this.target.substring(this.target.lastIndexOf('@') + 1));
	}

	/** One line for the log, although a stored command may have any text. */
	@Override
	public String toString() {
		TenantCommand ofTenant = TenantCommand.of(this);
		String subject = (this.action == Action.GIVE_UP) ? "records that wait for the end of an outage"
				: (ofTenant != null) ? "tenant '" + ofTenant.tenant() + "'" : this.target.replaceFirst("^/", "");
		return Text.oneLine((subject.isEmpty() ? "" : subject + " ") + this.action.pastTense
				+ ((this.action == Action.LIMIT) ? " to " + this.value : "")
				+ ((ofTenant != null && this.action == Action.LIMIT_TENANT) ? " to " + ofTenant.argument() : "")
				+ " by " + this.by + ((this.action.lasts() && this.until != null)
						? " until " + this.until.truncatedTo(ChronoUnit.SECONDS) : "")
				+ (this.reason.isEmpty() ? "" : ": " + this.reason));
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
		SKIP("skipped"),

		/** Changes a {@link LiveSetting}. */
		LIMIT("set"),

		/** Dead-letters the records that wait for the end of an outage. */
		GIVE_UP("dead-lettered"),

		/** Pauses a job. */
		PAUSE_JOB("paused"),

		/** Resumes a job. */
		RESUME_JOB("resumed"),

		/** Cancels a job. */
		CANCEL_JOB("cancelled"),

		/** Ends the searches for a record that kills the process. */
		END_SEARCH("ended"),

		/** Ends the retry delays of all records. */
		RETRY_ALL("ended"),

		/** Skips the records of one key, or of all failing keys. */
		SKIP_KEY("skipped"),

		/** Dead-letters the records of one key, or of all failing keys. */
		DEAD_LETTER_KEY("dead-lettered"),

		/** Starts no further records of a tenant. */
		PAUSE_TENANT("paused"),

		/** Changes the rate of a tenant. */
		LIMIT_TENANT("limited"),

		/** Skips or dead-letters the records of a tenant. */
		END_TENANT("ended"),

		/** Notes how far that has come. */
		TENANT_PROGRESS("noted");

		private final String pastTense;

		Action(String pastTense) {
			this.pastTense = pastTense;
		}

		/** Whether the command stays in force, instead of being carried out once. */
		boolean lasts() {
			return this == PAUSE || this == LIMIT || this == PAUSE_TENANT || this == LIMIT_TENANT;
		}

		/** Whether its target is one record. */
		public boolean isForRecord() {
			return this == RETRY || this == DEAD_LETTER || this == SKIP;
		}

		/** Whether it is a {@link TenantCommand}. */
		boolean concernsTenant() {
			return this == PAUSE_TENANT || this == LIMIT_TENANT || this == END_TENANT || this == TENANT_PROGRESS;
		}

		public static Action of(KeyOutcome outcome) {
			return (outcome == KeyOutcome.SKIP) ? SKIP_KEY : DEAD_LETTER_KEY;
		}

		/** What it does with the records of keys, or null for any other action. */
		@Nullable KeyOutcome keyOutcome() {
			return (this == SKIP_KEY) ? KeyOutcome.SKIP : (this == DEAD_LETTER_KEY) ? KeyOutcome.DEAD_LETTER : null;
		}

		/** Name in requests. */
		public String id() {
			return name().toLowerCase(Locale.ROOT).replace('_', '-');
		}

		/**
		 * The end of the audit event's name, such as {@code PAUSED} for {@code
		 * QUEUE_PAUSED}.
		 */
		public String past() {
			return this.pastTense.toUpperCase(Locale.ROOT).replace('-', '_');
		}

	}

}
