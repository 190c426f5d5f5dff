package io.queuestarter.internal.control.browse.search;

import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.cluster.TopicState;

/**
 * The paging cursor of a search for dead letters: the offset in each partition at which
 * the next page starts. Example: {@code trips-dlq/0:4711,1:20}.
 * <p>
 * A URL cannot hold the offsets of many partitions. So a search goes through the
 * partitions in order, and reads only as many at a time as a cursor can list: its
 * "window". If the full cursor is too long, it starts with {@code ~} and lists little
 * more than that window. Unlisted partitions before the last listed partition are
 * finished, and those after it are unread. So {@code ~trips-dlq/70:5,72:0} means that
 * partitions 0 to 69 and 71 are finished.
 */
public final class LetterCursor {

	private static final Pattern PART = Pattern.compile("(?:([a-zA-Z0-9._-]{1,249})/)?([0-9]{1,9}):([0-9]{1,18})");

	private static final String WINDOW_PREFIX = "~";

	/**
	 * Maximum length of a cursor. The rest of a request's size limit is needed for URL
	 * encoding, filters and cookies.
	 */
	private static final int MAX_LENGTH = 2_000;

	/** Characters that are reserved for one partition and its offset. */
	private static final int MAX_POSITION_LENGTH = 30;

	private LetterCursor() {
	}

	/**
	 * Positions of the partitions to read next; empty at the end of the search.
	 */
	public static Map<TopicPartition, Long> window(ScanPlan plan) {
		Map<TopicPartition, Long> window = new HashMap<>();
		Set<String> topics = new HashSet<>();
		int length = 0;
		for (Map.Entry<TopicPartition, Long> open : sorted(plan.open()).entrySet()) {
			length += MAX_POSITION_LENGTH + (topics.add(open.getKey().topic()) ? open.getKey().topic().length() : 0);
			if (length > MAX_LENGTH) {
				break;
			}
			window.put(open.getKey(), open.getValue());
		}
		return window;
	}

	/**
	 * The cursor of a search that is not at its end.
	 */
	public static String of(ScanPlan plan) {
		String all = write(plan.positions());
		Map<TopicPartition, Long> listed = window(plan);
		// The next unfinished partition after the window is listed too, so that the
		// finished partitions before it are not read again.
		Set<TopicPartition> later = plan.open().keySet();
		later.removeAll(listed.keySet());
		TopicPartition last = later.isEmpty() ? Collections.max(plan.positions().keySet(), TopicState.PARTITION_ORDER)
				: Collections.min(later, TopicState.PARTITION_ORDER);
		listed.put(last, plan.positions().getOrDefault(last, 0L));
		return (all.length() <= MAX_LENGTH) ? all : WINDOW_PREFIX + write(listed);
	}

	/**
	 * The lowest offset that a cursor allows in each partition.
	 */
	public static ToLongFunction<TopicPartition> starts(String text, Set<String> topics) {
		boolean isWindow = text.startsWith(WINDOW_PREFIX);
		Map<TopicPartition, Long> listed = read(text.substring(isWindow ? 1 : 0), topics);
		TopicPartition last = Collections.max(listed.keySet(), TopicState.PARTITION_ORDER);
		return (partition) -> listed.getOrDefault(partition,
				(isWindow && TopicState.PARTITION_ORDER.compare(partition, last) < 0) ? Long.MAX_VALUE : 0);
	}

	static String write(Map<TopicPartition, Long> positions) {
		StringJoiner text = new StringJoiner(",");
		Set<String> topics = new HashSet<>();
		sorted(positions)
			.forEach((partition, position) -> text.add((topics.add(partition.topic()) ? partition.topic() + "/" : "")
					+ partition.partition() + ":" + position));
		return text.toString();
	}

	private static Map<TopicPartition, Long> sorted(Map<TopicPartition, Long> positions) {
		Map<TopicPartition, Long> sorted = new TreeMap<>(TopicState.PARTITION_ORDER);
		sorted.putAll(positions);
		return sorted;
	}

	/**
	 * Parses a cursor.
	 * @throws InvalidParameterException if the text is malformed or names other topics
	 */
	static Map<TopicPartition, Long> read(String text, Set<String> topics) {
		Map<TopicPartition, Long> positions = new HashMap<>();
		String topic = null;
		for (String part : text.trim().split(",", -1)) {
			Matcher matcher = PART.matcher(part);
			if (!matcher.matches()) {
				throw refusal(text, topics);
			}
			topic = (matcher.group(1) != null) ? matcher.group(1) : topic;
			if (topic == null || !topics.contains(topic)) {
				throw refusal(text, topics);
			}
			positions.put(new TopicPartition(topic, Integer.parseInt(matcher.group(2))),
					Long.parseLong(matcher.group(3)));
		}
		return positions;
	}

	private static InvalidParameterException refusal(String text, Set<String> topics) {
		return new InvalidParameterException("cursor", text,
				"the 'nextCursor' of a previous response for " + String.join(" and ", new TreeSet<>(topics)));
	}

}
