package io.queuestarter.internal.engine.delivery.attempt;

import java.util.List;

import io.queuestarter.internal.engine.delivery.transaction.OpenSends;

/**
 * One call of a handler, with one record or a batch. Its result applies to the attempts
 * of all records in the call.
 */
public interface HandlerCall {

	/**
	 * Attempts whose records are passed to the handler.
	 * @return the attempts, in the order of the records
	 */
	List<Attempt> attempts();

	/**
	 * Leaves out a record, so the handler does not get it. Its attempt must be answered
	 * separately. Worker thread only, before the handler is called.
	 * @param attempt one of the attempts
	 */
	void omit(Attempt attempt);

	/**
	 * The handler's work was rolled back as a whole. Worker thread only.
	 */
	void undone();

	/**
	 * Lets acknowledgements wait for the handler's sends. Worker thread only, before the
	 * handler is called.
	 * @param sends its sends
	 */
	void awaitSends(OpenSends sends);

	/**
	 * Whether the handler asked for a retry or rejected the record, or was cut off.
	 * Worker thread only.
	 * @return {@code true} if its work must be undone
	 */
	boolean isRefused();

	/**
	 * Confirms that the arguments were converted and the handler was called.
	 */
	void called();

	/**
	 * Announces that the result arrives after the handler has returned. Worker thread
	 * only.
	 */
	void awaitAnswer();

	/**
	 * Sets the action that cancels the asynchronous result after a timeout or
	 * cancellation.
	 * @param action the action; runs once, or at once if the call is already cancelled
	 */
	void onCancel(Runnable action);

	/**
	 * Runs a task with the log context of this call.
	 * @param task the task
	 */
	void run(Runnable task);

	/**
	 * The handler succeeded. Any thread.
	 */
	void handled();

	/**
	 * The handler failed. Any thread.
	 * @param error the cause
	 */
	void failed(Throwable error);

}
