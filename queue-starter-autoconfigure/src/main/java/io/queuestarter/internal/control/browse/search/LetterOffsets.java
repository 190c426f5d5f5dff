package io.queuestarter.internal.control.browse.search;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.LogSpan;

/**
 * Offsets and offset ranges from a request, such as {@code 0@88,0@90-120}. The topic is
 * optional: {@code trips-dlq-0@88}. Immutable.
 */
record LetterOffsets(List<Span> spans) {

	private static final Pattern PART = Pattern
		.compile("(?:([a-zA-Z0-9._-]{1,249})-)?([0-9]{1,9})@([0-9]{1,18})(?:-([0-9]{1,18}))?");

	/** Returns null if the text is malformed. */
	static @Nullable LetterOffsets parse(String text) {
		List<Span> spans = new ArrayList<>();
		for (String part : text.split(",", -1)) {
			Matcher matcher = PART.matcher(part.trim());
			if (!matcher.matches()) {
				return null;
			}
			long first = Long.parseLong(matcher.group(3));
			long last = (matcher.group(4) != null) ? Long.parseLong(matcher.group(4)) : first;
			if (last < first) {
				return null;
			}
			spans.add(new Span(matcher.group(1), Integer.parseInt(matcher.group(2)), first, last));
		}
		return new LetterOffsets(List.copyOf(spans));
	}

	boolean contains(TopicPartition partition, long offset) {
		for (Span span : this.spans) {
			if (offset >= span.first && offset <= span.last && span.isOf(partition)) {
				return true;
			}
		}
		return false;
	}

	/** Whether an offset stands alone, and not just within a range. */
	boolean names(TopicPartition partition, long offset) {
		return this.spans.stream()
			.anyMatch((span) -> span.first == offset && span.last == offset && span.isOf(partition));
	}

	/** From the lowest to the highest requested offset of a partition, if it has any. */
	Optional<LogSpan> spanOf(TopicPartition partition) {
		return this.spans.stream()
			.filter((span) -> span.isOf(partition))
			.map((span) -> new LogSpan(span.first, span.last + 1))
			.reduce((one, other) -> new LogSpan(Math.min(one.start(), other.start()),
					Math.max(one.end(), other.end())));
	}

	/** Offset range of a partition. Without a topic it applies to every topic. */
	record Span(@Nullable String topic, int partition, long first, long last) {

		boolean isOf(TopicPartition other) {
			return this.partition == other.partition() && (this.topic == null || this.topic.equals(other.topic()));
		}

	}

}
