package io.queuestarter.internal.view.search;

import java.io.DataInputStream;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

import org.apache.kafka.common.TopicPartition;
import org.springframework.util.Assert;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.names.Deflated;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;

/**
 * The progress of a search for records, which takes several requests. The client sends it
 * back as compressed Base64 text, so that any instance can continue. A search reads the
 * side, schedule and dead-letter topics forwards, and then the source topics backwards.
 * <em>Not thread-safe.</em>
 */
final class SearchCursor {

	/** Keeps the text short enough for a URL. */
	static final int MAX_COPIES = 200;

	private static final int MAX_DANGEROUS = 200;

	private static final int MAX_PARTITIONS = 10_000;

	/**
	 * For a source partition, the lowest offset searched so far; for other partitions,
	 * the next offset to search.
	 */
	final Map<TopicPartition, Long> positions = new TreeMap<>(Comparator.comparing(TopicPartition::toString));

	/**
	 * Hash codes of the source positions of records that were found as copies, so that
	 * their originals are not shown as processed. {@code ~hash} marks a record whose copy
	 * the search could not match, such as a dead letter without its payload. That record
	 * is shown as settled instead of processed.
	 */
	final Set<Integer> copies = new HashSet<>();

	/**
	 * Hash codes of the positions of records that must not be decoded, because they may
	 * have caused a crash or a timeout.
	 */
	final Set<Integer> dangerous = new HashSet<>();

	/**
	 * Number of copies that were counted as matches, but had no room in {@link #copies}.
	 * So many originals are not counted again.
	 */
	long forgottenCopies;

	/** For each source partition, the offsets that include the originals of those. */
	final Map<TopicPartition, LogSpan> forgotten = new TreeMap<>(Comparator.comparing(TopicPartition::toString));

	/** Number of offsets searched so far. */
	long scanned;

	/** Number of source records to read in the next step. */
	int window;

	private final int query;

	SearchCursor(Query query, int window) {
		this.query = query.fingerprint();
		this.window = window;
	}

	/**
	 * Parses the text of a cursor. The sizes in it are capped, because it comes from the
	 * client.
	 * @throws InvalidParameterException if the text is damaged, or belongs to another
	 * query
	 */
	static SearchCursor of(String text, Query query) {
		try (DataInputStream in = Deflated.read(text)) {
			SearchCursor cursor = new SearchCursor(query, in.readInt());
			Assert.isTrue(in.readInt() == cursor.query && cursor.window > 0, "Another query");
			cursor.scanned = in.readLong();
			for (int left = Math.min(in.readInt(), MAX_COPIES); left > 0; left--) {
				cursor.copies.add(in.readInt());
			}
			for (int left = Math.min(in.readInt(), MAX_PARTITIONS); left > 0; left--) {
				cursor.positions.put(readPartition(in), in.readLong());
			}
			for (int left = Math.min(in.readUnsignedByte(), MAX_DANGEROUS); left > 0; left--) {
				cursor.dangerous.add(in.readInt());
			}
			// Release 8 may leave this part out.
			if (in.read() >= 0) {
				cursor.forgottenCopies = Math.max(0, in.readLong());
				for (int left = Math.min(in.readInt(), MAX_PARTITIONS); left > 0; left--) {
					cursor.forgotten.put(readPartition(in), new LogSpan(in.readLong(), in.readLong()));
				}
				// Reading to the end also makes the stream verify its checksum.
				Assert.isTrue(in.read() < 0, "Too long");
			}
			return cursor;
		}
		catch (IOException | IllegalArgumentException ex) {
			throw new InvalidParameterException("cursor", text,
					List.of("the nextCursor of an answer to the same query"));
		}
	}

	private static TopicPartition readPartition(DataInputStream in) throws IOException {
		String topic = in.readUTF();
		Assert.isTrue(topic.length() <= TopicState.MAX_NAME_LENGTH, "No topic");
		return new TopicPartition(topic, in.readInt());
	}

	/** Notes the original of a copy that has no room in {@link #copies}. */
	void forget(TopicPartition partition, long offset) {
		this.forgottenCopies++;
		this.forgotten.merge(partition, new LogSpan(offset, offset + 1),
				(span, added) -> new LogSpan(Math.min(span.start(), offset), Math.max(span.end(), added.end())));
	}

	/**
	 * Notes a record that must not be decoded. Half of the entries are reserved for
	 * crashes, because one outage can cause thousands of timeouts.
	 */
	void addDangerous(String position, boolean hasCrashed) {
		if (this.dangerous.size() < (hasCrashed ? MAX_DANGEROUS : MAX_DANGEROUS / 2)) {
			this.dangerous.add(position.hashCode());
		}
	}

	String text() {
		return Deflated.write((out) -> {
			out.writeInt(this.window);
			out.writeInt(this.query);
			out.writeLong(this.scanned);
			out.writeInt(this.copies.size());
			for (int copy : this.copies) {
				out.writeInt(copy);
			}
			out.writeInt(this.positions.size());
			for (TopicPartition partition : this.positions.keySet()) {
				out.writeUTF(partition.topic());
				out.writeInt(partition.partition());
				out.writeLong(this.positions.getOrDefault(partition, 0L));
			}
			out.write(this.dangerous.size());
			for (int position : this.dangerous) {
				out.writeInt(position);
			}
			out.write(1);
			out.writeLong(this.forgottenCopies);
			out.writeInt(this.forgotten.size());
			for (Map.Entry<TopicPartition, LogSpan> span : this.forgotten.entrySet()) {
				out.writeUTF(span.getKey().topic());
				out.writeInt(span.getKey().partition());
				out.writeLong(span.getValue().start());
				out.writeLong(span.getValue().end());
			}
		});
	}

}
