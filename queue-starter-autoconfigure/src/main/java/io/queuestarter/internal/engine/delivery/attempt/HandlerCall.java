package io.queuestarter.internal.engine.delivery.attempt;

import java.util.List;

import io.queuestarter.internal.engine.delivery.transaction.OpenSends;

/**
 * One call of a handler, with one record or a batch. Its result applies to the attempts
 * of all records in the call.
 */
public interface HandlerCall {

	/**
	 * The attempts whose records are passed to the handler, in the order of the records.
	 */
	List<Attempt> attempts();

	/**
	 * Leaves out a record, so that the handler does not get it. The caller must report a
	 * result for that attempt itself. Worker thread only, before the handler is called.
	 */
	void omit(Attempt attempt);

	/**
	 * Notes that the handler's work was rolled back as a whole. If a batch then fails for
	 * one record, its other records must not count as processed. Worker thread only.
	 */
	void markUndone();

	/**
	 * Makes acknowledgements wait until the handler's transactional sends are committed.
	 * Worker thread only, before the handler is called.
	 */
	void awaitSends(OpenSends sends);

	/** What the call has sent outside of Kafka transactions. */
	CallSends sends();

	/**
	 * Whether the call already has a result other than success: the handler asked for a
	 * retry or rejected the record, or the attempt timed out or was cancelled. The
	 * inbox's transaction and the handler's transactional sends are then rolled back. A
	 * batch always returns {@code false}. Worker thread only.
	 */
	boolean hasEndedWithoutSuccess();

	/**
	 * Keeps the handler from being called for an attempt that has ended, because later
	 * records of its key may have run meanwhile. Call it after each step that can wait,
	 * such as deserializing. An attempt that its {@link CallCondition} refuses is
	 * postponed. If only some attempts of a batch have ended, the other records run in a
	 * later call, and lose no attempt. Worker thread only.
	 * @throws AttemptEndedException if an attempt has ended
	 */
	void requireOpen();

	/**
	 * Confirms that the arguments were converted and the handler was called. That
	 * distinguishes a record that cannot be converted from a handler that throws the same
	 * type of exception.
	 */
	void called();

	/**
	 * Announces that the result arrives after the handler has returned. Worker thread
	 * only.
	 */
	void expectAsyncResult();

	/**
	 * Sets the action that cancels the asynchronous result after a timeout or
	 * cancellation.
	 * @param action the action; runs once, or at once if the call is already cancelled
	 */
	void onCancel(Runnable action);

	/** Whether later records of a key wait until this call has ended. */
	boolean isOrdered();

	/**
	 * Notes work that goes on after the handler has returned. The call has not
	 * {@link SlotHold#hasEnded() ended} before that work has. Call it only in an ordered
	 * queue, and while the handler or other such work still runs.
	 * @param giveUp runs at {@code max-timeout}, and must not block
	 * @return must be run once, when the work has ended
	 */
	Runnable continuesLater(Runnable giveUp);

	/** Runs a task with the log context of this call. */
	void run(Runnable task);

	/**
	 * The handler succeeded. Any thread.
	 */
	void handled();

	/** The handler failed. Any thread. */
	void failed(Throwable error);

}
