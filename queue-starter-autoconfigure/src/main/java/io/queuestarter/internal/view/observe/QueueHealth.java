package io.queuestarter.internal.view.observe;

import java.util.Map;

/**
 * Health of one queue.
 *
 * @param status {@code DOWN} if a failure stopped the queue or its group refuses a static
 * member, else {@code UP}; a paused queue or one stopped by an operator is {@code UP}
 * @param details state, counts and problems of the queue
 */
public record QueueHealth(String status, Map<String, Object> details) {

	/** Status of a queue without a fatal failure. */
	public static final String UP = "UP";

	/** Status of a queue that has failed. */
	public static final String DOWN = "DOWN";

}
