package io.queuestarter.internal.autoconfigure.settings;

import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

import io.queuestarter.Ordering;
import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.names.Names;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.failure.ExceptionTypes;
import io.queuestarter.internal.engine.failure.FailureRule;
import io.queuestarter.internal.engine.failure.Holding;
import io.queuestarter.internal.engine.handler.pool.ConnectionPool;
import io.queuestarter.internal.engine.outage.OutageSettings;
import io.queuestarter.internal.engine.queue.settings.LaneSettings;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.queue.settings.QueueSettings.Origin;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;
import io.queuestarter.internal.spring.listener.definition.QueueSettingsSource;
import io.queuestarter.setting.QueueProperties;
import io.queuestarter.setting.QueueProperties.Batch;
import io.queuestarter.setting.QueueProperties.Retry;

/**
 * Computes the effective settings of a queue and its lanes. A {@link SettingLookup} finds
 * each single value. This class derives the defaults that follow from other settings, and
 * rejects settings that do not fit together.
 * <p>
 * The lookup keeps the first value that it finds for a key. So all defaults are derived,
 * and all texts normalized, before the whole {@code QueueProperties} is resolved. An
 * "adopted" listener is a {@code KafkaListener} method that runs as a queue.
 *
 * @param poolSize size of the application's main connection pool;
 * {@link Integer#MAX_VALUE} if unknown
 */
public record QueueSettingsResolver(KafkaQueueProperties properties, Environment environment,
		UnaryOperator<String> expressionResolver, @Nullable ClassLoader classLoader, IntSupplier poolSize,
		Supplier<Collection<String>> ids) implements QueueSettingsSource {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueueSettingsResolver.class);

	private static final String SIDE_TOPIC = "retry.side-topic";

	private static final String RULE = "retry.rule";

	private static final String TENANT_HEADER = "dispatch.tenant-header";

	private static final String TENANT_LIMIT = "dispatch.tenant-max-in-flight";

	private static final String TAKEOVER_TIME = "takeover-time";

	private static final int RECORDS_READ_FAR_AHEAD = 100_000;

	private static final DataSize BYTES_WITH_LATEST = DataSize.ofMegabytes(100);

	private static final int MAX_SLOTS = QueueSettings.Adopted.MAX_SLOTS;

	private static final int BATCHES_IN_FLIGHT = 2;

	/**
	 * A partition gets half of the buffer, and is read again when half of that is left,
	 * which must still fill a batch.
	 */
	private static final int BATCHES_IN_BUFFER = 4;

	private static final String TOPIC = "[a-zA-Z0-9._-]+";

	private static final Pattern INBOX_HEADER = Pattern.compile("(?i)header\\s*[:=](.*)");

	@Override
	public QueueSettings settingsOf(QueueDefinition definition) {
		String entry = Names.keyOf(definition.id(), this.properties.listeners().keySet(), this.ids.get())
			.orElse(definition.id());
		SettingLookup lookup = new SettingLookup(definition, entry, this.properties, this.environment,
				this.expressionResolver);
		refuseUnusedBatchSettings(lookup, definition);
		LetterQueueSettings letters = lookup.letters();
		if (letters != null) {
			letters.refuseFixedKeys(lookup);
		}
		QueueSettings queue = settings(lookup, definition, definition.id());
		checkQueue(lookup, queue);
		if (letters != null) {
			return letters.withLanes(queue);
		}
		QueueSettings resolved = queue.with(new LaneResolver(lookup, queue).resolve((name, lane) -> {
			SettingLookup laneLookup = new SettingLookup(lookup, name, lane);
			refuseQueueOnlyKeys(laneLookup);
			QueueSettings ofLane = settings(laneLookup, definition, queue.id() + "-" + name);
			if (!laneLookup.laneThatSets(TENANT_LIMIT).isEmpty()) {
				checkTenantLimit(laneLookup, ofLane);
			}
			return ofLane;
		}));
		checkTenantLimit(lookup, resolved);
		checkTenantRate(lookup, resolved);
		return resolved;
	}

	/** Rejects a rate for tenants as {@link #checkTenantLimit} rejects a limit. */
	private static void checkTenantRate(SettingLookup lookup, QueueSettings settings) {
		if (settings.properties().dispatch().tenantRate() == null || settings.hasTenants()) {
			return;
		}
		if (!lookup.isFromDefaults(RateSettings.TENANT_RATE)) {
			throw lookup.superfluous(RateSettings.TENANT_RATE, "no header names the tenant",
					"Set " + TENANT_HEADER + ", or limit the whole queue with dispatch.rate.records.");
		}
		LOGGER.warn("Queue '{}' ignores kafka-queue.defaults.{}, because it has no {}", settings.id(),
				RateSettings.TENANT_RATE, TENANT_HEADER);
	}

	/**
	 * Rejects a limit for tenants if no header names the tenant. A header in any lane is
	 * enough, because lanes inherit the queue's limit. A limit from the defaults only
	 * causes a warning, because it may be meant for other queues.
	 */
	private static void checkTenantLimit(SettingLookup lookup, QueueSettings settings) {
		boolean hasTenants = settings.properties().sharingHeader() != null || settings.lanes()
			.served()
			.values()
			.stream()
			.anyMatch((lane) -> lane.properties().sharingHeader() != null);
		if (hasTenants || settings.properties().dispatch().tenantMaxInFlight() == null) {
			return;
		}
		if (!lookup.isFromDefaults(TENANT_LIMIT)) {
			throw lookup.superfluous(TENANT_LIMIT, "no header names the tenant",
					"Set " + TENANT_HEADER + ", or remove the limit.");
		}
		LOGGER.warn(
				"Queue '{}' ignores kafka-queue.defaults.{}, because it has neither {} nor circuit-breaker.key-header",
				settings.id(), TENANT_LIMIT, TENANT_HEADER);
	}

	/**
	 * Resolves the settings of a queue, or of one of its lanes.
	 * @param breakerName name of the circuit breaker; each lane has its own
	 */
	private QueueSettings settings(SettingLookup lookup, QueueDefinition definition, String breakerName) {
		QueueSettings.Adopted adopted = resolveRetryRule(lookup);
		normalizeInbox(lookup);
		normalizeReportTopic(lookup);
		String rateOwner = RateSettings.resolve(lookup, definition.id());
		deriveSlots(lookup, definition);
		deriveBuffers(lookup, definition);
		lookup.derive("lanes.on-foreign", LaneResolver.defaultForForeign(lookup));
		QueueProperties values = lookup.resolve(omitted(lookup, definition));
		String deadLetterTopic = values.dlq().topic();
		lookup.require(deadLetterTopic.replace("{topic}", "t").matches(TOPIC), "dlq.topic",
				"a topic name, optionally with {topic} for the source topic");
		lookup.require(!deadLetterTopic.equals("{topic}"), "dlq.topic", "another topic than the source topic");
		if (!values.maxAge().isZero() && !values.dlq().enabled() && values.onTooOld() != QueueProperties.TooOld.SKIP) {
			throw lookup.superfluous("max-age", "there is no dead-letter topic for older records",
					"Set on-too-old to skip if they may be lost. Otherwise set max-age to 0s, or switch dead letters on.");
		}
		if (values.ordering() == Ordering.LATEST) {
			checkLatest(lookup, values);
		}
		boolean pauses = values.retry().rule() == QueueProperties.RetryRule.QUEUE;
		return new QueueSettings(definition.id(), values, rateOwner,
				new OutageSettings(breakerName, values.circuitBreaker().keyHeader(), values.dispatch().tenantHeader(),
						pauses, values.dlq().enabled(), definition.lettersOf() != null,
						pauses && values.isOrdered() && values.dlq().enabled(),
						values.circuitBreaker().reportAllSuccesses()),
				retry(lookup, values, definition.id()), LaneSettings.NONE, lookup.origins(), adopted,
				definition.lettersOf() != null);
	}

	/** Rejects the settings with which the newest record of a key may never run. */
	private static void checkLatest(SettingLookup lookup, QueueProperties values) {
		if (lookup.adopted() != null) {
			throw lookup.superfluous("ordering",
					"the container of an adopted @KafkaListener may drop the newest record of a key",
					"Annotate the method with @QueueListener, or set ordering to key.");
		}
		if (!values.inbox().equals("none")) {
			throw lookup.superfluous("inbox",
					"ordering is latest: a duplicate would supersede a newer record, and then not run",
					"Set inbox to none for this queue, or ordering to key.");
		}
		if (!values.maxAge().isZero()) {
			throw lookup.superfluous("max-age",
					"ordering is latest: the newest record of a key could expire after it has superseded the others",
					"Set max-age to 0s for this queue, or ordering to key.");
		}
	}

	/**
	 * Resolves {@code retry.rule}, which only an adopted listener can choose.
	 * @return the limits of an adopted listener, or null for any other queue
	 */
	private static QueueSettings.@Nullable Adopted resolveRetryRule(SettingLookup lookup) {
		AdoptedSettings adopted = lookup.adopted();
		if (adopted != null) {
			return adopted.resolve();
		}
		lookup.require(lookup.find(RULE) == QueueProperties.RetryRule.QUEUE || lookup.isFromDefaults(RULE), RULE,
				"queue, because only an adopted @KafkaListener has an error handler");
		lookup.setEffectiveValue(RULE, QueueProperties.RetryRule.QUEUE);
		lookup.setDisplayedValue(RULE, "queue");
		return null;
	}

	/**
	 * Normalizes the value of {@code inbox}. It goes into each stored id, so all its
	 * spellings must give the same text.
	 */
	private static void normalizeInbox(SettingLookup lookup) {
		String text = lookup.get("inbox", String.class);
		Matcher header = INBOX_HEADER.matcher(text);
		String part = header.matches() ? IdentityRule.HEADER + LenientHeaders.bare(header.group(1))
				: SettingLookup.isNone(text) ? "none" : text.toLowerCase(Locale.ROOT);
		lookup.require(part.matches("none|record|key|header:.+"), "inbox",
				"'record', 'key', 'header:' and the name of a header, or 'none'");
		lookup.setEffectiveValue("inbox", part);
	}

	private static void normalizeReportTopic(SettingLookup lookup) {
		String key = "reports.topic";
		String topic = lookup.get(key, String.class);
		lookup.require(SettingLookup.isNone(topic) || topic.replace("{group}", "g").matches(TOPIC), key,
				"a topic name, optionally with {group} for the consumer group, or 'none'");
		lookup.setEffectiveValue(key, SettingLookup.isNone(topic) ? "none" : topic);
	}

	/** Returns the keys and groups of keys that stay null in the effective settings. */
	private static Set<String> omitted(SettingLookup lookup, QueueDefinition definition) {
		Set<String> omitted = new HashSet<>(definition.takesBatch() ? Set.of("push") : Set.of("push", "batch"));
		if (definition.adopted() != null && !lookup.isUnderId(TAKEOVER_TIME)) {
			// It keeps Kafka's session and heartbeat.
			omitted.add(TAKEOVER_TIME);
		}
		if ("".equals(lookup.find(TENANT_HEADER))) {
			omitted.add(TENANT_HEADER);
		}
		else if (lookup.isOfLane() && lookup.get("ordering", Ordering.class) != Ordering.UNORDERED
				&& lookup.find(TENANT_HEADER) != null && !lookup.queueHas(TENANT_HEADER)) {
			LOGGER.warn(
					"Queue '{}' ignores {} of lane '{}', because an ordered queue has tenants only if the queue itself sets that header",
					definition.id(), TENANT_HEADER, lookup.laneThatSets(TENANT_HEADER));
			omitted.add(TENANT_HEADER);
		}
		return omitted;
	}

	/**
	 * Rejects settings of a whole queue that contradict each other. The error messages
	 * give the rules.
	 */
	private static void checkQueue(SettingLookup lookup, QueueSettings queue) {
		QueueProperties values = queue.properties();
		lookup.require(
				values.dispatch().tenantHeader() == null || values.isOrdered() || queue.retry().sideTopic() != null,
				TENANT_HEADER, "unset or empty if an unordered queue has no side topic");
		String why = values.isOrdered()
				? "ordering is " + values.ordering() + ", because new records would pass older ones that must run first"
				: "delay is " + values.delay() + ", because the delay holds back the newest records on purpose";
		boolean hasAge = values.freshFirst().after() != null && values.freshFirst().enabled() == null;
		lookup.require(!values.freshFirst().applies() || values.allowsFreshFirst(),
				hasAge ? "fresh-first.after" : "fresh-first.enabled", "unset while " + why
						+ ". To keep a default for other queues, set fresh-first.enabled to false for this one");
		Duration limit = lookup.shutdownPhase();
		lookup.require(values.shutdown().drainTimeout().compareTo(limit) <= 0, "shutdown.drain-timeout",
				"at most " + SettingLookup.SHUTDOWN_PHASE + " (" + limit
						+ "); otherwise the application stops before the queue has drained, and records run again");
	}

	/** Rejects keys of a lane that can only be set for the whole queue. */
	private static void refuseQueueOnlyKeys(SettingLookup ofLane) {
		for (String key : List.of(SIDE_TOPIC, RULE, RateSettings.TENANT_RATE, "dlq.create", "dlq.on-too-large")) {
			ofLane.find(key);
			if (!ofLane.laneThatSets(key).isEmpty()) {
				throw ofLane.superfluous(key, "it applies to the whole queue", "Remove it, or set it for the queue.");
			}
		}
	}

	/** Rejects batch settings of a handler that takes single records. */
	private void refuseUnusedBatchSettings(SettingLookup lookup, QueueDefinition definition) {
		QueueProperties own = lookup.queueProperties();
		Batch batch = (own != null) ? own.batch() : null;
		boolean isAnnotated = StringUtils.hasText(this.expressionResolver.apply(definition.annotation().batchSize()));
		if (definition.takesBatch() || (!isAnnotated && batch == null)) {
			return;
		}
		String key = (batch == null || batch.size() != null || isAnnotated) ? "batch.size" : "batch.linger";
		throw lookup.superfluous(key, definition.methodName() + " takes one record",
				"Change the parameter to a List of payloads, Messages or ConsumerRecords, or remove the setting.");
	}

	/**
	 * Derives {@code max-in-flight} and the defaults that depend on it. If each record
	 * holds a database connection, the default is the share that handlers get of the
	 * pool, such as 7 of 10. Further records then wait outside the handler, where
	 * priorities and pauses apply to them.
	 */
	private void deriveSlots(SettingLookup lookup, QueueDefinition definition) {
		boolean holdsConnection = !lookup.get("inbox", String.class).equals("none") || definition.isTransactional();
		int connections = (holdsConnection && !definition.takesBatch()) ? this.poolSize.getAsInt() : Integer.MAX_VALUE;
		String key = "dispatch.max-in-flight";
		if (definition.lettersOf() != null) {
			lookup.lowerDefault(key, LetterQueueSettings.slots(connections), Origin.LETTERS);
		}
		lookup.lowerDefault(key, ConnectionPool.handlerShareOf(connections), Origin.POOL);
		raiseForBatches(lookup, definition, key, BATCHES_IN_FLIGHT);
		int slots = lookup.get(key, Integer.class);
		if (slots > connections) {
			LOGGER.warn(
					"Queue '{}' has {} slots, but the pool has {} connections, so {} transactions run at a time; set {} to at most {}, or enlarge the pool. With a lazy DataSource or a replica, more can run, and the value may stay",
					definition.id(), slots, connections, ConnectionPool.handlerShareOf(connections), key,
					Math.max(1, connections - 1));
		}
		lookup.derive("dispatch.max-leaked", QueueSettings.defaultMaxLeaked(slots));
		if (definition.takesBatch()) {
			int size = lookup.derive("batch.size", Math.min(100, slots));
			// The size is set for the queue, but a lane may have fewer slots than that.
			lookup.require(size <= slots || lookup.isOfLane(), "batch.size",
					"at least 1 and at most dispatch.max-in-flight, " + slots);
			lookup.setEffectiveValue("batch.size", Math.min(size, slots));
		}
	}

	/** Raises a default, so that it has room for some batches of a size that is set. */
	private static void raiseForBatches(SettingLookup lookup, QueueDefinition definition, String key, int batches) {
		if (definition.takesBatch() && definition.adopted() == null
				&& lookup.find("batch.size") instanceof Integer size) {
			lookup.raiseDefault(key, Math.min(size, MAX_SLOTS / BATCHES_IN_FLIGHT) * batches, Origin.BATCHES);
		}
	}

	/**
	 * Derives the buffer limits of one partition, by default half of those of the queue.
	 * The ledger's capacity is unlimited unless it is set.
	 */
	private static void deriveBuffers(SettingLookup lookup, QueueDefinition definition) {
		lookup.derive("ledger.capacity", Integer.MAX_VALUE);
		// No record of a slow tenant can move aside, so only the window and the bytes
		// limit what is read behind them.
		Ordering ordering = lookup.get("ordering", Ordering.class);
		boolean hasOrderedTenants = ordering != Ordering.UNORDERED && !lookup.isOfLane()
				&& lookup.queueHas(TENANT_HEADER);
		// Only a record that has been read can supersede another.
		if (hasOrderedTenants || ordering == Ordering.LATEST) {
			lookup.derive("buffer.max-records", RECORDS_READ_FAR_AHEAD);
		}
		raiseForBatches(lookup, definition, "buffer.max-records", BATCHES_IN_BUFFER);
		int records = lookup.get("buffer.max-records", Integer.class);
		String key = "buffer.partition.max-records";
		int partitionRecords = lookup.derive(key, Math.max(1, records / 2));
		lookup.require(partitionRecords >= 1 && partitionRecords <= records, key, "between 1 and " + records);
		DataSize size = (ordering == Ordering.LATEST) ? lookup.derive("buffer.max-size", BYTES_WITH_LATEST)
				: lookup.get("buffer.max-size", DataSize.class);
		key = "buffer.partition.max-size";
		DataSize partitionSize = lookup.derive(key, DataSize.ofBytes(Math.max(1, size.toBytes() / 2)));
		lookup.require(partitionSize.compareTo(size) <= 0, key, "at most buffer.max-size, " + size);
	}

	private QueueSettings.Retry retry(SettingLookup lookup, QueueProperties values, String id) {
		Retry retry = values.retry();
		Holding holding = (values.isOrdered() && values.dlq().enabled() && lookup.adopted() == null)
				? Holding.upTo(!lookup.isBuiltIn("retry.max-attempts"), !lookup.isBuiltIn("retry.give-up-after"))
				: Holding.OFF;
		ExceptionTypes exceptions = new ExceptionTypes(
				retry.outageFor().stream().map((name) -> exceptionName(lookup, "retry.outage-for", name)).toList(),
				retry.dlqFor().stream().map((name) -> exceptionName(lookup, "retry.dlq-for", name)).toList());
		return new QueueSettings.Retry(new FailureRule(retry.maxAttempts(), retry.giveUpAfter(), exceptions, holding),
				new Backoff(retry.initialInterval(), retry.multiplier(), retry.maxInterval(), retry.jitter(),
						() -> ThreadLocalRandom.current().nextDouble()),
				sideTopic(lookup, retry.sideTopic(), id));
	}

	/**
	 * Checks that an exception class exists. Returns its name as {@code Class.getName()}
	 * has it, because users may write a nested class with a dot instead of '$'.
	 */
	private String exceptionName(SettingLookup lookup, String key, String name) {
		try {
			Class<?> type = ClassUtils.forName(name, this.classLoader);
			lookup.require(Throwable.class.isAssignableFrom(type), key,
					"a list of exception classes, but '" + name + "' is not a Throwable");
			return type.getName();
		}
		catch (ClassNotFoundException | LinkageError ex) {
			throw lookup.refusal(key, "a list of exception classes, but there is no class '" + name + "'");
		}
	}

	/** Name of the side topic, which still contains {@code {topic}}; null for none. */
	private static @Nullable String sideTopic(SettingLookup lookup, String name, String id) {
		if (SettingLookup.isNone(name)) {
			return null;
		}
		String resolved = QueueSettings.topicName(name, id);
		lookup.require(
				resolved.replace("{topic}", "t").matches(TOPIC) && resolved.contains("{topic}")
						&& !resolved.equals("{topic}"),
				SIDE_TOPIC,
				"'none', or a topic name with {topic} for the source topic, optionally {id} for the queue id, "
						+ "that differs from the source topic");
		return resolved;
	}

}
