package io.queuestarter.internal.spring.push;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * An HTTP or gRPC service to which a queue pushes its records. <em>Thread-safe.</em>
 */
interface Endpoint extends AutoCloseable {

	Protocol protocol();

	/**
	 * Sends a record without waiting for the answer. It may block for a DNS lookup.
	 * @return the answer; cancelling it ends the request
	 */
	CompletableFuture<Answer> send(Request request);

	@Override
	void close();

	/**
	 * The request for one record.
	 *
	 * @param body the record's value
	 * @param attempt has the deadline
	 * @param sent must be run when the request has a connection, because an earlier
	 * timeout says nothing about the record
	 */
	@SuppressWarnings("ArrayRecordComponent") // Never compared
	record Request(Map<String, String> headers, byte[] body, Attempt attempt, Runnable sent) {
	}

}
