package io.queuestarter.internal.base.cluster;

import java.util.HashMap;
import java.util.Map;

import org.apache.kafka.common.TopicPartition;

/**
 * A span of offsets in a partition, often from its start to its end.
 *
 * @param start lowest offset
 * @param end offset after the last record, so it is exclusive
 */
public record LogSpan(long start, long end) {

	/** Pairs each start with its end. A partition without an end gets an empty span. */
	public static Map<TopicPartition, LogSpan> between(Map<TopicPartition, Long> starts,
			Map<TopicPartition, Long> ends) {
		Map<TopicPartition, LogSpan> spans = new HashMap<>();
		starts.forEach(
				(partition, start) -> spans.put(partition, new LogSpan(start, ends.getOrDefault(partition, start))));
		return spans;
	}

	/** This span without the offsets below one. It may then start after its end. */
	public LogSpan from(long offset) {
		return new LogSpan(Math.max(this.start, offset), this.end);
	}

	public boolean contains(long offset) {
		return offset >= this.start && offset < this.end;
	}

	/** Number of offsets; never negative. */
	public long size() {
		return Math.max(0, this.end - this.start);
	}

}
