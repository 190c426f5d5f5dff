package io.queuestarter.internal.spring.inbox;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicRetention;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Finds out how long the queues with an inbox need their ids, which is as long as their
 * records can come again. <em>Thread-safe.</em>
 */
/*
 * A record stays in its source topic for the retention, plus the time for which its
 * segment is written. A copy, such as a dead letter, can be made at any time until then,
 * so the age of the oldest copy is added. The retention of its topic would say little,
 * because that is often unlimited.
 *
 * Kafka may keep records for longer than its settings say. While it does, the age of the
 * oldest one counts, too.
 *
 * The dead letters of other groups count too, because a merge to the source delivers them
 * to this queue.
 */
public final class IdLifetimes implements Supplier<List<IdLifetime>> {

	private final Supplier<? extends Collection<Queue>> queues;

	private final @Nullable Duration configured;

	private final OldestRecords oldestRecords = new OldestRecords();

	/**
	 * Creates the lifetimes.
	 * @param queues returns all queues of the application
	 * @param configured the retention that the application has set, or {@code null}
	 */
	public IdLifetimes(Supplier<? extends Collection<Queue>> queues, @Nullable Duration configured) {
		this.queues = queues;
		this.configured = configured;
	}

	/**
	 * Returns what each queue needs, or nothing while that is unknown. Waits for the
	 * brokers, and throws if they do not answer.
	 */
	@Override
	public List<IdLifetime> get() {
		Collection<Queue> all = this.queues.get();
		// Until then, the application may still be registering its queues.
		if (all.stream().noneMatch((queue) -> queue.isStarted() && !queue.consumers().awaitsApplication())) {
			return List.of();
		}
		List<IdLifetime> lifetimes = new ArrayList<>();
		Map<KafkaCluster, List<Queue>> byCluster = new LinkedHashMap<>();
		for (Queue queue : all.stream().filter((each) -> each.settings().inbox() != null).toList()) {
			if (this.configured != null) {
				lifetimes.add(new IdLifetime(ownerOf(queue), limited(this.configured), true,
						"kafka-queue.inbox.retention says so"));
				lifetimes.add(IdLifetime.ofOldestRecord(ownerOf(queue), Duration.ZERO, ""));
			}
			else {
				byCluster.computeIfAbsent(queue.cluster(), (first) -> new ArrayList<>()).add(queue);
			}
		}
		byCluster.forEach((cluster, own) -> lifetimes.addAll(ask(cluster, own)));
		return lifetimes;
	}

	private List<IdLifetime> ask(KafkaCluster cluster, List<Queue> queues) {
		TopicAdmin admin = cluster.topics().withDenialBackoff();
		// A queue that has not started does not know which topics its pattern matches.
		Set<String> names = queues.stream().anyMatch((queue) -> queue.topics().hasPattern()) ? admin.names() : Set.of();
		List<Topics> topics = queues.stream().map((queue) -> Topics.of(queue, names)).toList();
		Map<String, TopicState> sources = admin.states(topics.stream().flatMap((own) -> own.sources.stream()).toList());
		Map<String, TopicState> copies = admin.states(topics.stream().flatMap((own) -> own.copies.stream()).toList());
		Map<String, Config> configs = admin.configs(sources.values());
		Map<String, Instant> oldest = new HashMap<>();
		admin.firstTimestamps(TopicState.visiblePartitionsOf(copies.values()))
			.forEach((partition, time) -> oldest.merge(partition.topic(), time,
					(one, other) -> one.isBefore(other) ? one : other));
		Map<String, Instant> oldestInSources = this.oldestRecords.of(cluster,
				sources.values()
					.stream()
					.filter((topic) -> topic.allows(AclOperation.READ) && configs.containsKey(topic.name())
							&& lifetimeIn(configs.get(topic.name())) != null)
					.toList());
		return topics.stream().flatMap((own) -> {
			IdLifetime bySettings = own.withCopies(own.inSources(sources, configs), copies, oldest);
			return Stream.of(bySettings, own.beyond(bySettings, oldestInSources));
		}).toList();
	}

	/** How long a topic can have a record, or null if it has no known limit. */
	private static @Nullable Duration lifetimeIn(Config config) {
		ConfigEntry policy = config.get(TopicConfig.CLEANUP_POLICY_CONFIG);
		long retention = TopicRetention.number(config, TopicConfig.RETENTION_MS_CONFIG);
		if (retention < 0
				|| (policy != null && !String.valueOf(policy.value()).contains(TopicConfig.CLEANUP_POLICY_DELETE))) {
			return null;
		}
		return Duration.ofMillis(retention)
			.plusMillis(Math.max(0, TopicRetention.number(config, TopicConfig.SEGMENT_MS_CONFIG)));
	}

	private static IdLifetime lifetime(Queue queue, Duration age, String reason) {
		return new IdLifetime(ownerOf(queue), limited(age), false, reason);
	}

	/** It is stored, and leaves out the queue's id, which may be renamed. */
	private static String ownerOf(Queue queue) {
		return queue.group() + "\n" + String.join(",", new TreeSet<>(queue.topics().subscription()));
	}

	private static Duration limited(Duration age) {
		return (age.compareTo(IdLifetime.UNLIMITED) < 0) ? age : IdLifetime.UNLIMITED;
	}

	/**
	 * The topics from which a queue can get a record.
	 *
	 * @param copies its dead-letter, side and schedule topics
	 */
	private record Topics(Queue queue, Set<String> sources, Set<String> copies) {

		static Topics of(Queue queue, Set<String> existing) {
			Set<String> sources = new TreeSet<>(queue.topics().sources());
			existing.stream().filter(queue.topics()::consumes).forEach(sources::add);
			if (queue.settings().readsLetters()) {
				return new Topics(queue, Set.of(), sources);
			}
			Set<String> copies = new TreeSet<>(queue.topics().sideAndScheduleTopics());
			sources.stream()
				.flatMap((source) -> Stream.concat(queue.topics().deadLettersOf(source).stream(),
						queue.topics().sideTopics().allFor(source)))
				.forEach(copies::add);
			return new Topics(queue, sources, copies);
		}

		IdLifetime inSources(Map<String, TopicState> states, Map<String, Config> configs) {
			IdLifetime longest = lifetime(this.queue, IdLifetime.USUAL, "that is the default");
			for (String topic : this.sources) {
				TopicState state = Objects.requireNonNull(states.get(topic));
				if (state.isAbsent()) {
					continue;
				}
				Config config = configs.get(topic);
				if (config == null) {
					return lifetime(this.queue, IdLifetime.UNLIMITED,
							"the retention of topic '" + topic + "' is unknown without DESCRIBE_CONFIGS on it");
				}
				Duration age = Objects.requireNonNullElse(lifetimeIn(config), IdLifetime.UNLIMITED);
				if (age.compareTo(longest.age()) > 0) {
					longest = lifetime(this.queue, age, "topic '" + topic + "' can keep records that long");
				}
			}
			return longest;
		}

		/**
		 * The age of the oldest record in the sources, if the settings allow for less.
		 */
		IdLifetime beyond(IdLifetime bySettings, Map<String, Instant> oldest) {
			String topic = this.sources.stream()
				.filter(oldest::containsKey)
				.min(Comparator.comparing(oldest::get))
				.orElse(null);
			Instant first = (topic != null) ? oldest.get(topic) : null;
			Duration age = (first != null) ? Duration.between(first, this.queue.time().brokerNow()) : Duration.ZERO;
			return IdLifetime.ofOldestRecord(bySettings.owner(),
					(age.compareTo(bySettings.age()) > 0) ? Duration.ofDays(age.toDays() + 2) : Duration.ZERO,
					"Kafka has not deleted the oldest records of topic '" + topic
							+ "', perhaps for a timestamp in the future");
		}

		IdLifetime withCopies(IdLifetime inSources, Map<String, TopicState> states, Map<String, Instant> oldest) {
			IdLifetime longest = inSources;
			Instant now = this.queue.time().brokerNow();
			for (String topic : this.copies) {
				if (Objects.requireNonNull(states.get(topic)).isDenied()) {
					return lifetime(this.queue, IdLifetime.UNLIMITED,
							"the oldest record of topic '" + topic + "' is unknown without READ on it");
				}
				Instant first = oldest.getOrDefault(topic, now);
				IdLifetime next = lifetime(this.queue, inSources.age().plusDays(Duration.between(first, now).toDays()),
						"topic '" + topic + "' has a record from " + first);
				if (next.age().compareTo(longest.age()) > 0) {
					longest = next;
				}
			}
			return longest;
		}

	}

}
