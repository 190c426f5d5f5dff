package io.queuestarter.internal.spring.listener.definition;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.config.KafkaListenerEndpoint;
import org.springframework.util.StringUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.setting.Foreign;
import io.queuestarter.internal.engine.copies.TargetTopic;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.queue.settings.QueueSettings.Origin;
import io.queuestarter.internal.spring.listener.consumer.ConsumerSettings;

/**
 * Validates the group, topics and consumer properties of a queue before it starts, also
 * against the other queues. A failed check throws an exception that names the fix.
 */
public final class QueueChecks {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueueChecks.class);

	private static final int MAX_CONCURRENCY = 1000;

	private final QueueDefinition definition;

	private final KafkaListenerEndpoint endpoint;

	private final ConsumerSettings consumer;

	/**
	 * The setting that names the group, for messages. It is null before
	 * {@link #resolveGroup} has run, and if the group is the consumer's {@code group.id}.
	 */
	private @Nullable String groupSource;

	public QueueChecks(QueueDefinition definition, KafkaListenerEndpoint endpoint, Map<String, Object> application) {
		this.definition = definition;
		this.endpoint = endpoint;
		this.consumer = new ConsumerSettings(application,
				Objects.requireNonNullElseGet(endpoint.getConsumerProperties(), Properties::new));
	}

	/**
	 * Resolves and checks the consumer group. The queue's own property comes first, then
	 * the annotation, the default for all queues, and the consumer's {@code group.id}.
	 */
	public String resolveGroup(QueueSettings settings) {
		Origin origin = settings.origins().get("group");
		boolean isOwn = hasGroupUnderId(settings);
		String annotated = this.endpoint.getGroupId();
		String group = (StringUtils.hasText(settings.properties().group())
				&& (isOwn || !StringUtils.hasText(annotated))) ? settings.properties().group() : annotated;
		// The annotation has overridden the default, so show it as the setting's origin.
		if (origin != null && group != null && !group.equals(settings.properties().group())) {
			settings.origins().put("group", new Origin(group, "'groupId' of @QueueListener on " + method()));
		}
		boolean isInherited = group == null;
		String source = (origin != null && Objects.equals(group, settings.properties().group())) ? origin.source()
				: "'groupId' of @QueueListener on " + method();
		group = (group != null) ? group : Objects.toString(this.consumer.get(ConsumerConfig.GROUP_ID_CONFIG), "");
		if (!StringUtils.hasText(group)) {
			throw new QueueConfigurationException(
					"Queue '" + id() + "' (method " + method() + ") has no consumer group.",
					"Set 'groupId' on @QueueListener, kafka-queue.listeners." + id()
							+ ".group or spring.kafka.consumer.group-id.");
		}
		this.groupSource = isInherited ? null : source;
		return group;
	}

	/** Whether {@code kafka-queue.listeners.<id>.group} is set. */
	public static boolean hasGroupUnderId(QueueSettings settings) {
		Origin origin = settings.origins().get("group");
		// Only the prefix is compared, since an id with dots is written in brackets.
		return origin != null && origin.source().startsWith("kafka-queue.listeners");
	}

	/**
	 * Checks the result of {@link #resolveGroup} for quotes and invisible characters,
	 * which may need a request to the broker.
	 */
	public void checkGroupName(String name, Queue queue) {
		if (queue.settings().adopted() == null) {
			GroupNames.check(name, this.groupSource, queue);
		}
	}

	/** Subscribed topics, or one pattern. */
	public List<String> subscription() {
		Collection<String> topics = this.endpoint.getTopics();
		if (topics != null && !topics.isEmpty()) {
			return List.copyOf(topics);
		}
		return (this.endpoint.getTopicPattern() != null) ? List.of(this.endpoint.getTopicPattern().pattern())
				: List.of();
	}

	/** Consumer properties that the annotation sets. */
	public Map<String, String> listenerProperties() {
		Properties listener = this.consumer.listener();
		return listener.stringPropertyNames()
			.stream()
			.collect(Collectors.toMap(Function.identity(), listener::getProperty));
	}

	/**
	 * Refuses illegal names of the topics that the queue only writes. Other illegal names
	 * become findings instead, because a queue works without its side and schedule
	 * topics, and a pattern may match any topic later.
	 */
	public void checkTopicNames(Queue queue) {
		try {
			if (this.endpoint.getTopicPattern() == null) {
				queue.topics()
					.targets()
					.stream()
					.filter((target) -> !target.kind().isRead())
					.forEach(TargetTopic::requireLegalName);
			}
		}
		catch (QueueConfigurationException ex) {
			throw new QueueConfigurationException(
					"Queue '" + id() + "' (method " + method() + "): " + ex.getDescription(), ex.getAction());
		}
	}

	public void checkConsumer(QueueSettings settings) {
		refuseAutoCommit();
		refuseLongDrain(settings);
		ShortDrainWarning.log(settings);
		refuseConcurrency();
		if (settings.adopted() == null
				&& "latest".equals(String.valueOf(this.consumer.get(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG)).trim())) {
			LOGGER
				.warn("Queue '{}' has auto.offset.reset=latest: without a committed offset it skips existing records; "
						+ "the default is earliest", id());
		}
	}

	/**
	 * Refuses a priority for a topic that the queue does not consume. A pattern is not
	 * checked, because it may match any topic later.
	 */
	public void checkPriorities(QueueSettings settings) {
		Set<String> unknown = new TreeSet<>(settings.properties().priority().topics().keySet());
		subscription().forEach(unknown::remove);
		if (!unknown.isEmpty() && this.endpoint.getTopicPattern() == null) {
			throw new QueueConfigurationException(
					"Queue '" + id() + "' has a priority for " + unknown + ", but consumes " + subscription() + ".",
					"Correct priority.topics. A topic with a dot needs brackets: \"[web.events]\".");
		}
	}

	/** A queue must not consume its own dead letters, or they would circulate forever. */
	public void checkDeadLetterTopics(QueueSettings settings, List<String> subscription) {
		List<QueueSettings> writing = new ArrayList<>(settings.lanes().settings(settings).values());
		// The queue also dead-letters the records of lanes that this instance does not
		// serve.
		if (settings.onUnknownLane() == Foreign.DEAD_LETTER) {
			writing.add(settings);
		}
		for (QueueSettings lane : writing) {
			if (lane.properties().dlq().enabled()) {
				refuseReading(lane.properties().dlq().topic(), subscription, "its dead letters", "dlq.topic");
			}
		}
		String forward = settings.lanes().forwardTopic();
		for (String lane : settings.lanes().rules().lanes()) {
			if (forward != null) {
				refuseReading(forward.replace("{lane}", lane), subscription, "records of lane '" + lane + "'",
						"lanes.forward-topic");
			}
		}
	}

	private void refuseReading(String topic, List<String> subscription, String what, String key) {
		for (String source : subscription) {
			String written = topic.replace("{topic}", source);
			if (subscription.contains(written)) {
				throw new QueueConfigurationException(
						"Queue '" + id() + "' (method " + method() + ") consumes '" + written + "', but also writes "
								+ what + " to it.",
						"Change " + key + ", or remove the topic from the queue's subscription.");
			}
		}
	}

	/**
	 * A side topic must not be a source topic, or its records would circulate forever.
	 */
	public void checkSideTopics(QueueSettings settings, List<String> subscription) {
		String sideTopic = settings.retry().sideTopic();
		if (sideTopic != null) {
			refuseReading(sideTopic, subscription, "records that would block a partition", "retry.side-topic");
			if (settings.lanes()
				.settings(settings)
				.values()
				.stream()
				.map((lane) -> lane.properties().dlq())
				.anyMatch((dlq) -> dlq.enabled() && dlq.topic().equals(sideTopic))) {
				throw new QueueConfigurationException("Queue '" + id() + "' (method " + method() + ") has '" + sideTopic
						+ "' as side topic and as dead-letter topic, so its dead letters would run again forever.",
						"Change retry.side-topic or dlq.topic.");
			}
		}
	}

	/** Queues in one group must not share source topics or dead-letter topics. */
	public void checkSharedGroup(Queue queue, Collection<Queue> others) {
		String group = queue.group();
		for (Queue other : others) {
			if (!shareGroup(queue, other)) {
				continue;
			}
			List<String> common = new ArrayList<>(queue.topics().subscription());
			common.retainAll(other.topics().subscription());
			if (!common.isEmpty()) {
				throw new QueueConfigurationException(
						"Queues '" + other.id() + "' and '" + id() + "' (method " + method() + ") both consume "
								+ common + " in group '" + group + "'; each would get only some of the records.",
						"Give one of them another 'groupId'. To add consumers to a queue, raise its 'concurrency'.");
			}
			List<String> letters = new ArrayList<>(queue.topics().deadLetters());
			letters.retainAll(other.topics().deadLetters());
			if (!letters.isEmpty()) {
				throw new QueueConfigurationException(
						"Queues '" + other.id() + "' and '" + id() + "' (method " + method()
								+ ") both write dead letters to " + letters + " in group '" + group
								+ "'; merging or purging one would also affect the other.",
						"Give one of them another 'groupId' or another dlq.topic.");
			}
		}
	}

	/** Logs once for each queue that joins the group of another. */
	public void logSharedGroup(Queue queue, Collection<Queue> others) {
		others.stream()
			.filter((other) -> queue.settings().adopted() == null && shareGroup(queue, other))
			.findFirst()
			.ifPresent((other) -> LOGGER
				.info("Queues '{}' and '{}' share group '{}': starting or stopping one rebalances the other; "
						+ "give each its own groupId", other.id(), id(), queue.group()));
	}

	private static boolean shareGroup(Queue queue, Queue other) {
		return other.group().equals(queue.group()) && other.cluster().address().equals(queue.cluster().address());
	}

	/**
	 * Refuses auto-commit in the annotation. If the application enables it for all
	 * consumers, the queue just switches it off for its own.
	 */
	private void refuseAutoCommit() {
		String name = ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG;
		if (Boolean.parseBoolean(this.consumer.listener().getProperty(name))) {
			throw new QueueConfigurationException(
					"'properties' of @QueueListener on " + method() + " sets " + name
							+ " to true, which would commit unprocessed records of queue '" + id() + "'.",
					"Remove it. The queue commits by itself every kafka-queue.defaults.ledger.commit-interval.");
		}
	}

	private void refuseLongDrain(QueueSettings settings) {
		String name = ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG;
		Duration interval = Duration.ofMillis(Long.parseLong(String.valueOf(this.consumer.getOrDefault(name)).trim()));
		if (settings.properties().shutdown().drainTimeout().compareTo(interval) >= 0) {
			throw new QueueConfigurationException(
					"shutdown.drain-timeout of queue '" + id() + "' is "
							+ settings.properties().shutdown().drainTimeout() + ", but must be less than " + name
							+ ", which is " + interval + "; otherwise its partitions are reassigned while they drain.",
					"Lower shutdown.drain-timeout or raise " + name + ".");
		}
	}

	private void refuseConcurrency() {
		Integer concurrency = this.endpoint.getConcurrency();
		if (concurrency != null && (concurrency < 1 || concurrency > MAX_CONCURRENCY)) {
			throw new QueueConfigurationException(
					"'concurrency' of @QueueListener on " + method() + " is " + concurrency
							+ ", but must be between 1 and " + MAX_CONCURRENCY + ".",
					"It is the number of Kafka consumers, usually 1. To process more records in parallel, raise "
							+ "'maxInFlight'.");
		}
	}

	private String id() {
		return this.definition.id();
	}

	private String method() {
		return this.definition.methodName();
	}

}
