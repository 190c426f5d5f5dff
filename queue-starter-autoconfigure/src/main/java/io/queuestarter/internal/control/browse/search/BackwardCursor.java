package io.queuestarter.internal.control.browse.search;

import java.io.DataInputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;

import io.queuestarter.internal.base.names.Deflated;

/**
 * The paging cursor of a search that returns the newest dead letters first. For each
 * partition, it holds the offset below which the next page continues. The text is {@code
 * newest}, followed by these offsets, compressed and in URL-safe Base64.
 */
public final class BackwardCursor {

	private static final int MAX_PARTITIONS = 100_000;

	/** The cursor of the first page, and the prefix of all later cursors. */
	static final String NEWEST = "newest";

	private BackwardCursor() {
	}

	/**
	 * Whether a text is a backward cursor. A forward cursor starts with a topic name,
	 * which may also begin with {@code newest}, but it always contains a slash.
	 */
	public static boolean isBackward(@Nullable String text) {
		return text != null && text.startsWith(NEWEST) && !text.contains("/");
	}

	static String write(Map<TopicPartition, Long> ends) {
		Map<String, Integer> sizes = new TreeMap<>();
		ends.keySet().forEach((partition) -> sizes.merge(partition.topic(), partition.partition() + 1, Math::max));
		return NEWEST + Deflated.write((out) -> {
			out.writeInt(sizes.size());
			for (Map.Entry<String, Integer> topic : sizes.entrySet()) {
				out.writeUTF(topic.getKey());
				out.writeInt(topic.getValue());
				for (int partition = 0; partition < topic.getValue(); partition++) {
					out.writeLong(ends.getOrDefault(new TopicPartition(topic.getKey(), partition), 0L));
				}
			}
		});
	}

	/**
	 * Parses a cursor. The search has finished the partitions that the cursor does not
	 * list.
	 */
	static Map<TopicPartition, Long> read(String text, Set<String> topics) {
		Map<TopicPartition, Long> ends = new HashMap<>();
		try (DataInputStream in = Deflated.read(text.substring(NEWEST.length()))) {
			for (int left = Math.min(in.readInt(), topics.size()); left > 0; left--) {
				String topic = in.readUTF();
				int size = in.readInt();
				Assert.isTrue(topics.contains(topic) && size <= MAX_PARTITIONS - ends.size(), "Another topic");
				for (int partition = 0; partition < size; partition++) {
					ends.put(new TopicPartition(topic, partition), in.readLong());
				}
			}
			// Reading to the end also verifies the checksum.
			Assert.isTrue(in.read() < 0, "Too long");
			return ends;
		}
		catch (IOException | IllegalArgumentException ex) {
			throw new InvalidParameterException("cursor", text, NEWEST, "the 'nextCursor' of a previous response");
		}
	}

}
