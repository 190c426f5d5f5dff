package io.queuestarter.internal.engine.queue.settings;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.setting.Foreign;
import io.queuestarter.internal.engine.consumer.intake.IntakeLimits;
import io.queuestarter.internal.engine.deferred.Deferring;
import io.queuestarter.internal.engine.failure.FailureRule;
import io.queuestarter.internal.engine.failure.Holding;
import io.queuestarter.internal.engine.outage.OutageSettings;
import io.queuestarter.setting.QueueProperties;

/**
 * Effective settings of one queue or lane, and the rules that are built from them. An
 * <em>adopted listener</em> is a plain {@code @KafkaListener} method that runs as a
 * queue.
 *
 * @param properties the value of each setting
 * @param rateOwner name of the lane if it has its own rate; empty for the rate of the
 * queue
 * @param outage circuit breakers and pauses
 * @param retry how failed records are retried
 * @param origins value and source of every setting, by key
 * @param adopted further limits of an adopted listener, or {@code null} for any other
 * queue
 * @param readsLetters whether the records are the dead letters of another queue
 */
public record QueueSettings(String id, QueueProperties properties, String rateOwner, OutageSettings outage, Retry retry,
		LaneSettings lanes, Map<String, Origin> origins, @Nullable Adopted adopted, boolean readsLetters) {

	/** Returns a copy with other lane settings. */
	public QueueSettings with(LaneSettings others) {
		return new QueueSettings(this.id, this.properties, this.rateOwner, this.outage, this.retry, others,
				this.origins, this.adopted, this.readsLetters);
	}

	/** Returns a copy with other rules for outages and retries. */
	public QueueSettings with(OutageSettings otherOutage, Retry otherRetry) {
		return new QueueSettings(this.id, this.properties, this.rateOwner, otherOutage, otherRetry, this.lanes,
				this.origins, this.adopted, this.readsLetters);
	}

	/**
	 * The part of a record that identifies it in the inbox, or null without an inbox.
	 */
	public @Nullable String inbox() {
		return this.properties.inbox().equals("none") ? null : this.properties.inbox();
	}

	/**
	 * Name of the report topic, which may contain <code>{group}</code>, or null if
	 * reports are off.
	 */
	public @Nullable String reportTopic() {
		String topic = this.properties.reports().topic();
		return topic.equals("none") ? null : topic;
	}

	/** Name of the report topic of a group, or null if reports are off. */
	public @Nullable String reportTopicOf(String group) {
		String topic = reportTopic();
		return (topic != null) ? topic.replace("{group}", TopicState.toLegalName(group)) : null;
	}

	/** What the queue does with deferred keys. */
	public Deferring deferring() {
		if (!this.properties.isOrderedByKey() || this.adopted != null || !this.lanes.served().isEmpty()) {
			return Deferring.UNSUPPORTED;
		}
		// A capacity promises that no record runs further ahead of an unfinished one.
		return (this.properties.ledger().capacity() == Integer.MAX_VALUE) ? Deferring.ON : Deferring.OFF;
	}

	/**
	 * Whether a failing record may hold its key without a time limit, in this lane or in
	 * any lane of this queue.
	 */
	public boolean holdsKeys() {
		return ofEachLane().anyMatch((lane) -> !lane.retry().rule().holding().limitsTime());
	}

	/** The origins for operators. A retry limit that does not count has no value. */
	public Map<String, Origin> effectiveOrigins() {
		Holding holding = this.retry.rule().holding();
		Map<String, Origin> effective = new LinkedHashMap<>(this.origins);
		Origin none = new Origin("none", "default for ordered queues");
		if (!holding.limitsAttempts()) {
			effective.put("retry.max-attempts", none);
		}
		if (!holding.limitsTime()) {
			effective.put("retry.give-up-after", none);
		}
		return effective;
	}

	private Stream<QueueSettings> ofEachLane() {
		return this.lanes.served().isEmpty() ? Stream.of(this) : this.lanes.served().values().stream();
	}

	/** Limits of buffered records. */
	public IntakeLimits limits() {
		QueueProperties.Buffer buffer = this.properties.buffer();
		return new IntakeLimits(this.properties.ledger().capacity(), buffer.maxRecords(), buffer.maxSize().toBytes(),
				buffer.partition().maxRecords(), buffer.partition().maxSize().toBytes());
	}

	/**
	 * Default of {@code dispatch.max-leaked}, the maximum number of stuck handlers whose
	 * slot is released.
	 */
	public static int defaultMaxLeaked(int slots) {
		return Math.max(1, slots / 4);
	}

	/**
	 * The configured {@code dispatch.max-leaked}, or else its default for this number of
	 * slots.
	 */
	public int maxLeaked(int slots) {
		return isDefault("dispatch.max-leaked") ? defaultMaxLeaked(slots) : this.properties.dispatch().maxLeaked();
	}

	/**
	 * The concurrency of an adopted listener if its number of slots is derived from that;
	 * otherwise 0.
	 */
	public int concurrency() {
		return (this.adopted != null) ? this.adopted.concurrency() : 0;
	}

	/** Whether any served lane has a {@code tenant-header}. */
	public boolean hasTenants() {
		return this.lanes.settings(this)
			.values()
			.stream()
			.anyMatch((lane) -> lane.properties().dispatch().tenantHeader() != null);
	}

	/** Whether handlers run on virtual threads. */
	public boolean isVirtual() {
		return this.properties.dispatch().mode() != QueueProperties.Mode.PLATFORM;
	}

	/** Whether a key is set neither for the queue nor for one of its lanes. */
	public boolean isDefault(String key) {
		Origin origin = this.origins.get(key);
		String ofLane = "." + key;
		return origin != null && origin.source().equals(Origin.BUILT_IN)
				&& this.origins.keySet().stream().noneMatch((other) -> other.endsWith(ofLane));
	}

	/**
	 * What happens to a record whose header names no lane, unless this instance serves
	 * the lane {@code unknown}. By default, every group skips the lanes of the others. No
	 * group would then keep such a record, so that of the default lane dead-letters it.
	 */
	public Foreign onUnknownLane() {
		boolean keeps = this.lanes.served().containsKey(this.lanes.defaultLane()) && isDefault("lanes.on-foreign")
				&& this.properties.dlq().enabled();
		return keeps ? Foreign.DEAD_LETTER : this.properties.lanes().onForeign();
	}

	public boolean isLoweredByPool(String key) {
		Origin origin = this.origins.get(key);
		return origin != null && origin.source().equals(Origin.POOL);
	}

	/** Whether the application has set a key for a lane, or for its whole queue. */
	public boolean isSetFor(String lane, String key) {
		Origin origin = this.origins.getOrDefault("lanes.named." + lane + "." + key, this.origins.get(key));
		return origin != null && !Origin.DEFAULTS.contains(origin.source());
	}

	/**
	 * Replaces <code>{id}</code> in the name of a topic by the id of a queue. Characters
	 * of the id that Kafka does not allow become '_'.
	 */
	public static String topicName(String name, String id) {
		return name.replace("{id}", TopicState.toLegalName(id));
	}

	/**
	 * Whether a record waits for the time in its schedule header. Dead letters do not. An
	 * adopted listener ignores the header, too, as a plain listener does, unless it has a
	 * side topic for more than merges.
	 */
	public boolean followsSchedules() {
		return !this.readsLetters
				&& (this.adopted == null || (this.adopted.followsSchedules() && this.retry.sideTopic() != null));
	}

	/**
	 * Limits that an adopted listener keeps from its container, and for which a queue has
	 * no setting.
	 *
	 * @param concurrency the container's concurrency from which the slots were derived,
	 * or 0 if they are configured
	 * @param rebalanceTimeout time for which a rebalance waits for running calls
	 * @param followsSchedules whether its settings ask for more of a queue than a plain
	 * listener has
	 */
	public record Adopted(int concurrency, Duration rebalanceTimeout, boolean followsSchedules) {

		/** The upper bound of {@code dispatch.max-in-flight}. */
		public static final int MAX_SLOTS = 100_000;

	}

	/**
	 * Retry settings.
	 *
	 * @param rule decides which records are dead-lettered
	 * @param backoff delay between attempts
	 * @param sideTopic name of the topic for records that would block a partition, or
	 * {@code null} to dead-letter them; {@code {topic}} is replaced by the source topic
	 */
	public record Retry(FailureRule rule, Backoff backoff, @Nullable String sideTopic) {
	}

	/**
	 * Value and source of a setting.
	 *
	 * @param value the effective value, as text
	 * @param source where it was set, such as {@code application.yml - 12:9}
	 */
	public record Origin(String value, String source) {

		/** Source of a value that nobody has set. */
		public static final String BUILT_IN = "built-in default";

		/** Source of a default that was lowered to fit the connection pool. */
		public static final String POOL = "size of the connection pool";

		/** Source of a default that was lowered for a dead-letter listener. */
		public static final String LETTERS = "default for dead-letter listeners";

		/** Source of a default that was raised to have room for large batches. */
		public static final String BATCHES = "default for this batch size";

		private static final Set<String> DEFAULTS = Set.of(BUILT_IN, POOL, LETTERS, BATCHES);

	}

}
