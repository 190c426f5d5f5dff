package io.queuestarter.setting;

import java.net.URI;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

import io.queuestarter.Ordering;
import io.queuestarter.internal.base.setting.Foreign;
import io.queuestarter.internal.base.setting.PushFormat;
import io.queuestarter.internal.base.setting.Setting;
import io.queuestarter.internal.base.setting.TooLarge;

/**
 * Settings of a queue. Each is defined once, by its component and its {@link Setting}.
 * Binding, checks, the endpoint and the guide's table follow from that.
 * <p>
 * The null-safety annotations describe the values in effect. In an instance that Spring
 * Boot binds from one prefix, every unset value is {@code null}.
 *
 * @param group Consumer group of the queue. Defaults to 'spring.kafka.consumer.group-id'.
 * @param inbox What identifies a record that was already processed: 'record', 'key', or
 * 'header:' followed by the name of a header. Handlers then run in a transaction. With
 * 'none', duplicates run again.
 * @param ordering Processing order of records. By default, records are processed
 * concurrently, in no particular order. With 'latest', only the newest waiting record of
 * a key runs.
 * @param dispatch Threads and concurrency of handlers.
 * @param batch Batches for handlers that take a list.
 * @param buffer Memory limits for polled records.
 * @param delay Minimum age at which records are processed, counted from their timestamp.
 * @param maxAge Time after which a due record gets no further attempt. With 0, there is
 * no limit.
 * @param onTooOld Action for records that are older than 'max-age'.
 * @param priority Priorities of topics.
 * @param freshFirst Precedence of new records over a backlog.
 * @param timeout Maximum duration of an attempt. After that, the attempt has failed.
 * @param maxTimeout Maximum duration of an attempt whose handler asks for more time with
 * 'QueueContext.extend'. An ordered queue also waits this long for a Mono, an
 * acknowledgment or the answer to a push request.
 * @param retry Retries of failed records.
 * @param ledger Tracking and committing of settled records.
 * @param dlq Dead-letter topic for failed records.
 * @param circuitBreaker Circuit breaker for the dependencies of handlers.
 * @param startup Waiting for the application before the queue joins its group.
 * @param shutdown Draining before partitions are revoked or the queue stops.
 * @param takeoverTime Time after a crash until another instance takes over. It sets
 * Kafka's session timeout, and heartbeats 16 times as often. Ordered queues, static
 * members and adopted listeners keep Kafka's session unless you set this key yourself.
 * @param reports Reports, through which each instance answers for the whole group.
 * @param lanes Lanes, which isolate traffic by a header.
 * @param zone Zones, which give priority to records from nearby.
 * @param push Endpoint to which the queue delivers its records. Such a queue needs no
 * method.
 */
public record QueueProperties(@Nullable String group, @Setting(builtIn = "none", attribute = "inbox") String inbox,
		@Setting(builtIn = "unordered", attribute = "ordering") Ordering ordering, Dispatch dispatch,
		@Nullable Batch batch, Buffer buffer,
		@Setting(builtIn = "0s", min = "0ms", max = "365d", attribute = "delay") Duration delay,
		@Setting(builtIn = "0s", min = "0ms", max = "3650d") Duration maxAge,
		@Setting(builtIn = "dead_letter") TooOld onTooOld, Priority priority, FreshFirst freshFirst,
		@Setting(builtIn = "30s", min = "1ms", max = "1d", attribute = "timeout") Duration timeout,
		@Setting(builtIn = "1h", min = "0ms", max = "1d") Duration maxTimeout, Retry retry, Ledger ledger, Dlq dlq,
		CircuitBreaker circuitBreaker, Startup startup, Shutdown shutdown,
		@Setting(builtIn = "8s", min = "2s", max = "30m") @Nullable Duration takeoverTime, Reporting reports,
		Lanes lanes, Zone zone, @Nullable Push push) {

	/**
	 * Whether records wait for earlier ones of their key or partition.
	 * @return {@code false} if they run in any order
	 */
	public boolean isOrdered() {
		return this.ordering != Ordering.UNORDERED;
	}

	/**
	 * Whether records wait for earlier ones of their key, and for no others.
	 * @return {@code true} for {@link Ordering#KEY} and {@link Ordering#LATEST}
	 */
	public boolean isOrderedByKey() {
		return this.ordering == Ordering.KEY || this.ordering == Ordering.LATEST;
	}

	/**
	 * Whether new records may pass a backlog.
	 * @return {@code false} with ordering or a delay
	 */
	public boolean allowsFreshFirst() {
		return !isOrdered() && this.delay.isZero();
	}

	/**
	 * Header by which records share the slots.
	 * @return that of the tenant, or else that of the circuit key, or {@code null}
	 */
	public @Nullable String sharingHeader() {
		String header = (this.dispatch.tenantHeader() != null) ? this.dispatch.tenantHeader()
				: this.circuitBreaker.keyHeader();
		return (header == null || header.isEmpty()) ? null : header;
	}

	/**
	 * Action for a record that is older than {@code max-age}.
	 */
	public enum TooOld {

		/** It is dead-lettered with the reason {@code too_old}. */
		DEAD_LETTER,

		/** It is dropped. */
		SKIP

	}

	/**
	 * Thread type of handlers.
	 */
	public enum Mode {

		/** Virtual threads. */
		AUTO,

		/** Virtual threads. */
		VIRTUAL,

		/** A pool of platform threads, one per record in flight. */
		PLATFORM

	}

	/**
	 * Threads and concurrency of handlers.
	 *
	 * @param mode Thread type of handlers. By default, virtual threads.
	 * @param maxInFlight Maximum number of records processed at the same time, over all
	 * partitions of this instance. With '@Transactional' or an inbox, the default is
	 * below the size of the connection pool. With batches, it is at least twice
	 * 'batch.size'.
	 * @param maxLeaked Maximum number of handlers whose slot is released although they
	 * ignore their interrupt. Defaults to a quarter of 'max-in-flight'.
	 * @param grace Time that a cancelled handler has to return. After that, its slot is
	 * released.
	 * @param tenantHeader Header that names the tenant of a record. Tenants share the
	 * slots fairly, and without ordering, the surplus of a large or slow one waits in the
	 * side topic.
	 * @param tenantMaxInFlight Maximum number of records of one tenant processed at the
	 * same time, for each instance and lane. Needs 'tenant-header' or
	 * 'circuit-breaker.key-header'.
	 * @param tenantRate Maximum rate of each tenant's records in the whole consumer
	 * group, retries included, such as 50, 30/m or 1000/h. Needs 'tenant-header'. A
	 * 'QueueTenantRate' bean can give each tenant its own.
	 * @param rate Limits of how fast records start.
	 * @param adaptive Search for the best number of records in flight.
	 */
	public record Dispatch(@Setting(builtIn = "auto") Mode mode,
			@Setting(builtIn = "250", min = "1", max = "100000", attribute = "maxInFlight") Integer maxInFlight,
			@Setting(min = "0", max = "100000") Integer maxLeaked,
			@Setting(builtIn = "5s", min = "0ms", max = "1d") Duration grace, @Nullable String tenantHeader,
			@Setting(min = "1", max = "100000") @Nullable Integer tenantMaxInFlight, @Nullable String tenantRate,
			Rate rate, Adaptive adaptive) {

	}

	/**
	 * Limits of how fast records start.
	 *
	 * @param records Maximum rate of records, retries included, such as 50, 0.5, 30/m or
	 * 1000/h. A plain number is per second.
	 * @param size Maximum size of the records per second.
	 * @param cost Maximum rate of a cost that each record names, such as 60000/m for the
	 * tokens of a model. Needs 'cost-header'.
	 * @param costHeader Header with the cost of a record. A record without a valid cost
	 * counts like the costliest recent one.
	 * @param scope Whether the limits apply to the whole consumer group or to each
	 * instance. In a group, each instance gets a share that matches its partitions.
	 */
	public record Rate(@Nullable String records, @Setting(min = "1B") @Nullable DataSize size, @Nullable String cost,
			@Nullable String costHeader, @Setting(builtIn = "group") Scope scope) {

		/**
		 * Whether anything is limited.
		 * @return {@code false} if records may start at any rate
		 */
		public boolean applies() {
			return this.records != null || this.size != null || this.cost != null;
		}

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
	public record Adaptive(@Setting(builtIn = "false") Boolean enabled) {

	}

	/**
	 * Batches for handlers that take a list.
	 *
	 * @param size Maximum number of records per batch, up to 'max-in-flight' if that is
	 * set. Defaults to 100, or to 'max-in-flight' if that is lower.
	 * @param linger Maximum time that an incomplete batch waits for more records.
	 */
	public record Batch(@Setting(min = "1", attribute = "batchSize") Integer size,
			@Setting(builtIn = "10ms", min = "0ms", max = "1m") Duration linger) {

	}

	/**
	 * Memory limits for polled records. Each partition may exceed them by the records of
	 * one poll.
	 *
	 * @param maxRecords Maximum number of records waiting for a thread, over all
	 * partitions. With the ordering 'latest', or tenants in an ordered queue, it defaults
	 * to 100000, or what fits into the heap. With batches, the default is at least four
	 * times 'batch.size'.
	 * @param maxSize Maximum size of the records polled but not settled, over all
	 * partitions. With the ordering 'latest', it defaults to 100MB.
	 * @param partition Limits of a single partition.
	 */
	public record Buffer(@Setting(builtIn = "1000", min = "1", max = "1000000") Integer maxRecords,
			@Setting(builtIn = "10MB", min = "1B") DataSize maxSize, Partition partition) {

	}

	/**
	 * Limits of a single partition.
	 *
	 * @param maxRecords Maximum number of records of one partition waiting for a thread.
	 * Defaults to half of 'buffer.max-records'.
	 * @param maxSize Maximum size of the records of one partition polled but not settled.
	 * Defaults to half of 'buffer.max-size'.
	 */
	public record Partition(Integer maxRecords, @Setting(min = "1B") DataSize maxSize) {

	}

	/**
	 * Priorities of topics.
	 *
	 * @param topics Priority by topic, the highest first. Other topics have priority 0. A
	 * topic with other characters than letters, digits and '-' needs brackets.
	 * @param maxDelta Maximum time that records of a lower priority may wait longer than
	 * others. After that, all topics take turns until half of it is left.
	 */
	public record Priority(Map<String, Integer> topics,
			@Setting(builtIn = "5m", min = "1s", max = "365d") Duration maxDelta) {

		/**
		 * Whether any topic has a priority.
		 * @return {@code false} if all are equal
		 */
		public boolean applies() {
			return !this.topics.isEmpty();
		}

		/**
		 * Priority of a source topic, relative to the highest one.
		 * @param topic its name
		 * @return 0 for the highest priority, less for lower ones
		 */
		public int rankOf(String topic) {
			return applies() ? this.topics.getOrDefault(topic, 0) - Math.max(0, Collections.max(this.topics.values()))
					: 0;
		}

	}

	/**
	 * Precedence of new records over a backlog.
	 *
	 * @param after Age from which the next record of a partition counts as backlog. The
	 * partition is then also read from its end, and new records go first. By default, the
	 * oldest records go first.
	 * @param enabled Whether new records go first. Defaults to whether 'after' is set.
	 * Without 'after', the age is one minute.
	 */
	public record FreshFirst(@Setting(min = "1s", max = "365d") @Nullable Duration after, @Nullable Boolean enabled) {

		/**
		 * The age that applies while new records go first.
		 * @return 'after', or else one minute
		 */
		public Duration age() {
			return (this.after != null) ? this.after : Duration.ofMinutes(1);
		}

		/**
		 * Whether new records go first.
		 * @return {@code false} by default
		 */
		public boolean applies() {
			return (this.enabled != null) ? this.enabled : this.after != null;
		}

	}

	/**
	 * Retries of failed records. By default, a record gets ten attempts, as in a plain
	 * listener. Their nine delays add up to 15 seconds, or to 10.5 with the most jitter.
	 *
	 * @param maxAttempts Number of attempts before a record is dead-lettered. During an
	 * outage, retries continue until 'give-up-after'. An ordered queue has no default,
	 * unless it is adopted, so a failing record holds its key.
	 * @param initialInterval Maximum delay after the first attempt. With 0, retries have
	 * no delay.
	 * @param multiplier Factor by which the maximum delay grows with each attempt.
	 * @param maxInterval Upper limit of the delay between attempts.
	 * @param jitter Largest share by which a delay is shortened at random. With 0.3, a
	 * delay is 70 to 100% of its maximum.
	 * @param giveUpAfter Time after which a record is dead-lettered if its failures look
	 * like an outage. Pauses of the queue do not count. If an ordered queue has no
	 * 'max-attempts', this time applies to all failures. Like 'max-attempts', it has no
	 * default there.
	 * @param giveUpOnTenants Whether 'give-up-after' also applies while a tenant is
	 * paused alone, by default an hour in any queue. Otherwise its records wait until it
	 * is back.
	 * @param outageFor Exception classes that indicate an outage, in addition to the
	 * built-in ones.
	 * @param dlqFor Exception classes after which a record is dead-lettered without a
	 * retry.
	 * @param sideTopic Name of the side topic, for unsettled records that would block a
	 * partition. '{topic}' is replaced by the source topic, '{id}' by the queue id. With
	 * 'none', such records are dead-lettered, unless they hold their key.
	 * @param crashSearch Whether repeated crashes start a search for a record that kills
	 * the process. Without it, such a record runs again after each restart.
	 * @param rule Who decides what happens to a failed record. For adopted listeners, the
	 * default is 'error-handler'.
	 */
	public record Retry(
			@Setting(builtIn = "10", min = "1", max = "1000000", attribute = "maxAttempts") Integer maxAttempts,
			@Setting(builtIn = "200ms", min = "0ms", max = "1d") Duration initialInterval,
			@Setting(builtIn = "1.5", min = "1", max = "100") Double multiplier,
			@Setting(builtIn = "5m", min = "0ms", max = "1d") Duration maxInterval,
			@Setting(builtIn = "0.3", min = "0", max = "1") Double jitter,
			@Setting(builtIn = "1h", min = "0ms", max = "365d") Duration giveUpAfter,
			@Setting(builtIn = "false") Boolean giveUpOnTenants,
			@Setting(attribute = "outageFor") List<String> outageFor,
			@Setting(attribute = "dlqFor") List<String> dlqFor,
			@Setting(builtIn = "{topic}-{id}-retry") String sideTopic, @Setting(builtIn = "true") Boolean crashSearch,
			@Setting(builtIn = "queue") RetryRule rule) {

	}

	/** Who decides what happens to a failed record. */
	public enum RetryRule {

		/** The queue, by its settings for retries and dead letters. */
		QUEUE,

		/** The error handler of an adopted listener's container. */
		ERROR_HANDLER

	}

	/**
	 * Tracking and committing of settled records.
	 *
	 * @param capacity Maximum number of records tracked per partition, from the lowest
	 * unsettled one on. By default, only the size of the commit metadata limits it. With
	 * a capacity, no key is deferred.
	 * @param commitInterval Time between two commits.
	 */
	public record Ledger(@Setting(min = "1") Integer capacity,
			@Setting(builtIn = "500ms", min = "10ms", max = "1m") Duration commitInterval) {

	}

	/**
	 * Dead-letter topic for failed records.
	 *
	 * @param enabled Whether failed records are dead-lettered. With 'false', they are
	 * retried until they succeed.
	 * @param topic Name of the dead-letter topic. '{topic}' is replaced by the source
	 * topic. 'none' is the same as 'enabled: false'.
	 * @param create Whether missing dead-letter and side topics are created. Each gets as
	 * many partitions as its source.
	 * @param onTooLarge Action for records that are too large for the dead-letter topic.
	 * 'hold' keeps retrying the write, 'stub' writes the record without its value.
	 * @param exceptionDetails Whether dead letters and records in side topics store the
	 * message and stack trace of their exception, which may quote the payload. The names
	 * of the exception and its cause are always stored.
	 */
	public record Dlq(@Setting(builtIn = "true") Boolean enabled,
			@Setting(builtIn = "{topic}-dlq", attribute = "dlq") String topic,
			@Setting(builtIn = "true") Boolean create, @Setting(builtIn = "hold") TooLarge onTooLarge,
			@Setting(builtIn = "true") Boolean exceptionDetails) {

	}

	/**
	 * Circuit breaker for the dependencies of handlers. Configure it under
	 * resilience4j.circuitbreaker, as the instance named after the queue.
	 *
	 * @param keyHeader Header that identifies the dependency of a record. Each value has
	 * its own circuit breaker. By default, the queue has one.
	 * @param reportAllSuccesses Whether each success is reported to a circuit breaker
	 * that you have not configured. Otherwise only the 50 after a failure are. The
	 * breaker opens at the same time, but Resilience4j's meters and events show fewer
	 * successes.
	 */
	public record CircuitBreaker(@Nullable String keyHeader, @Setting(builtIn = "false") Boolean reportAllSuccesses) {

	}

	/**
	 * Waiting for the application before the queue joins its group.
	 *
	 * @param readyTimeout Maximum time that the queue waits at startup until the
	 * application is ready, which is after its runners. With 0, there is no wait, which
	 * is the default for adopted listeners.
	 */
	public record Startup(@Setting(builtIn = "1m", min = "0ms", max = "1d") Duration readyTimeout) {
	}

	/**
	 * Draining before partitions are revoked or the queue stops.
	 *
	 * @param drainTimeout Maximum time to wait for records in flight when the queue
	 * stops, or when revoked partitions cannot be handed over without them. With 0, there
	 * is no wait.
	 */
	public record Shutdown(@Setting(builtIn = "10s", min = "0ms", max = "1h") Duration drainTimeout) {

	}

	/**
	 * Reports, through which each instance answers for the whole group.
	 *
	 * @param topic Topic for the reports of all instances. '{group}' stands for the
	 * consumer group. With 'none', each instance shows only itself.
	 * @param exceptionMessages Whether reports hold the exception messages of waiting
	 * records, so that each instance can show them. They may quote the payload, and pass
	 * each QueuePayloadMask. By default, they are reported only if the endpoint 'queues'
	 * is exposed and 'kafka-queue.dlq.show-payloads' lets somebody see them.
	 * 'dlq.exception-details: false' overrules it.
	 */
	public record Reporting(@Setting(builtIn = "queue-reports-{group}") String topic,
			@Nullable Boolean exceptionMessages) {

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
	public record Zone(@Nullable String header, @Nullable String own, @Setting(builtIn = "prefer") ZoneMode mode,
			@Setting(builtIn = "30s", min = "0ms", max = "1d") Duration failOverAfter) {

	}

	/**
	 * Order in which records of different zones run.
	 */
	public enum ZoneMode {

		/** Records of other zones run when no record of the own zone waits. */
		PREFER,

		/** In addition, records of other zones have to reach a minimum age. */
		STRICT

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
	 * 'skip' if 'serve' is set, but the group of the default lane then dead-letters the
	 * lane 'unknown'. Otherwise, defaults to 'dead_letter', or to 'hold' without dead
	 * letters.
	 * @param forwardTopic Name of the topic for 'on-foreign: forward'. '{topic}' is
	 * replaced by the source topic, '{lane}' by the lane.
	 */
	public record Lanes(@Nullable String header, @Setting(builtIn = "default") String defaultLane,
			Map<String, Lane> named, @Nullable List<String> serve, Foreign onForeign, @Nullable String forwardTopic) {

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
	 * @param maxTimeout Maximum duration of an attempt whose handler asks for more time
	 * with 'QueueContext.extend'.
	 * @param retry Retries of failed records. The side topic can only be set for the
	 * queue.
	 * @param dlq Dead-letter topic for failed records of the lane.
	 * @param circuitBreaker Circuit breaker of the lane, named after queue and lane, such
	 * as 'orders-test'.
	 * @param pushUrl URL to which the records of the lane are delivered, instead of
	 * 'push.url' of the queue.
	 * @param oauth2Registration OAuth2 client registration that provides the access token
	 * for the lane's requests. By default, the lane gets the queue's token only if its
	 * URL has the scheme, host and port of 'push.url'.
	 * @param maxAge Time after which a due record of the lane gets no further attempt.
	 * With 0, there is no limit.
	 * @param onTooOld Action for records of the lane that are older than 'max-age'.
	 */
	public record Lane(@Nullable List<String> values, @Nullable Pattern pattern, @Nullable Dispatch dispatch,
			@Nullable Duration timeout, @Nullable Duration maxTimeout, @Nullable Retry retry, @Nullable Dlq dlq,
			@Nullable CircuitBreaker circuitBreaker, @Nullable URI pushUrl, @Nullable String oauth2Registration,
			@Nullable Duration maxAge, @Nullable TooOld onTooOld) {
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
	 * @param oauth2Registration OAuth2 client registration that provides the access token
	 * for the server of 'url'. Its grant type must be 'client_credentials'.
	 */
	public record Push(List<String> topics, URI url, @DefaultValue("cloud_event") PushFormat format,
			@DefaultValue("application/json") String contentType, @DefaultValue List<String> forwardHeaders,
			@Nullable String sslBundle, @Nullable String oauth2Registration) {

	}

}
