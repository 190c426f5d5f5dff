package io.queuestarter;

import java.time.Duration;
import java.time.Instant;

import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Information about the current attempt, and methods to settle or retry its record.
 * Declare it as a parameter of a {@link QueueListener} method.
 * <p>
 * Only the first outcome of an attempt counts: {@link #ack()}, {@link #reject(String)},
 * {@link #retryAfter(Duration)}, the handler's result or exception, or the timeout. Later
 * ones are ignored. <em>Thread-safe.</em>
 *
 * @since 0.1.0
 */
public interface QueueContext {

	/**
	 * Id of the record for this consumer group. It stays the same when the record is
	 * delivered again, retried, moved or merged. With {@link QueueListener#inbox()}
	 * {@code record} or {@code none}, a replay with a new value gets a new id.
	 * <p>
	 * Send it as the idempotency key of a request that must have its effect only once.
	 * @return a UUID as text
	 */
	String id();

	/**
	 * Number of this attempt. Attempts before a move to the side topic are included. The
	 * count restarts when the record is polled again, for instance after a rebalance.
	 * @return the number, starting at 1
	 */
	int attempt();

	/**
	 * Number of times the record was merged from the dead-letter topic.
	 * @return the number, 0 for a record that was never merged
	 */
	int mergeCount();

	/**
	 * Lane of the record, read from its headers. Property: {@code lanes}.
	 * @return name of the lane, {@code default} unless lanes are configured
	 */
	String lane();

	/**
	 * Zone of the record, read from its headers. Property: {@code zone}.
	 * @return name of the zone, or {@code null} if the record has none or zones are not
	 * configured
	 */
	@Nullable String zone();

	/**
	 * Copies the lane and zone headers of the record to an outgoing record.
	 * <p>
	 * Records sent on the handler's thread with Spring Boot's producer already have these
	 * headers. Call this method for other threads and producers.
	 * @param headers headers of the outgoing record; existing headers are kept
	 */
	void copyTo(Headers headers);

	/**
	 * Time at which the attempt times out. It moves while the queue makes a transaction
	 * of the handler wait for its share of the connection pool.
	 * @return the deadline
	 */
	Instant deadline();

	/**
	 * Time remaining until {@link #deadline()}.
	 * @return the remaining time, zero after the deadline
	 */
	Duration remaining();

	/**
	 * Asks for more time: moves the {@link #deadline()} to {@code time} from now. It
	 * never moves back, and an attempt lasts at most {@code max-timeout}. A long job can
	 * call this after each step.
	 * @param time how long the attempt should still be able to run
	 * @return {@code false} if less time remains, because the limit is reached or the
	 * attempt is cancelled
	 * @throws IllegalArgumentException if {@code time} is negative
	 */
	boolean extend(Duration time);

	/**
	 * Whether the handler should stop. Handlers with long loops should check this.
	 * <p>
	 * An attempt is cancelled if it times out, if its partition is revoked or if its
	 * record moves to another topic. A handler that still runs at the {@link #deadline()}
	 * is cancelled even if its record is settled. The thread of a cancelled handler is
	 * interrupted, but a virtual thread of an ordered queue, or one that waits for its
	 * database, only five minutes later.
	 * @return {@code true} if the attempt was cancelled
	 */
	boolean isCancelled();

	/**
	 * Settles the record as processed, even before the method returns. Inside a
	 * transaction, the record is settled after the commit.
	 */
	void ack();

	/**
	 * Fails the attempt and schedules a retry after {@code delay}. The attempt counts
	 * towards {@code retry.max-attempts}.
	 * @param delay retry delay; at most one day is used, and a negative one means now
	 */
	void retryAfter(Duration delay);

	/**
	 * Dead-letters the record without further attempts. If dead-lettering is off, the
	 * record is retried.
	 * @param reason why; shown with the dead letter
	 */
	void reject(String reason);

}
