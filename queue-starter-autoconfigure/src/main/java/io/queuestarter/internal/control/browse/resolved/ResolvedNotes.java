package io.queuestarter.internal.control.browse.resolved;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.UnreadableException;
import io.queuestarter.internal.control.browse.scan.BrowseException;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterHeaders;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.engine.copies.WriterLabel;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;

/**
 * Creates and reads "notes". A job stores the offsets of resolved dead letters in commit
 * metadata, which is limited to a few KB. Offsets that do not fit are written as notes:
 * records in the dead-letter partition itself. The commit then says where its notes are
 * (ADR 4).
 */
/*
 * A note comes after the letters that it lists, so it is never deleted before them. It
 * lists only what is already resolved. A note that a crash leaves without a commit is
 * therefore harmless, whether it is read or not.
 *
 * The value of a note is a text of AckedSetCodec, relative to the offset in HEADER. Its
 * group header names the group that stores the resolved offsets, and not the queue's
 * group, so that no release mistakes a note for one of its dead letters.
 */
public final class ResolvedNotes {

	/**
	 * Header that marks a note.
	 */
	public static final String HEADER = DeadLetter.NOTE_HEADER;

	/**
	 * How many offset ranges are passed to the codec for one note; more than its text can
	 * hold.
	 */
	private static final int MAX_RANGES_PER_NOTE = 13_000;

	private ResolvedNotes() {
	}

	/**
	 * Creates notes of about 4 KB each.
	 * @param group consumer group of the queue
	 * @param offsets the resolved offsets, all above 0
	 */
	public static List<ProducerRecord<byte[], byte[]>> of(String group, TopicPartition partition,
			OffsetRanges offsets) {
		return of(group, Resolved.group(group), partition, PartitionStamp.NONE, offsets);
	}

	/**
	 * Creates notes of any kind.
	 * @param writer the value of the group header, which tells the kinds apart
	 */
	static List<ProducerRecord<byte[], byte[]>> of(String group, String writer, TopicPartition partition,
			PartitionStamp stamp, OffsetRanges offsets) {
		List<ProducerRecord<byte[], byte[]>> notes = new ArrayList<>();
		AckedSetCodec codec = new AckedSetCodec();
		long from = 0;
		for (int range = 0; range < offsets.size(); range++) {
			while (from <= offsets.last(range)) {
				long base = Math.max(from, offsets.first(range)) - 1;
				OffsetRanges next = offsets.between(base + 1,
						offsets.last(Math.min(range + MAX_RANGES_PER_NOTE, offsets.size() - 1)) + 1);
				String text = codec.encode(base, new AckedSet(next, base + 1), stamp).text();
				OffsetRanges held = AckedSetCodec.decode(base, text).orElseThrow().settled();
				from = held.last(held.size() - 1) + 1;
				notes.add(note(group, writer, partition, null, bytes(Long.toString(base)), bytes(text)));
			}
		}
		return notes;
	}

	/** Creates one note of any kind. Its key is unique, so that compaction keeps it. */
	public static ProducerRecord<byte[], byte[]> note(String group, String writer, TopicPartition partition,
			@Nullable Long timestamp, byte[] header, byte[] value) {
		ProducerRecord<byte[], byte[]> note = new ProducerRecord<>(partition.topic(), partition.partition(), timestamp,
				bytes(HEADER + "-" + UUID.randomUUID()), value);
		note.headers().add(HEADER, header).add(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, bytes(writer));
		return WriterLabel.internal(group).addTo(note);
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

	/**
	 * Reads the notes that commits refer to.
	 * @param commits readable commits of the dead-letter partitions
	 * @param scanner called only if there are notes
	 * @return the resolved offsets in the notes, for each commit that has any
	 * @throws QueueException if a note is missing, damaged or not read in time
	 */
	public static Map<TopicPartition, OffsetRanges> read(LetterSource source,
			Map<TopicPartition, OffsetAndMetadata> commits, Supplier<LetterScanner> scanner, Duration timeout) {
		Map<TopicPartition, Long> starts = new HashMap<>();
		Map<TopicPartition, Long> ends = new HashMap<>();
		commits.forEach((partition, commit) -> Optional.ofNullable(commit)
			.flatMap(ResolvedCommit::read)
			.map(ResolvedCommit::notes)
			.ifPresent((span) -> {
				starts.put(partition, span.start());
				ends.put(partition, span.end());
			}));
		if (starts.isEmpty()) {
			return Map.of();
		}
		TopicAdmin admin = source.cluster().topics().withTimeout(timeout);
		Map<TopicPartition, Long> limits = new HashMap<>(ends);
		admin.spans(ends.keySet()).forEach((partition, log) -> {
			starts.merge(partition, log.start(), Math::max);
			limits.merge(partition, log.end(), Math::min);
		});
		Map<TopicPartition, Map<Long, OffsetRanges>> found;
		if (isReadableUpTo(limits, source.access().isolation(), admin)) {
			found = scan(source, scanner.get(), starts, limits, timeout);
		}
		else {
			try (LetterScanner uncommitted = LetterScanner.open(ReadAccess.toOwnTopics(source.cluster()),
					source.cluster().time()::nanoTime)) {
				found = scan(source, uncommitted, starts, limits, timeout);
			}
		}
		Map<TopicPartition, OffsetRanges> offsets = new HashMap<>();
		ends.forEach((partition, end) -> {
			Map<Long, OffsetRanges> notes = found.getOrDefault(partition, Map.of());
			// The last note must be there, unless it was deleted together with all its
			// letters.
			if (end > starts.getOrDefault(partition, 0L) && !notes.containsKey(end - 1)) {
				throw unreadable(source, partition, end - 1);
			}
			offsets.put(partition, OffsetRanges.union(List.copyOf(notes.values())));
		});
		return offsets;
	}

	/**
	 * Whether a consumer with this isolation level can read up to the given offsets.
	 * Notes belong to no transaction. But with {@code read_committed}, an open
	 * transaction of another producer hides all records behind it.
	 */
	private static boolean isReadableUpTo(Map<TopicPartition, Long> ends, IsolationLevel isolation, TopicAdmin admin) {
		Map<TopicPartition, Long> readable = admin.knownOffsets(ends.keySet(), OffsetSpec.latest(), isolation);
		return ends.entrySet().stream().allMatch((end) -> readable.getOrDefault(end.getKey(), 0L) >= end.getValue());
	}

	private static Map<TopicPartition, Map<Long, OffsetRanges>> scan(LetterSource source, LetterScanner scanner,
			Map<TopicPartition, Long> starts, Map<TopicPartition, Long> ends, Duration timeout) {
		Map<TopicPartition, Map<Long, OffsetRanges>> found = new HashMap<>();
		Scan scan = scanner.read(LogSpan.between(starts, ends), timeout, (record) -> {
			if (record.isNote() && Resolved.group(source.group()).equals(record.group())) {
				found.computeIfAbsent(record.partition(), (partition) -> new HashMap<>())
					.put(record.offset(), offsetsIn(record.record())
						.orElseThrow(() -> unreadable(source, record.partition(), record.offset())));
			}
		});
		if (scan.stoppedBy() != StoppedBy.END) {
			throw new BrowseException(
					"Could not read in time which dead letters of " + source.topics() + " are resolved", null);
		}
		return found;
	}

	public static Optional<OffsetRanges> offsetsIn(ConsumerRecord<byte[], byte[]> note) {
		return textOf(note).map((text) -> text.set().settled()).filter((offsets) -> !offsets.isEmpty());
	}

	static Optional<AckedSetText> textOf(ConsumerRecord<byte[], byte[]> note) {
		String base = new LetterHeaders(note.headers()).name(HEADER);
		return (base == null || !base.matches("[0-9]{1,18}") || note.value() == null) ? Optional.empty()
				: AckedSetText.read(Long.parseLong(base), new String(note.value(), StandardCharsets.UTF_8));
	}

	private static UnreadableException unreadable(LetterSource source, TopicPartition partition, long offset) {
		return new UnreadableException("The record " + partition + "@" + offset
				+ " lists resolved dead letters, but is missing or damaged. To go by the backup of that list "
				+ "in the partition, which may lack the letters of the last job, stop all instances and run:\n"
				+ source.cluster()
					.scripts()
					.deleteOffsets(Resolved.group(source.group()), partition.topic(), List.of(partition.partition())));
	}

}
