package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.util.Map;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/**
 * When the records of a topic are deleted, according to its settings.
 * <p>
 * A dead-letter topic that a queue has created has no limit, and carries a "mark". The
 * mark distinguishes it from an operator's archive, and says after which time queues
 * delete their resolved letters.
 *
 * @param isCompacted whether the broker keeps only the last record of each key
 * @param time the age at which the broker deletes records, or {@code null} if it does not
 * @param bytes the size of a partition from which the broker deletes records, or
 * {@code null} if it does not
 * @param ofResolved the time in the mark, or {@code null} if the topic has no mark or has
 * a time limit
 * @param ofTombstones the time for which a compacted topic keeps a tombstone, or
 * {@code null} if it keeps them as long as other records
 * @param isTiered whether old segments move to remote storage
 */
/*
 * The mark is a topic setting, because that lasts exactly as long as the topic, and is
 * stored in the request that creates it. Kafka has no settings for applications, so the
 * mark is in delete.retention.ms, which affects only compacted topics. Its value is the
 * time, with the last five digits replaced by 00451: 604800451 is seven days.
 *
 * Some managed clusters allow few settings. There, the same value is added to a
 * retention.bytes of an exabyte, which no partition reaches.
 */
public record TopicRetention(boolean isCompacted, @Nullable Duration time, @Nullable Long bytes,
		@Nullable Duration ofResolved, @Nullable Duration ofTombstones, boolean isTiered) {

	/** The settings that let a topic keep its records for ever. */
	public static final Map<String, String> UNLIMITED = Map.of(TopicConfig.RETENTION_MS_CONFIG, "-1",
			TopicConfig.RETENTION_BYTES_CONFIG, "-1");

	/** As a time or a size, this and any higher value is no limit. */
	static final long NO_LIMIT = 1_000_000_000_000_000_000L;

	private static final long MARK = 451;

	private static final long MARK_UNIT = 100_000;

	public static TopicRetention of(Config config) {
		String policy = value(config, TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_DELETE);
		boolean deletes = policy.contains(TopicConfig.CLEANUP_POLICY_DELETE);
		long millis = number(config, TopicConfig.RETENTION_MS_CONFIG);
		long bytes = number(config, TopicConfig.RETENTION_BYTES_CONFIG);
		boolean isCompacted = policy.contains(TopicConfig.CLEANUP_POLICY_COMPACT);
		long tombstoneMillis = number(config, TopicConfig.DELETE_RETENTION_MS_CONFIG);
		long mark = isMark(bytes - NO_LIMIT) ? bytes - NO_LIMIT : tombstoneMillis;
		return new TopicRetention(isCompacted, (deletes && isLimit(millis)) ? Duration.ofMillis(millis) : null,
				(deletes && isLimit(bytes)) ? Long.valueOf(bytes) : null,
				(deletes && !isLimit(millis) && isMark(mark)) ? Duration.ofMillis(mark - MARK) : null,
				(isCompacted && isLimit(tombstoneMillis)) ? Duration.ofMillis(tombstoneMillis) : null,
				Boolean.parseBoolean(value(config, TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG, "false")));
	}

	/** The setting that lets queues delete their resolved letters after a time. */
	public static Map<String, String> mark(long millis) {
		return Map.of(TopicConfig.DELETE_RETENTION_MS_CONFIG, Long.toString(marked(millis)));
	}

	/** The mark in retention.bytes, for a cluster that refuses delete.retention.ms. */
	static Map<String, String> markInSize(long millis) {
		return Map.of(TopicConfig.RETENTION_BYTES_CONFIG, Long.toString(NO_LIMIT + marked(millis)));
	}

	/** Rounds up, so that no letter is deleted early. */
	private static long marked(long millis) {
		return millis + Math.floorMod(-millis, MARK_UNIT) + MARK;
	}

	private static boolean isMark(long value) {
		return value % MARK_UNIT == MARK;
	}

	static boolean isLimit(long value) {
		return value >= 0 && value < NO_LIMIT;
	}

	/**
	 * The number in a setting, or -1 if it is negative or the cluster does not show it.
	 */
	public static long number(Config config, String name) {
		return Math.max(-1, Long.parseLong(value(config, name, "-1")));
	}

	/** The value of a setting, or {@code otherwise} if the cluster does not show it. */
	public static String value(Config config, String name, String otherwise) {
		ConfigEntry entry = config.get(name);
		return (entry != null && entry.value() != null) ? entry.value() : otherwise;
	}

}
