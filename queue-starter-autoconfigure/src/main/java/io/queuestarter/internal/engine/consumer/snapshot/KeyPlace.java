package io.queuestarter.internal.engine.consumer.snapshot;

import java.util.Comparator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Where the unfinished records of a key begin: in its source partition, or in a side
 * partition if it has only copies. No two keys have the same place, so it orders them.
 */
public record KeyPlace(String topic, int partition, long offset) implements Comparable<KeyPlace> {

	/** Comes before all keys. */
	public static final KeyPlace START = new KeyPlace("", 0, 0);

	private static final String START_TEXT = "start";

	private static final Pattern TEXT = Pattern.compile("([\\w.-]{1,249})-(\\d{1,9})@(\\d{1,18})");

	private static final Comparator<KeyPlace> ORDER = Comparator.comparing(KeyPlace::topic)
		.thenComparingInt(KeyPlace::partition)
		.thenComparingLong(KeyPlace::offset);

	public KeyPlace(TopicPartition partition, long offset) {
		this(partition.topic(), partition.partition(), offset);
	}

	/** Returns null unless the text is the result of {@link #text()}. */
	public static @Nullable KeyPlace parse(String text) {
		Matcher parts = TEXT.matcher(text);
		if (!parts.matches()) {
			return text.equals(START_TEXT) ? START : null;
		}
		return new KeyPlace(parts.group(1), Integer.parseInt(parts.group(2)), Long.parseLong(parts.group(3)));
	}

	/** Such as {@code entries-1@15}, or {@code start}. */
	public String text() {
		return equals(START) ? START_TEXT : this.topic + "-" + this.partition + "@" + this.offset;
	}

	@Override
	public int compareTo(KeyPlace other) {
		return ORDER.compare(this, other);
	}

}
