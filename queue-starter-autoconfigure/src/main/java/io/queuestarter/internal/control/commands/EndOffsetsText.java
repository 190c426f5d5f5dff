package io.queuestarter.internal.control.commands;

import java.util.HashMap;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.apache.kafka.common.TopicPartition;

/**
 * Encodes end offsets as the value of a {@link RetryAll} command. The text is compact,
 * because it must fit into commit metadata.
 * <p>
 * Topics and their offsets alternate, separated by {@code *}. The offsets are in
 * partition order and base 36, and 0 is left out. So {@code trips-retry*1z..4} means that
 * partitions 0, 1 and 2 of {@code trips-retry} end at 71, 0 and 4. URL encoding changes
 * none of these characters.
 */
final class EndOffsetsText {

	private static final Pattern OFFSET = Pattern.compile("[0-9a-z]{1,12}");

	private EndOffsetsText() {
	}

	static String write(Map<TopicPartition, Long> ends) {
		Map<String, Integer> counts = new TreeMap<>();
		ends.keySet().forEach((partition) -> counts.merge(partition.topic(), partition.partition() + 1, Math::max));
		StringJoiner text = new StringJoiner("*");
		counts.forEach((topic, count) -> text.add(topic)
			.add(IntStream.range(0, count)
				.mapToLong((number) -> ends.getOrDefault(new TopicPartition(topic, number), 0L))
				.mapToObj((end) -> (end > 0) ? Long.toString(end, Character.MAX_RADIX) : "")
				.collect(Collectors.joining("."))));
		return text.toString();
	}

	/** Parses the text, and ignores empty or malformed offsets. */
	static Map<TopicPartition, Long> read(String text) {
		Map<TopicPartition, Long> ends = new HashMap<>();
		String[] parts = text.split("\\*", -1);
		for (int topic = 0; topic + 1 < parts.length; topic += 2) {
			String[] offsets = parts[topic + 1].split("\\.", -1);
			for (int number = 0; number < offsets.length; number++) {
				if (OFFSET.matcher(offsets[number]).matches()) {
					ends.put(new TopicPartition(parts[topic], number),
							Long.parseLong(offsets[number], Character.MAX_RADIX));
				}
			}
		}
		return ends;
	}

}
