package io.queuestarter.queue;

import java.time.Duration;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

import io.queuestarter.Ordering;
import io.queuestarter.consumer.IntakeLimits;
import io.queuestarter.deadletter.TooLarge;
import io.queuestarter.dispatch.Throttle;
import io.queuestarter.outage.OutageSettings;
import io.queuestarter.settle.Backoff;
import io.queuestarter.settle.FailureRule;

/**
 * Effective settings of one queue.
 *
 * @param id id of the queue
 * @param group consumer group, or {@code null} for the group of the consumer factory
 * @param inbox part of a record that identifies it in the inbox, or {@code null} without
 * an inbox
 * @param ordering order in which records are processed
 * @param workers threads and slots
 * @param limits limits of buffered records
 * @param delay minimum age at which records run
 * @param priorities priorities of the source topics
 * @param timeout maximum duration of an attempt
 * @param outage circuit breakers and pauses
 * @param retry how failed records are retried
 * @param commitInterval time between commits
 * @param deadLetters dead-letter topic
 * @param drainTimeout maximum wait for records in flight when partitions are revoked
 * @param lanes lane settings
 * @param origins value and source of every setting, by key
 */
public record QueueSettings(String id, @Nullable String group, @Nullable String inbox, Ordering ordering,
		Workers workers, IntakeLimits limits, Duration delay, Priorities priorities, Duration timeout,
		OutageSettings outage, Retry retry, Duration commitInterval, DeadLetterTopic deadLetters, Duration drainTimeout,
		LaneSettings lanes, Map<String, Origin> origins) {

	/**
	 * Returns a copy with other lane settings.
	 * @param others the lane settings
	 * @return the copy
	 */
	public QueueSettings with(LaneSettings others) {
		return new QueueSettings(this.id, this.group, this.inbox, this.ordering, this.workers, this.limits, this.delay,
				this.priorities, this.timeout, this.outage, this.retry, this.commitInterval, this.deadLetters,
				this.drainTimeout, others, this.origins);
	}

	/**
	 * The same settings with other rules for failures.
	 * @param otherOutage the circuit breaker
	 * @param otherRetry the retries
	 * @return the settings
	 */
	public QueueSettings with(OutageSettings otherOutage, Retry otherRetry) {
		return new QueueSettings(this.id, this.group, this.inbox, this.ordering, this.workers, this.limits, this.delay,
				this.priorities, this.timeout, otherOutage, otherRetry, this.commitInterval, this.deadLetters,
				this.drainTimeout, this.lanes, this.origins);
	}

	/**
	 * Puts the id of a queue into the name of a topic.
	 * @param name the name, with <code>{id}</code>
	 * @param id id of the queue
	 * @return the name, with '_' for characters of the id that Kafka does not allow
	 */
	public static String topicName(String name, String id) {
		return name.replace("{id}", id.replaceAll("[^a-zA-Z0-9._-]", "_"));
	}

	/**
	 * Threads and slots.
	 *
	 * @param virtual whether to use virtual threads
	 * @param maxInFlight maximum number of records in flight
	 * @param adaptive whether to search for the best number of records in flight
	 * @param maxLeaked maximum number of stuck handlers whose slots are released
	 * @param grace time that a cancelled handler has to return
	 * @param tenantHeader header that names the tenant of a record, or {@code null}
	 * without tenants
	 * @param rate limits of the records that start per second, or {@code null} for none
	 * @param batch batch settings, or {@code null} if the handler takes single records
	 */
	public record Workers(boolean virtual, int maxInFlight, boolean adaptive, int maxLeaked, Duration grace,
			@Nullable String tenantHeader, @Nullable Rate rate, @Nullable Batch batch) {

	}

	/**
	 * Limits of the records that start per second.
	 *
	 * @param limits the limits
	 * @param isShared whether all instances of the consumer group share them
	 * @param lane the lane that has them to itself; empty if they are those of the queue
	 */
	public record Rate(Throttle.Rate limits, boolean isShared, String lane) {

	}

	/**
	 * Batch settings.
	 *
	 * @param size maximum number of records per batch
	 * @param linger how long an incomplete batch waits for more records
	 */
	public record Batch(int size, Duration linger) {

	}

	/**
	 * Retry settings.
	 *
	 * @param rule decides which records are dead-lettered
	 * @param backoff delay between attempts
	 * @param sideTopic name of the topic for records that would block a partition, or
	 * {@code null} to dead-letter them; {@code {topic}} is replaced by the source topic
	 * @param formerTopics names of topics in which records may still wait, in the same
	 * form
	 */
	public record Retry(FailureRule rule, Backoff backoff, @Nullable String sideTopic, List<String> formerTopics) {

		/**
		 * Creates settings that name no former topics.
		 * @param rule decides which records are dead-lettered
		 * @param backoff delay between attempts
		 * @param sideTopic name of the side topic, or {@code null}
		 */
		public Retry(FailureRule rule, Backoff backoff, @Nullable String sideTopic) {
			this(rule, backoff, sideTopic, List.of());
		}

	}

	/**
	 * Dead-letter topic settings.
	 *
	 * @param enabled whether records are dead-lettered
	 * @param topic name of the topic; {@code {topic}} is replaced by the source topic
	 * @param create whether a missing topic is created
	 * @param onTooLarge what happens to a record that is too large for the topic
	 */
	public record DeadLetterTopic(boolean enabled, String topic, boolean create, TooLarge onTooLarge) {

	}

	/**
	 * Value and source of a setting.
	 *
	 * @param value the effective value, as text
	 * @param source where it was set, such as {@code application.yml - 12:9}
	 */
	public record Origin(String value, String source) {

	}

}
