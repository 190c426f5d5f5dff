package io.queuestarter.internal.spring.push;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

import io.queuestarter.QueueContext;

/**
 * Receives records. <em>Thread-safe.</em>
 */
interface Endpoint extends AutoCloseable {

	Protocol protocol();

	/**
	 * Sends a record. Does not block.
	 * @param request the record
	 * @return the answer; cancelling it ends the request
	 */
	CompletableFuture<Answer> send(Request request);

	@Override
	void close();

	/**
	 * A record on its way.
	 *
	 * @param headers its headers
	 * @param body its value
	 * @param attempt knows the deadline
	 * @param sent to be run when the request has a connection
	 */
	@SuppressWarnings("ArrayRecordComponent") // Never compared
	record Request(Map<String, String> headers, byte[] body, QueueContext attempt, Runnable sent) {
	}

}
