package io.queuestarter.autoconfigure;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.UnaryOperator;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.unit.DataSize;

import io.queuestarter.Ordering;
import io.queuestarter.QueueListener;
import io.queuestarter.autoconfigure.QueueProperties.Adaptive;
import io.queuestarter.autoconfigure.QueueProperties.Batch;
import io.queuestarter.autoconfigure.QueueProperties.Buffer;
import io.queuestarter.autoconfigure.QueueProperties.CircuitBreaker;
import io.queuestarter.autoconfigure.QueueProperties.Dispatch;
import io.queuestarter.autoconfigure.QueueProperties.Dlq;
import io.queuestarter.autoconfigure.QueueProperties.Lane;
import io.queuestarter.autoconfigure.QueueProperties.Ledger;
import io.queuestarter.autoconfigure.QueueProperties.Mode;
import io.queuestarter.autoconfigure.QueueProperties.Partition;
import io.queuestarter.autoconfigure.QueueProperties.Priority;
import io.queuestarter.autoconfigure.QueueProperties.Rate;
import io.queuestarter.autoconfigure.QueueProperties.Retry;
import io.queuestarter.autoconfigure.QueueProperties.Scope;
import io.queuestarter.autoconfigure.QueueProperties.Shutdown;
import io.queuestarter.autoconfigure.SettingLookup.Attribute;
import io.queuestarter.consumer.IntakeLimits;
import io.queuestarter.deadletter.TooLarge;
import io.queuestarter.dispatch.Throttle;
import io.queuestarter.listener.QueueDefinition;
import io.queuestarter.listener.QueueSettingsSource;
import io.queuestarter.outage.OutageSettings;
import io.queuestarter.queue.LaneSettings;
import io.queuestarter.queue.Priorities;
import io.queuestarter.queue.QueueSettings;
import io.queuestarter.queue.QueueSettings.DeadLetterTopic;
import io.queuestarter.queue.QueueSettings.Workers;
import io.queuestarter.settle.Backoff;
import io.queuestarter.settle.ExceptionTypes;
import io.queuestarter.settle.FailureRule;

/**
 * Merges the settings of a queue from properties, annotation and built-in defaults, and
 * rejects invalid values.
 */
final class QueueSettingsResolver implements QueueSettingsSource {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueueSettingsResolver.class);

	private static final boolean VIRTUAL_THREADS = ClassUtils.hasMethod(Thread.class, "ofVirtual");

	private static final String SIDE_TOPIC = "retry.side-topic";

	private static final String TENANT_HEADER = "dispatch.tenant-header";

	private static final Duration DAY = Duration.ofDays(1);

	private final KafkaQueueProperties properties;

	private final Environment environment;

	private final UnaryOperator<String> resolver;

	private final @Nullable ClassLoader classLoader;

	private final ConnectionPool pool;

	QueueSettingsResolver(KafkaQueueProperties properties, Environment environment, UnaryOperator<String> resolver,
			@Nullable ClassLoader classLoader, ConnectionPool pool) {
		this.properties = properties;
		this.environment = environment;
		this.resolver = resolver;
		this.classLoader = classLoader;
		this.pool = pool;
	}

	@Override
	public QueueSettings settingsOf(QueueDefinition definition) {
		SettingLookup lookup = new SettingLookup(definition, this.properties, this.environment, this.resolver);
		QueueListener annotation = definition.annotation();
		refuseBatchOfOne(lookup, definition);
		String group = lookup.<String>findOrNull("group", QueueProperties::group, null, null);
		Ordering ordering = lookup.find("ordering", QueueProperties::ordering, new Attribute<>("ordering",
				annotation.ordering(), QueueSettingsResolver::ordering, "unordered, key or partition"),
				Ordering.UNORDERED);
		String inbox = inbox(lookup, annotation);
		QueueSettings queue = new QueueSettings(definition.id(), group, inbox, ordering,
				workers(lookup, definition, inbox != null), limits(lookup), delay(lookup, annotation),
				priorities(lookup), timeout(lookup, annotation), outage(lookup, definition.id()),
				retry(lookup, annotation, definition.id()), commitInterval(lookup), deadLetters(lookup, annotation),
				drainTimeout(lookup), LaneSettings.NONE, lookup.origins());
		lookup.require(
				queue.workers().tenantHeader() == null
						|| (ordering == Ordering.UNORDERED && queue.retry().sideTopic() != null),
				TENANT_HEADER, "unset if ordering is not 'unordered', or if there is no side topic");
		LaneSettings lanes = new LaneResolver(lookup, definition.id()).resolve((name, lane) -> {
			SettingLookup own = lookup.lane(name, lane.asQueue());
			QueueSettings ofLane = lane(queue, name, lane, own, definition);
			lookup.note(own);
			return ofLane;
		}, queue);
		return queue.with(lanes);
	}

	/** Inherits unset values from the queue. The circuit breaker is the lane's own. */
	private QueueSettings lane(QueueSettings queue, String name, Lane lane, SettingLookup own,
			QueueDefinition definition) {
		QueueListener annotation = definition.annotation();
		refuse(own, lane, SIDE_TOPIC, in(QueueProperties::retry, Retry::sideTopic));
		refuse(own, lane, "dlq.create", in(QueueProperties::dlq, Dlq::create));
		refuse(own, lane, "dlq.on-too-large", in(QueueProperties::dlq, Dlq::onTooLarge));
		return new QueueSettings(queue.id(), queue.group(), queue.inbox(), queue.ordering(),
				workers(own, definition, queue.inbox() != null), queue.limits(), queue.delay(), queue.priorities(),
				timeout(own, annotation), outage(own, queue.id() + "-" + name), retry(own, annotation, queue.id()),
				queue.commitInterval(), deadLetters(own, annotation), queue.drainTimeout(), LaneSettings.NONE,
				queue.origins());
	}

	/** Rejects a lane setting that only the queue can have. */
	private static <T> void refuse(SettingLookup own, Lane lane, String key,
			Function<QueueProperties, @Nullable T> value) {
		if (value.apply(lane.asQueue()) != null) {
			own.findOrNull(key, value, null, null);
			throw own.superfluous(key, "it applies to the whole queue", "Remove it, or set it for the queue.");
		}
	}

	/** Rejects batch settings of a handler that takes single records. */
	private void refuseBatchOfOne(SettingLookup lookup, QueueDefinition definition) {
		QueueProperties own = this.properties.listener(definition.id());
		Batch batch = (own != null) ? own.batch() : null;
		if (definition.takesBatch() || (definition.annotation().batchSize().isEmpty() && batch == null)) {
			return;
		}
		String key = "batch.size";
		if (batch != null && batch.size() == null && definition.annotation().batchSize().isEmpty()) {
			key = "batch.linger";
			lookup.findOrNull(key, in(QueueProperties::batch, Batch::linger), null, null);
		}
		else {
			lookup.findOrNull(key, in(QueueProperties::batch, Batch::size), batchSize(definition.annotation()), null);
		}
		throw lookup.superfluous(key, definition.methodName() + " takes one record",
				"Change the parameter to a List of payloads, Messages or ConsumerRecords, or remove the setting.");
	}

	private static Attribute<Integer> batchSize(QueueListener annotation) {
		return new Attribute<>("batchSize", annotation.batchSize(), Integer::valueOf, "a whole number");
	}

	private static @Nullable String inbox(SettingLookup lookup, QueueListener annotation) {
		String inbox = lookup.find("inbox", QueueProperties::inbox,
				new Attribute<>("inbox", annotation.inbox(), Function.identity(), "an identity"), "none");
		lookup.require(inbox.matches("none|record|key|header:.+"), "inbox",
				"'record', 'key', 'header:' and the name of a header, or 'none'");
		return inbox.equals("none") ? null : inbox;
	}

	private Workers workers(SettingLookup lookup, QueueDefinition definition, boolean hasInbox) {
		QueueListener annotation = definition.annotation();
		Mode mode = lookup.find("dispatch.mode", in(QueueProperties::dispatch, Dispatch::mode), Mode.AUTO);
		lookup.require(mode != Mode.VIRTUAL || VIRTUAL_THREADS, "dispatch.mode", "auto or platform before Java 21");
		boolean holdsConnection = hasInbox || definition.isTransactional();
		int connections = (holdsConnection && !definition.takesBatch()) ? this.pool.size() : Integer.MAX_VALUE;
		// One is left for handlers that need a second connection.
		int builtIn = Math.max(1, Math.min(250, connections - 1));
		String key = "dispatch.max-in-flight";
		int maxInFlight = lookup.find(key, in(QueueProperties::dispatch, Dispatch::maxInFlight),
				new Attribute<>("maxInFlight", annotation.maxInFlight(), Integer::valueOf, "a whole number"), builtIn);
		requireBetween(lookup, key, maxInFlight, 1, 100_000);
		if (builtIn < 250) {
			lookup.explainDefault(key, "size of the connection pool");
		}
		if (maxInFlight > connections) {
			LOGGER.warn("Queue '{}' runs up to {} transactions at a time, but the pool has {} connections; remove {} "
					+ "or enlarge the pool", definition.id(), maxInFlight, connections, key);
		}
		key = "dispatch.max-leaked";
		int maxLeaked = lookup.find(key, in(QueueProperties::dispatch, Dispatch::maxLeaked),
				Math.max(1, maxInFlight / 4));
		requireBetween(lookup, key, maxLeaked, 0, 100_000);
		key = "dispatch.grace";
		Duration grace = lookup.find(key, in(QueueProperties::dispatch, Dispatch::grace), Duration.ofSeconds(5));
		requireBetween(lookup, key, grace, Duration.ZERO, DAY);
		boolean isAdaptive = lookup.find("dispatch.adaptive.enabled",
				in(in(QueueProperties::dispatch, Dispatch::adaptive), Adaptive::enabled), false);
		return new Workers(mode != Mode.PLATFORM && VIRTUAL_THREADS, maxInFlight, isAdaptive, maxLeaked, grace,
				lookup.findOrNull(TENANT_HEADER, in(QueueProperties::dispatch, Dispatch::tenantHeader), null, null),
				rate(lookup), definition.takesBatch() ? batch(lookup, annotation, maxInFlight) : null);
	}

	private static QueueSettings.@Nullable Rate rate(SettingLookup lookup) {
		Function<QueueProperties, @Nullable Rate> rate = in(QueueProperties::dispatch, Dispatch::rate);
		Integer records = lookup.findOrNull("dispatch.rate.records", in(rate, Rate::records), null, null);
		DataSize size = lookup.findOrNull("dispatch.rate.size", in(rate, Rate::size), null, null);
		Scope scope = lookup.find("dispatch.rate.scope", in(rate, Rate::scope), Scope.GROUP);
		if (records == null && size == null) {
			return null;
		}
		lookup.require(records == null || records >= 1, "dispatch.rate.records", "at least 1");
		lookup.require(size == null || size.toBytes() >= 1, "dispatch.rate.size", "above 0B");
		return new QueueSettings.Rate(
				new Throttle.Rate((records != null) ? records : Double.MAX_VALUE,
						(size != null) ? size.toBytes() : Double.MAX_VALUE),
				scope == Scope.GROUP, lookup.laneThatSets("dispatch.rate."));
	}

	/** The batch size is set for the queue, but a lane may have fewer slots than that. */
	private static QueueSettings.Batch batch(SettingLookup lookup, QueueListener annotation, int maxInFlight) {
		int size = lookup.find("batch.size", in(QueueProperties::batch, Batch::size), batchSize(annotation),
				Math.min(100, maxInFlight));
		lookup.require(size >= 1 && (size <= maxInFlight || lookup.isOfLane()), "batch.size",
				"at least 1 and at most dispatch.max-in-flight, " + maxInFlight);
		Duration linger = lookup.find("batch.linger", in(QueueProperties::batch, Batch::linger), Duration.ofMillis(10));
		requireBetween(lookup, "batch.linger", linger, Duration.ZERO, Duration.ofMinutes(1));
		return new QueueSettings.Batch(Math.min(size, maxInFlight), linger);
	}

	private static IntakeLimits limits(SettingLookup lookup) {
		int capacity = lookup.find("ledger.capacity", in(QueueProperties::ledger, Ledger::capacity), Integer.MAX_VALUE);
		lookup.require(capacity >= 1, "ledger.capacity", "at least 1");
		int records = lookup.find("buffer.max-records", in(QueueProperties::buffer, Buffer::maxRecords), 1000);
		requireBetween(lookup, "buffer.max-records", records, 1, 1_000_000);
		DataSize size = lookup.find("buffer.max-size", in(QueueProperties::buffer, Buffer::maxSize),
				DataSize.ofMegabytes(10));
		lookup.require(size.toBytes() > 0, "buffer.max-size", "above 0B");
		Function<QueueProperties, @Nullable Partition> partition = in(QueueProperties::buffer, Buffer::partition);
		int partitionRecords = lookup.find("buffer.partition.max-records", in(partition, Partition::maxRecords),
				Math.max(1, records / 2));
		requireBetween(lookup, "buffer.partition.max-records", partitionRecords, 1, records);
		DataSize partitionSize = lookup.find("buffer.partition.max-size", in(partition, Partition::maxSize),
				DataSize.ofBytes(Math.max(1, size.toBytes() / 2)));
		lookup.require(partitionSize.toBytes() > 0 && partitionSize.compareTo(size) <= 0, "buffer.partition.max-size",
				"above 0B and at most buffer.max-size, " + size);
		return new IntakeLimits(capacity, records, size.toBytes(), partitionRecords, partitionSize.toBytes());
	}

	private static Duration delay(SettingLookup lookup, QueueListener annotation) {
		Duration delay = lookup.find("delay", QueueProperties::delay, duration("delay", annotation.delay()),
				Duration.ZERO);
		requireBetween(lookup, "delay", delay, Duration.ZERO, Duration.ofDays(365));
		return delay;
	}

	private static Priorities priorities(SettingLookup lookup) {
		Map<String, Integer> topics = lookup.findOrNull("priority.topics",
				in(QueueProperties::priority, Priority::topics), null, null);
		Duration maxDelta = lookup.find("priority.max-delta", in(QueueProperties::priority, Priority::maxDelta),
				Duration.ofMinutes(5));
		requireBetween(lookup, "priority.max-delta", maxDelta, Duration.ofSeconds(1), Duration.ofDays(365));
		return (topics != null) ? new Priorities(topics, maxDelta) : Priorities.NONE;
	}

	private static Duration timeout(SettingLookup lookup, QueueListener annotation) {
		Duration timeout = lookup.find("timeout", QueueProperties::timeout, duration("timeout", annotation.timeout()),
				Duration.ofSeconds(30));
		requireBetween(lookup, "timeout", timeout, Duration.ofMillis(1), DAY);
		return timeout;
	}

	private static OutageSettings outage(SettingLookup lookup, String name) {
		return new OutageSettings(name, lookup.findOrNull("circuit-breaker.key-header",
				in(QueueProperties::circuitBreaker, CircuitBreaker::keyHeader), null, null));
	}

	private QueueSettings.Retry retry(SettingLookup lookup, QueueListener annotation, String id) {
		Function<QueueProperties, @Nullable Retry> retry = QueueProperties::retry;
		String key = "retry.";
		int attempts = lookup.find(key + "max-attempts", in(retry, Retry::maxAttempts),
				new Attribute<>("maxAttempts", annotation.maxAttempts(), Integer::valueOf, "a whole number"), 3);
		requireBetween(lookup, key + "max-attempts", attempts, 1, 1_000_000);
		Duration initial = lookup.find(key + "initial-interval", in(retry, Retry::initialInterval),
				Duration.ofMillis(100));
		requireBetween(lookup, key + "initial-interval", initial, Duration.ZERO, DAY);
		double multiplier = lookup.find(key + "multiplier", in(retry, Retry::multiplier), 2.0);
		lookup.require(multiplier >= 1 && multiplier <= 100, key + "multiplier", "between 1 and 100");
		Duration max = lookup.find(key + "max-interval", in(retry, Retry::maxInterval), Duration.ofMinutes(5));
		requireBetween(lookup, key + "max-interval", max, Duration.ZERO, DAY);
		Duration giveUpAfter = lookup.find(key + "give-up-after", in(retry, Retry::giveUpAfter), Duration.ofHours(1));
		requireBetween(lookup, key + "give-up-after", giveUpAfter, Duration.ZERO, Duration.ofDays(365));
		ExceptionTypes exceptions = new ExceptionResolver(lookup, this.classLoader).resolve(annotation);
		return new QueueSettings.Retry(new FailureRule(attempts, giveUpAfter, exceptions),
				new Backoff(initial, multiplier, max, () -> ThreadLocalRandom.current().nextDouble()),
				sideTopic(lookup, id));
	}

	/** Name of the side topic, which still contains {@code {topic}}; null for none. */
	private static @Nullable String sideTopic(SettingLookup lookup, String id) {
		String name = lookup.find(SIDE_TOPIC, in(QueueProperties::retry, Retry::sideTopic), "{topic}-{id}-retry");
		if (name.equalsIgnoreCase("none")) {
			return null;
		}
		String resolved = QueueSettings.topicName(name, id);
		lookup.require(
				resolved.replace("{topic}", "t").matches("[a-zA-Z0-9._-]+") && resolved.contains("{topic}")
						&& !resolved.equals("{topic}"),
				SIDE_TOPIC,
				"'none', or a topic name with {topic} for the source topic, optionally {id} for the queue id, "
						+ "that differs from the source topic");
		return resolved;
	}

	private static Duration commitInterval(SettingLookup lookup) {
		String key = "ledger.commit-interval";
		Duration interval = lookup.find(key, in(QueueProperties::ledger, Ledger::commitInterval),
				Duration.ofMillis(500));
		requireBetween(lookup, key, interval, Duration.ofMillis(10), Duration.ofMinutes(1));
		return interval;
	}

	private DeadLetterTopic deadLetters(SettingLookup lookup, QueueListener annotation) {
		boolean none = this.resolver.apply(annotation.dlq()).equalsIgnoreCase("none");
		boolean enabled = lookup.find("dlq.enabled", in(QueueProperties::dlq, Dlq::enabled),
				new Attribute<>("dlq", none ? "false" : "", Boolean::valueOf, "a topic"), true);
		String topic = lookup.find("dlq.topic", in(QueueProperties::dlq, Dlq::topic),
				new Attribute<>("dlq", annotation.dlq(), Function.identity(), "a topic"), "{topic}-dlq");
		lookup.require(topic.replace("{topic}", "t").matches("[a-zA-Z0-9._-]+"), "dlq.topic",
				"a topic name, optionally with {topic} for the source topic");
		lookup.require(!topic.equals("{topic}"), "dlq.topic", "another topic than the source topic");
		boolean create = lookup.find("dlq.create", in(QueueProperties::dlq, Dlq::create), true);
		TooLarge onTooLarge = lookup.find("dlq.on-too-large", in(QueueProperties::dlq, Dlq::onTooLarge), TooLarge.HOLD);
		return new DeadLetterTopic(enabled, topic, create, onTooLarge);
	}

	private Duration drainTimeout(SettingLookup lookup) {
		String key = "shutdown.drain-timeout";
		Duration drain = lookup.find(key, in(QueueProperties::shutdown, Shutdown::drainTimeout),
				Duration.ofSeconds(10));
		requireBetween(lookup, key, drain, Duration.ZERO, Duration.ofHours(1));
		String phase = "spring.lifecycle.timeout-per-shutdown-phase";
		Duration limit = Binder.get(this.environment).bind(phase, Duration.class).orElse(Duration.ofSeconds(30));
		lookup.require(drain.compareTo(limit) <= 0, key, "at most " + phase + " (" + limit
				+ "); otherwise the application stops before the queue has drained, and records run again");
		return drain;
	}

	private static Ordering ordering(String text) {
		return Ordering.valueOf(text.toUpperCase(Locale.ROOT));
	}

	private static Attribute<Duration> duration(String name, String text) {
		return new Attribute<>(name, text, DurationStyle::detectAndParse, "a duration such as 500ms or 30s");
	}

	private static void requireBetween(SettingLookup lookup, String key, long value, long least, long most) {
		lookup.require(value >= least && value <= most, key, "between " + least + " and " + most);
	}

	private static void requireBetween(SettingLookup lookup, String key, Duration value, Duration least,
			Duration most) {
		lookup.require(value.compareTo(least) >= 0 && value.compareTo(most) <= 0, key,
				"between " + least.toMillis() + "ms and " + most);
	}

	/** Reads a value from a group of properties that may be absent. */
	static <G, T> Function<QueueProperties, @Nullable T> in(Function<QueueProperties, @Nullable G> group,
			Function<G, @Nullable T> value) {
		return (properties) -> {
			G found = group.apply(properties);
			return (found != null) ? value.apply(found) : null;
		};
	}

}
