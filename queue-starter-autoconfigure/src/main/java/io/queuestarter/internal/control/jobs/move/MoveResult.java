package io.queuestarter.internal.control.jobs.move;

import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SerializationException;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.copies.WriteErrors;

/**
 * The result that a {@link Mover} reports for a dead letter. The job resolves the letter
 * after {@code PROCESSED}, {@code DONE} or {@code FAILED_AGAIN}. Repeated {@code FAILED}
 * results stop the job, but {@code UNFIT} results do not, because they concern only one
 * record.
 *
 * @param end kind of result
 * @param error the error, or {@code null}
 */
public record MoveResult(End end, @Nullable Throwable error) {

	static final MoveResult PROCESSED = new MoveResult(End.PROCESSED, null);

	static final MoveResult DONE = new MoveResult(End.DONE, null);

	static final MoveResult FAILED_AGAIN = new MoveResult(End.FAILED_AGAIN, null);

	static final MoveResult RELEASED = new MoveResult(End.RELEASED, null);

	static final MoveResult NOT_BEGUN = new MoveResult(End.NOT_BEGUN, null);

	static final MoveResult SUPERSEDED = new MoveResult(End.SUPERSEDED, null);

	static MoveResult failed(Throwable error) {
		return new MoveResult(isOfLetter(error) ? End.UNFIT : End.FAILED, error);
	}

	/**
	 * Whether the letter stays unresolved, although it may have reached the handler or
	 * the target. A write that the broker has refused has not.
	 */
	public boolean isInDoubt() {
		return this.end == End.RELEASED || (this.end == End.FAILED && !(this.error instanceof AuthorizationException));
	}

	/** Whether the error concerns only this record, not the target. */
	private static boolean isOfLetter(Throwable error) {
		return error instanceof RecordTooLargeException || error instanceof RecordBatchTooLargeException
				|| WriteErrors.isRecordRefused(error) || error instanceof SerializationException;
	}

	public enum End {

		/** The queue has processed or skipped it. */
		PROCESSED,

		/** Written to a topic or marked as resolved. */
		DONE,

		/** The handler failed again, and the broker acknowledged the new dead letter. */
		FAILED_AGAIN,

		/**
		 * The move was cancelled, and may have had an effect; the dead letter stays
		 * unresolved.
		 */
		RELEASED,

		/** The move was cancelled before any call or write; the dead letter stays. */
		NOT_BEGUN,

		/** A later record of its key had finished at its turn; it stays unresolved. */
		SUPERSEDED,

		/**
		 * The target topic does not accept this record; the dead letter stays unresolved.
		 */
		UNFIT,

		/** The move failed for another reason; the dead letter stays unresolved. */
		FAILED;

		public boolean resolves() {
			return this == PROCESSED || this == DONE || this == FAILED_AGAIN;
		}

	}

}
