package io.queuestarter.internal.base.cluster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/**
 * Derives the replicas and settings that a dead-letter or side topic needs, so that
 * copies are as safe there as the records in their source topics. They are used to create
 * such a topic, and to report an existing one that is weaker. With several source topics,
 * the safest value of each setting counts. <em>Immutable.</em>
 */
public final class TopicSafety {

	/** Extra size of a copy for its headers, in bytes. */
	private static final long HEADERS_BYTES = 64 * 1024;

	/**
	 * Minimum retention of a new topic. It gives people time to merge records, even if
	 * the source deletes records sooner.
	 */
	private static final long MIN_RETENTION_MS = TimeUnit.DAYS.toMillis(7);

	/**
	 * A shorter retention is reported even if somebody set it on the topic, because a
	 * scheduled record may wait there for half of this time.
	 */
	private static final long SHORT_RETENTION_MS = TimeUnit.DAYS.toMillis(1);

	private static final long UNLIMITED = Long.MAX_VALUE;

	private final List<TopicState> sources;

	/** The settings of those sources whose settings could be read. */
	private final List<Config> configs;

	/**
	 * Creates the requirements for copies from some topics.
	 * @param sources source topics that exist
	 * @param configs settings by topic, as far as they are known
	 */
	public TopicSafety(Collection<TopicState> sources, Map<String, Config> configs) {
		this.sources = List.copyOf(sources);
		this.configs = sources.stream().map((source) -> configs.get(source.name())).filter(Objects::nonNull).toList();
	}

	int replicas() {
		return this.sources.stream().mapToInt(TopicState::replicas).max().orElse(0);
	}

	/**
	 * Returns the settings of a new topic. If the settings of a source could not be read,
	 * safe values are assumed: unlimited retention, and from three replicas on a majority
	 * in sync.
	 */
	Map<String, String> settings() {
		boolean isKnown = this.configs.size() == this.sources.size();
		Map<String, String> settings = new TreeMap<>();
		settings.put(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_DELETE);
		settings.put(TopicConfig.RETENTION_MS_CONFIG,
				text(isKnown ? Math.max(MIN_RETENTION_MS, highest(TopicConfig.RETENTION_MS_CONFIG)) : UNLIMITED));
		// No size limit, because one partition may receive the records of all partitions
		// of the source.
		settings.put(TopicConfig.RETENTION_BYTES_CONFIG, text(UNLIMITED));
		long inSync = Math.max(minInSyncReplicas(), (!isKnown && replicas() > 2) ? replicas() / 2 + 1 : 0);
		// A single replica gets 1 explicitly, so that a higher default of the broker
		// does not apply.
		if (inSync > 0 || replicas() == 1) {
			settings.put(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, text(Math.max(inSync, 1)));
		}
		long size = highest(TopicConfig.MAX_MESSAGE_BYTES_CONFIG);
		if (size > 0) {
			settings.put(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, text(Math.min(size + HEADERS_BYTES, Integer.MAX_VALUE)));
		}
		valuesSetOnSources(TopicConfig.COMPRESSION_TYPE_CONFIG).filter((type) -> !type.equals("uncompressed"))
			.findFirst()
			.ifPresent((type) -> settings.put(TopicConfig.COMPRESSION_TYPE_CONFIG, type));
		if (valuesSetOnSources(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG).anyMatch("false"::equals)) {
			settings.put(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG, "false");
		}
		return settings;
	}

	/**
	 * Returns the settings with fallbacks for values that the cluster refuses, the most
	 * important setting first.
	 */
	TopicChoices choices() {
		String brokerDefault = TopicChoices.DEFAULT;
		Map<String, String> settings = settings();
		UnaryOperator<String> best = (name) -> settings.getOrDefault(name, brokerDefault);
		// Compaction would delete records. So the cleanup policy may be left to the
		// broker only if a source shows that its default does not compact.
		boolean deletesByDefault = entries(TopicConfig.CLEANUP_POLICY_CONFIG)
			.anyMatch((entry) -> !isSetOnTopic(entry) && !isWeak(entry));
		String delete = TopicConfig.CLEANUP_POLICY_DELETE;
		long retention = highest(TopicConfig.RETENTION_MS_CONFIG);
		long size = highest(TopicConfig.MAX_MESSAGE_BYTES_CONFIG);
		TopicChoices choices = TopicChoices.NONE
			.then(TopicChoices.REPLICAS, (replicas() > 0) ? text(replicas()) : brokerDefault, brokerDefault)
			.then(TopicConfig.CLEANUP_POLICY_CONFIG, delete, deletesByDefault ? brokerDefault : delete)
			.then(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, best.apply(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG),
					brokerDefault)
			.then(TopicConfig.RETENTION_MS_CONFIG, best.apply(TopicConfig.RETENTION_MS_CONFIG), text(MIN_RETENTION_MS),
					(retention >= SHORT_RETENTION_MS) ? text(retention) : brokerDefault, brokerDefault)
			.then(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, best.apply(TopicConfig.MAX_MESSAGE_BYTES_CONFIG),
					(size > 0) ? text(size) : brokerDefault, brokerDefault);
		for (String name : List.of(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG,
				TopicConfig.RETENTION_BYTES_CONFIG, TopicConfig.COMPRESSION_TYPE_CONFIG)) {
			choices = choices.then(name, best.apply(name), brokerDefault);
		}
		return choices;
	}

	/**
	 * Compares an existing topic with its sources.
	 * @param config its settings, or {@code null} if they are unknown
	 * @return how it is weaker and the commands that repair it, or {@code null} if it is
	 * not weaker
	 */
	public @Nullable String weakness(TopicState topic, @Nullable Config config, KafkaScripts scripts) {
		List<String> faults = new ArrayList<>();
		List<String> commands = new ArrayList<>();
		// The replicas are repaired first, because min.insync.replicas must not exceed
		// their number.
		if (topic.replicas() < replicas()) {
			faults.add("its replication factor is " + topic.replicas() + " instead of " + replicas());
			commands.add(scripts.addReplicas(topic,
					Collections.max(this.sources, Comparator.comparingInt(TopicState::replicas))));
		}
		if (config != null) {
			Map<String, String> repairs = settings();
			repairs.keySet().removeIf((name) -> !isWeak(config.get(name)));
			repairs.forEach(
					(name, value) -> faults.add(name + " is " + config.get(name).value() + " instead of " + value));
			if (!repairs.isEmpty()) {
				commands.add(scripts.configure(topic.name(), repairs));
			}
		}
		return faults.isEmpty() ? null : String.join(", ", faults) + ". Repair it:\n" + String.join("\n", commands);
	}

	/**
	 * Whether a setting of a topic puts copies at risk: it compacts them, allows unclean
	 * leader elections, or is lower than in a source. The retention must also be at least
	 * seven days, or one day if somebody has set it on the topic.
	 */
	private boolean isWeak(@Nullable ConfigEntry entry) {
		if (entry == null || entry.value() == null) {
			return false;
		}
		return switch (entry.name()) {
			case TopicConfig.CLEANUP_POLICY_CONFIG -> entry.value().contains(TopicConfig.CLEANUP_POLICY_COMPACT);
			case TopicConfig.RETENTION_MS_CONFIG -> number(entry) < Math.max(highest(entry.name()),
					isSetOnTopic(entry) ? SHORT_RETENTION_MS : MIN_RETENTION_MS);
			case TopicConfig.RETENTION_BYTES_CONFIG, TopicConfig.MAX_MESSAGE_BYTES_CONFIG ->
				number(entry) < highest(entry.name());
			case TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG -> number(entry) < minInSyncReplicas();
			case TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG -> Boolean.parseBoolean(entry.value());
			default -> false;
		};
	}

	private long minInSyncReplicas() {
		return Math.min(replicas(), highest(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG));
	}

	/**
	 * Returns the highest value of a setting among the sources, or 0 if it is unknown.
	 */
	private long highest(String name) {
		return entries(name).mapToLong(TopicSafety::number).max().orElse(0);
	}

	private Stream<String> valuesSetOnSources(String name) {
		return entries(name).filter(TopicSafety::isSetOnTopic).map(ConfigEntry::value);
	}

	private Stream<ConfigEntry> entries(String name) {
		return this.configs.stream()
			.map((config) -> config.get(name))
			.filter((entry) -> entry != null && entry.value() != null);
	}

	/** Whether a value is set on the topic itself, and not a default. */
	private static boolean isSetOnTopic(ConfigEntry entry) {
		return entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG;
	}

	private static long number(ConfigEntry entry) {
		long value = Long.parseLong(entry.value());
		return (value < 0) ? UNLIMITED : value;
	}

	private static String text(long value) {
		return Long.toString((value != UNLIMITED) ? value : -1);
	}

}
