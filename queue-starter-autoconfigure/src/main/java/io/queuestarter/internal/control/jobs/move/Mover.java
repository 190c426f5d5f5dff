package io.queuestarter.internal.control.jobs.move;

import java.util.function.BiConsumer;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.browse.scan.DeadLetter;

/**
 * Moves dead letters to the target of a job: the handler, a topic, or nowhere for a
 * purge. Moves are asynchronous. The job starts them with {@link #move}, and polls their
 * results with {@link #collect}. <em>Job thread only.</em>
 */
public interface Mover extends AutoCloseable {

	/**
	 * What currently blocks all moves, such as a paused queue, or null. Meanwhile the job
	 * starts no move, and shows this text to operators.
	 */
	default @Nullable String obstacle() {
		return null;
	}

	/**
	 * What the oldest dead letter in flight waits for, if no result has come for a while;
	 * or null. The job only shows this text, and continues.
	 */
	default @Nullable String stallReason() {
		return null;
	}

	/** Whether another dead letter can be moved now. */
	boolean hasCapacity();

	/** Starts to move a dead letter. Never blocks for long. */
	void move(DeadLetter letter);

	/**
	 * Reports the results since the last call.
	 * @param sink receives each result once
	 */
	void collect(BiConsumer<DeadLetter, MoveResult> sink);

	/** Number of dead letters in flight. */
	int inFlight();

	/**
	 * Cancels the moves that have not started, because the job ends. The job then waits a
	 * while for the results of the others.
	 */
	void stop();

	/**
	 * Cancels the moves in flight as far as possible: a write that was sent may still
	 * arrive. Letters without a result stay unresolved.
	 */
	@Override
	void close();

}
