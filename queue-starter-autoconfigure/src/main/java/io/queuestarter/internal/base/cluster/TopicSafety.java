package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueSchedule;

/**
 * Derives the replicas and settings that a topic for copies needs, so that they are as
 * safe there as the records in their source topics. They are used to create such a topic,
 * and to report an existing one that is weaker. With several source topics, the safest
 * value of each setting counts. <em>Immutable.</em>
 */
public final class TopicSafety {

	/** Extra size of a copy for its headers, in bytes. */
	private static final long HEADERS_BYTES = 64 * 1024;

	/**
	 * Minimum retention of a new topic. It gives people time to react, even if the source
	 * deletes records sooner.
	 */
	public static final long MIN_RETENTION_MS = TimeUnit.DAYS.toMillis(7);

	/**
	 * A shorter retention is reported even if somebody set it on the topic. It is also
	 * the longest retry delay.
	 */
	private static final long SHORT_RETENTION_MS = TimeUnit.DAYS.toMillis(1);

	private static final long UNLIMITED = Long.MAX_VALUE;

	/** The value of a local retention that stands for the topic's whole retention. */
	private static final String WHOLE_RETENTION = "-2";

	private final Content content;

	private final List<TopicState> sources;

	/** The settings of those sources whose settings could be read. */
	private final List<Config> configs;

	/**
	 * Creates the requirements for copies from some topics.
	 * @param sources source topics that exist
	 * @param configs settings by topic, as far as they are known
	 */
	public TopicSafety(Content content, Collection<TopicState> sources, Map<String, Config> configs) {
		this.content = content;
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
		boolean isKnown = isKnown();
		Map<String, String> settings = new TreeMap<>();
		settings.put(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_DELETE);
		settings.put(TopicConfig.RETENTION_MS_CONFIG, text(switch (this.content) {
			case LETTERS -> UNLIMITED;
			case SCHEDULED -> afterLongestSchedule(usualRetention());
			case RETRIES, FORWARDED -> usualRetention();
		}));
		settings.putAll(mark());
		settings.putAll(tiering());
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

	private boolean isKnown() {
		return this.configs.size() == this.sources.size();
	}

	/** How long a copy is kept from the time at which it can run. */
	private long usualRetention() {
		return isKnown() ? Math.max(MIN_RETENTION_MS, sourceRetention()) : UNLIMITED;
	}

	/**
	 * The longest retention of a source, or 0 if it is unknown. If a source is a
	 * dead-letter topic, the time in its mark counts.
	 */
	private long sourceRetention() {
		return this.configs.stream().mapToLong((config) -> {
			Duration marked = TopicRetention.of(config).ofResolved();
			return (marked != null) ? marked.toMillis()
					: entry(config, TopicConfig.RETENTION_MS_CONFIG).map(TopicSafety::number).orElse(0L);
		}).max().orElse(0);
	}

	/** While no instance runs, nobody renews the copy of a scheduled record. */
	private static long afterLongestSchedule(long retention) {
		return (retention != UNLIMITED) ? QueueSchedule.MAX_DELAY.toMillis() + retention : UNLIMITED;
	}

	/** The setting that has resolved letters deleted, unless they stay for ever. */
	private Map<String, String> mark() {
		return (this.content == Content.LETTERS && usualRetention() != UNLIMITED)
				? TopicRetention.mark(usualRetention()) : Map.of();
	}

	/**
	 * The settings for remote storage, if a source uses it. The copies then take no more
	 * of the brokers' disks than their originals.
	 */
	private Map<String, String> tiering() {
		List<Config> tiered = this.configs.stream().filter((config) -> TopicRetention.of(config).isTiered()).toList();
		Map<String, String> settings = new TreeMap<>();
		if (!tiered.isEmpty()) {
			settings.put(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG, "true");
			lowestLocal(tiered, TopicConfig.LOCAL_LOG_RETENTION_MS_CONFIG, TopicConfig.RETENTION_MS_CONFIG)
				.ifPresent((millis) -> settings.put(TopicConfig.LOCAL_LOG_RETENTION_MS_CONFIG, text(millis)));
			lowestLocal(tiered, TopicConfig.LOCAL_LOG_RETENTION_BYTES_CONFIG, TopicConfig.RETENTION_BYTES_CONFIG)
				.ifPresent((bytes) -> settings.put(TopicConfig.LOCAL_LOG_RETENTION_BYTES_CONFIG, text(bytes)));
		}
		return settings;
	}

	/**
	 * The lowest local limit of some sources. Where it is the source's whole retention,
	 * that number counts, because the new topic may have no limit.
	 */
	private static OptionalLong lowestLocal(List<Config> tiered, String local, String whole) {
		return tiered.stream()
			.flatMap((config) -> entry(config, local).filter((entry) -> !entry.value().equals(WHOLE_RETENTION))
				.or(() -> entry(config, whole))
				.stream())
			.mapToLong(TopicSafety::number)
			.filter(TopicRetention::isLimit)
			.min();
	}

	/**
	 * Returns the settings with fallbacks for values that the cluster refuses, the most
	 * important setting first.
	 */
	public TopicChoices choices() {
		String brokerDefault = TopicChoices.DEFAULT;
		Map<String, String> settings = settings();
		UnaryOperator<String> best = (name) -> settings.getOrDefault(name, brokerDefault);
		// Compaction would delete records. So the cleanup policy may be left to the
		// broker only if a source shows that its default does not compact.
		boolean deletesByDefault = entries(TopicConfig.CLEANUP_POLICY_CONFIG)
			.anyMatch((entry) -> !isSetOnTopic(entry) && !entry.value().contains(TopicConfig.CLEANUP_POLICY_COMPACT));
		String delete = TopicConfig.CLEANUP_POLICY_DELETE;
		long retention = sourceRetention();
		long size = highest(TopicConfig.MAX_MESSAGE_BYTES_CONFIG);
		Map<String, String> tiering = tiering();
		return TopicChoices.NONE
			.then(TopicChoices.REPLICAS, (replicas() > 0) ? text(replicas()) : brokerDefault, brokerDefault)
			.then(TopicConfig.CLEANUP_POLICY_CONFIG, delete, deletesByDefault ? brokerDefault : delete)
			.then(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, best.apply(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG),
					brokerDefault)
			.then(TopicConfig.RETENTION_MS_CONFIG, best.apply(TopicConfig.RETENTION_MS_CONFIG), text(usualRetention()),
					text(MIN_RETENTION_MS), (retention >= SHORT_RETENTION_MS) ? text(retention) : brokerDefault,
					brokerDefault)
			.then(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, best.apply(TopicConfig.MAX_MESSAGE_BYTES_CONFIG),
					(size > 0) ? text(size) : brokerDefault, brokerDefault)
			.then(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG,
					best.apply(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG), brokerDefault)
			.thenOneOf(sizesAndMarks())
			.thenOneOf(tiering.isEmpty() ? List.of(tiering)
					: List.of(tiering, Map.of(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG, "true"), Map.of()))
			.then(TopicConfig.COMPRESSION_TYPE_CONFIG, best.apply(TopicConfig.COMPRESSION_TYPE_CONFIG), brokerDefault);
	}

	/** The ways to have no size limit and the mark, or at least one of them. */
	private List<Map<String, String>> sizesAndMarks() {
		Map<String, String> anySize = Map.of(TopicConfig.RETENTION_BYTES_CONFIG, text(UNLIMITED));
		Map<String, String> mark = mark();
		return List.of(TopicChoices.union(anySize, mark),
				mark.isEmpty() ? anySize : TopicRetention.markInSize(usualRetention()), anySize, mark, Map.of());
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
			if (repairs.containsKey(TopicConfig.RETENTION_MS_CONFIG)) {
				// Without these, the longer retention could fill the disks.
				repairs.putAll(mark());
				repairs.putAll(tiering());
			}
			if (!repairs.isEmpty()) {
				commands.add(scripts.configure(topic.name(), repairs));
			}
		}
		return faults.isEmpty() ? null : String.join(", ", faults) + ". Repair it:\n" + String.join("\n", commands);
	}

	/**
	 * Whether a setting of a topic puts copies at risk: it allows unclean leader
	 * elections, deletes copies early, or is lower than in a source.
	 */
	private boolean isWeak(@Nullable ConfigEntry entry) {
		if (entry == null || entry.value() == null) {
			return false;
		}
		return switch (entry.name()) {
			case TopicConfig.RETENTION_MS_CONFIG -> number(entry) < shortestRetention(isSetOnTopic(entry));
			// One schedule partition gets the records of all partitions, again and again.
			case TopicConfig.RETENTION_BYTES_CONFIG ->
				number(entry) < ((this.content == Content.SCHEDULED) ? UNLIMITED : highest(entry.name()));
			case TopicConfig.MAX_MESSAGE_BYTES_CONFIG -> number(entry) < highest(entry.name());
			case TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG -> number(entry) < minInSyncReplicas();
			case TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG -> Boolean.parseBoolean(entry.value());
			default -> false;
		};
	}

	/**
	 * The shortest retention that is not reported: that of the sources, and seven days,
	 * or one day if somebody has chosen it. The time for which a copy may wait comes on
	 * top.
	 */
	private long shortestRetention(boolean isChosen) {
		long shortest = Math.max(sourceRetention(), isChosen ? SHORT_RETENTION_MS : MIN_RETENTION_MS);
		return switch (this.content) {
			case SCHEDULED -> afterLongestSchedule(shortest);
			case RETRIES -> Math.max(shortest, 2 * SHORT_RETENTION_MS);
			case LETTERS, FORWARDED -> shortest;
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
		return this.configs.stream().flatMap((config) -> entry(config, name).stream());
	}

	private static Optional<ConfigEntry> entry(Config config, String name) {
		return Optional.ofNullable(config.get(name)).filter((entry) -> entry.value() != null);
	}

	/** Whether a value is set on the topic itself, and not a default. */
	private static boolean isSetOnTopic(ConfigEntry entry) {
		return entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG;
	}

	private static long number(ConfigEntry entry) {
		long value = Long.parseLong(entry.value());
		return TopicRetention.isLimit(value) ? value : UNLIMITED;
	}

	private static String text(long value) {
		return Long.toString((value != UNLIMITED) ? value : -1);
	}

	/**
	 * What a topic holds, which decides how long it must keep that.
	 */
	public enum Content {

		/** Dead letters, which stay until they are resolved. */
		LETTERS,

		/** Records that are due within a day. */
		RETRIES,

		/** Records that are due within {@link QueueSchedule#MAX_DELAY}. */
		SCHEDULED,

		/** Records of another lane. */
		FORWARDED

	}

}
