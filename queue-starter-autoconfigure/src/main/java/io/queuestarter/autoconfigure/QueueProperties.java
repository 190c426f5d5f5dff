package io.queuestarter.autoconfigure;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

import io.queuestarter.Ordering;
import io.queuestarter.context.Foreign;
import io.queuestarter.context.ZoneRule;
import io.queuestarter.deadletter.TooLarge;
import io.queuestarter.push.PushFormat;

/**
 * Settings of a queue. If a value is not set, the annotation, the defaults or the
 * built-in value applies.
 *
 * @param group Consumer group of the queue. Defaults to 'spring.kafka.consumer.group-id'.
 * @param inbox What identifies a record that was already processed: 'record', 'key', or
 * 'header:' followed by the name of a header. Handlers then run in a transaction. With
 * 'none', duplicates run again.
 * @param ordering Processing order of records. By default, records are processed
 * concurrently, in no particular order.
 * @param dispatch Threads and concurrency of handlers.
 * @param batch Batches for handlers that take a list.
 * @param buffer Memory limits for polled records.
 * @param delay Minimum age at which records are processed, counted from their timestamp.
 * @param priority Priorities of topics.
 * @param timeout Maximum duration of an attempt. After that, the attempt has failed.
 * @param retry Retries of failed records.
 * @param ledger Tracking and committing of settled records.
 * @param dlq Dead-letter topic for failed records.
 * @param circuitBreaker Circuit breaker for the dependencies of handlers.
 * @param shutdown Draining before partitions are revoked or the queue stops.
 * @param lanes Lanes, which isolate traffic by a header.
 * @param zone Zones, which give priority to records from nearby.
 * @param push Endpoint to which the queue delivers its records. Such a queue needs no
 * method.
 */
public record QueueProperties(@Nullable String group, @Nullable String inbox, @Nullable Ordering ordering,
		@Nullable Dispatch dispatch, @Nullable Batch batch, @Nullable Buffer buffer, @Nullable Duration delay,
		@Nullable Priority priority, @Nullable Duration timeout, @Nullable Retry retry, @Nullable Ledger ledger,
		@Nullable Dlq dlq, @Nullable CircuitBreaker circuitBreaker, @Nullable Shutdown shutdown, @Nullable Lanes lanes,
		@Nullable Zone zone, @Nullable Push push) {

	/**
	 * Thread type of handlers.
	 */
	public enum Mode {

		/** Virtual threads on Java 21 or later, else platform threads. */
		AUTO,

		/** Virtual threads. Fails startup before Java 21. */
		VIRTUAL,

		/** A pool of platform threads, one per record in flight. */
		PLATFORM

	}

	/**
	 * Threads and concurrency of handlers.
	 *
	 * @param mode Thread type of handlers. By default, virtual threads on Java 21 or
	 * later.
	 * @param maxInFlight Maximum number of records processed at the same time, over all
	 * partitions of this instance. With '@Transactional' or an inbox, the default is
	 * below the size of the connection pool.
	 * @param maxLeaked Maximum number of stuck handlers whose slot is released. Defaults
	 * to a quarter of 'max-in-flight'.
	 * @param grace Time that a cancelled handler has to return. After that, its slot is
	 * released.
	 * @param tenantHeader Header that names the tenant of a record. A tenant with more
	 * unfinished records than there are slots lets the others pass: its further records
	 * wait in the side topic.
	 * @param rate Limits of the records that start per second.
	 * @param adaptive Search for the best number of records in flight.
	 */
	public record Dispatch(@Nullable Mode mode, @Nullable Integer maxInFlight, @Nullable Integer maxLeaked,
			@Nullable Duration grace, @Nullable String tenantHeader, @Nullable Rate rate, @Nullable Adaptive adaptive) {

	}

	/**
	 * Limits of the records that start per second.
	 *
	 * @param records Maximum number of records per second, retries included.
	 * @param size Maximum size of the records per second.
	 * @param scope Whether the limits apply to the whole consumer group or to each
	 * instance. In a group, each instance gets a share that matches its partitions.
	 */
	public record Rate(@Nullable Integer records, @Nullable DataSize size, @Nullable Scope scope) {

	}

	/**
	 * Who shares a limit.
	 */
	public enum Scope {

		/** All instances of the consumer group. */
		GROUP,

		/** Each instance has the limit for itself. */
		INSTANCE

	}

	/**
	 * Search for the best number of records in flight.
	 *
	 * @param enabled Whether the queue searches for the number of records in flight with
	 * the highest throughput, up to 'max-in-flight'.
	 */
	public record Adaptive(@Nullable Boolean enabled) {

	}

	/**
	 * Batches for handlers that take a list.
	 *
	 * @param size Maximum number of records per batch, up to 'max-in-flight'. Defaults to
	 * 100, or to 'max-in-flight' if that is lower.
	 * @param linger Maximum time that an incomplete batch waits for more records.
	 */
	public record Batch(@Nullable Integer size, @Nullable Duration linger) {

	}

	/**
	 * Memory limits for polled records. Each partition may exceed them by the records of
	 * one poll.
	 *
	 * @param maxRecords Maximum number of records waiting for a thread, over all
	 * partitions.
	 * @param maxSize Maximum size of the records polled but not settled, over all
	 * partitions.
	 * @param partition Limits of a single partition.
	 */
	public record Buffer(@Nullable Integer maxRecords, @Nullable DataSize maxSize, @Nullable Partition partition) {

	}

	/**
	 * Limits of a single partition.
	 *
	 * @param maxRecords Maximum number of records of one partition waiting for a thread.
	 * Defaults to half of 'buffer.max-records'.
	 * @param maxSize Maximum size of the records of one partition polled but not settled.
	 * Defaults to half of 'buffer.max-size'.
	 */
	public record Partition(@Nullable Integer maxRecords, @Nullable DataSize maxSize) {

	}

	/**
	 * Priorities of topics.
	 *
	 * @param topics Priority by topic, the highest first. Other topics have priority 0. A
	 * topic with other characters than letters, digits and '-' needs brackets.
	 * @param maxDelta Maximum time that records of a lower priority may wait longer than
	 * others. After that, all topics take turns until half of it is left.
	 */
	public record Priority(@Nullable Map<String, Integer> topics, @Nullable Duration maxDelta) {

	}

	/**
	 * Retries of failed records.
	 *
	 * @param maxAttempts Number of attempts before a record is dead-lettered. During an
	 * outage, retries continue until 'give-up-after'.
	 * @param initialInterval Maximum delay after the first attempt. The actual delay is
	 * random, up to this value. With 0, retries have no delay.
	 * @param multiplier Factor by which the maximum delay grows with each attempt.
	 * @param maxInterval Upper limit of the delay between attempts.
	 * @param giveUpAfter Time after which a record is dead-lettered if its failures look
	 * like an outage. Pauses of the queue do not count.
	 * @param outageFor Exception classes that indicate an outage, in addition to the
	 * built-in ones.
	 * @param dlqFor Exception classes after which a record is dead-lettered without a
	 * retry.
	 * @param sideTopic Name of the side topic, for unsettled records that would block a
	 * partition. '{topic}' is replaced by the source topic, '{id}' by the queue id. With
	 * 'none', such records are dead-lettered.
	 */
	public record Retry(@Nullable Integer maxAttempts, @Nullable Duration initialInterval, @Nullable Double multiplier,
			@Nullable Duration maxInterval, @Nullable Duration giveUpAfter, @Nullable List<String> outageFor,
			@Nullable List<String> dlqFor, @Nullable String sideTopic) {

	}

	/**
	 * Tracking and committing of settled records.
	 *
	 * @param capacity Maximum number of records tracked per partition, from the lowest
	 * unsettled one on. By default, only the size of the commit metadata limits it.
	 * @param commitInterval Time between two commits.
	 */
	public record Ledger(@Nullable Integer capacity, @Nullable Duration commitInterval) {

	}

	/**
	 * Dead-letter topic for failed records.
	 *
	 * @param enabled Whether failed records are dead-lettered. With 'false', they are
	 * retried until they succeed.
	 * @param topic Name of the dead-letter topic. '{topic}' is replaced by the source
	 * topic.
	 * @param create Whether missing dead-letter and side topics are created. Each gets as
	 * many partitions as its source.
	 * @param onTooLarge Action for records that are too large for the dead-letter topic.
	 * 'hold' keeps retrying the write, 'stub' writes the record without its value.
	 */
	public record Dlq(@Nullable Boolean enabled, @Nullable String topic, @Nullable Boolean create,
			@Nullable TooLarge onTooLarge) {

	}

	/**
	 * Circuit breaker for the dependencies of handlers. Configure it under
	 * resilience4j.circuitbreaker, as the instance named after the queue.
	 *
	 * @param keyHeader Header that identifies the dependency of a record. Each value has
	 * its own circuit breaker. By default, the queue has one.
	 */
	public record CircuitBreaker(@Nullable String keyHeader) {

	}

	/**
	 * Draining before partitions are revoked or the queue stops.
	 *
	 * @param drainTimeout Maximum time to wait for records in flight before partitions
	 * are revoked or the queue stops. With 0, there is no wait.
	 */
	public record Shutdown(@Nullable Duration drainTimeout) {

	}

	/**
	 * Zones, which give priority to records from nearby.
	 *
	 * @param header Header that contains the zone of a record.
	 * @param own Zone of this instance. Its consumers fetch from brokers in this zone
	 * (client.rack).
	 * @param mode Priority of records from other zones. With 'prefer', they run when no
	 * record of the own zone waits. With 'strict', they also wait for 'fail-over-after'.
	 * @param failOverAfter Age from which 'strict' processes records from other zones.
	 */
	public record Zone(@Nullable String header, @Nullable String own, ZoneRule.@Nullable Mode mode,
			@Nullable Duration failOverAfter) {

	}

	/**
	 * Lanes, which isolate traffic by a header.
	 *
	 * @param header Header that determines the lane of a record. Without it, the queue
	 * has no lanes.
	 * @param defaultLane Lane of records without the header.
	 * @param named Lanes by name, in addition to the default lane. Records with any other
	 * header value belong to the lane 'unknown'.
	 * @param serve Lanes that this instance processes. Defaults to the named lanes and
	 * the default lane.
	 * @param onForeign Action for records of lanes that are not served. Defaults to
	 * 'skip' if 'serve' is set. Otherwise, defaults to 'dead_letter', or to 'hold'
	 * without dead letters.
	 * @param forwardTopic Name of the topic for 'on-foreign: forward'. '{topic}' is
	 * replaced by the source topic, '{lane}' by the lane.
	 */
	public record Lanes(@Nullable String header, @Nullable String defaultLane, @Nullable Map<String, Lane> named,
			@Nullable List<String> serve, @Nullable Foreign onForeign, @Nullable String forwardTopic) {

	}

	/**
	 * Settings of a lane. Unset values are inherited from the queue.
	 *
	 * @param values Header values that belong to the lane. Defaults to the name of the
	 * lane, unless a pattern is set.
	 * @param pattern Regular expression for further header values. It must match the
	 * whole value.
	 * @param dispatch Threads and concurrency of the lane's handlers.
	 * @param timeout Maximum duration of an attempt. After that, the attempt has failed.
	 * @param retry Retries of failed records. The side topic can only be set for the
	 * queue.
	 * @param dlq Dead-letter topic for failed records of the lane.
	 * @param circuitBreaker Circuit breaker of the lane, named after queue and lane, such
	 * as 'orders-test'.
	 * @param pushUrl URL to which the records of the lane are delivered, instead of
	 * 'push.url' of the queue.
	 */
	public record Lane(@Nullable List<String> values, @Nullable Pattern pattern, @Nullable Dispatch dispatch,
			@Nullable Duration timeout, @Nullable Retry retry, @Nullable Dlq dlq,
			@Nullable CircuitBreaker circuitBreaker, @Nullable URI pushUrl) {

		QueueProperties asQueue() {
			return new QueueProperties(null, null, null, this.dispatch, null, null, null, null, this.timeout,
					this.retry, null, this.dlq, this.circuitBreaker, null, null, null, null);
		}

	}

	/**
	 * Endpoint to which a queue delivers its records.
	 *
	 * @param topics Topics of the queue.
	 * @param url URL of the endpoint. The scheme is 'http', 'https', 'grpc' or 'grpcs'.
	 * @param format Format of a request. 'cloud_event' sends a CloudEvent in binary mode,
	 * 'raw' only the record.
	 * @param contentType Type of the values. The record header 'content-type' overrides
	 * it.
	 * @param forwardHeaders Names of record headers to send. Those of lane and zone are
	 * always sent.
	 * @param sslBundle SSL bundle with certificates for the endpoint.
	 * @param oauth2Registration OAuth2 client registration that provides the access
	 * token. Its grant type must be 'client_credentials'.
	 */
	public record Push(List<String> topics, URI url, @DefaultValue("cloud_event") PushFormat format,
			@DefaultValue("application/json") String contentType, @DefaultValue List<String> forwardHeaders,
			@Nullable String sslBundle, @Nullable String oauth2Registration) {

	}

}
