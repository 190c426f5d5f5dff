package io.queuestarter.internal.control.browse.resolved;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;

/**
 * The notes of one dead-letter partition in which merges tell the dead-letter listener
 * which letters they take. The resolved offsets cannot tell it, because they come only
 * after the handler has run, and include purged letters, which the listener must still
 * get. <em>Not thread-safe.</em>
 */
/*
 * They look like ResolvedNotes, so every release leaves them out of lists and counts. But
 * they name another group, so that no release takes their offsets for resolved. They list
 * each offset plus one, because the text of a note cannot hold the offset 0.
 */
public final class MergeNotes {

	/** Header with {@code takes <job>}, {@code returns <job>} or {@code keeps <job>}. */
	public static final String HEADER = "kafka_queue-merge";

	/**
	 * A job waits this long between joining its group and its first note. So a listener
	 * needs to ask only once in this time which job runs.
	 */
	public static final Duration NOTICE = Duration.ofSeconds(1);

	private static final String TAKES = "takes ";

	private static final String RETURNS = "returns ";

	private static final String KEEPS = "keeps ";

	private final String group;

	/** By the value of the header. */
	private final Map<String, OffsetRanges> offsets = new HashMap<>();

	/**
	 * Begins without a note.
	 * @param group consumer group of the queue
	 */
	public MergeNotes(String group) {
		this.group = group;
	}

	/** Creates the notes that a job writes before it moves letters. */
	public static List<ProducerRecord<byte[], byte[]>> taking(String group, String job, TopicPartition partition,
			List<Long> letters) {
		return notes(group, TAKES + job, partition, letters);
	}

	/** Creates the notes for letters that a job has taken, but must leave unresolved. */
	public static List<ProducerRecord<byte[], byte[]>> returning(String group, String job, TopicPartition partition,
			List<Long> letters) {
		return notes(group, RETURNS + job, partition, letters);
	}

	/**
	 * Creates the notes for letters that a job resolves although their owner may still
	 * find them superseded.
	 */
	public static List<ProducerRecord<byte[], byte[]>> keeping(String group, String job, TopicPartition partition,
			List<Long> letters) {
		return notes(group, KEEPS + job, partition, letters);
	}

	private static List<ProducerRecord<byte[], byte[]>> notes(String group, String statement, TopicPartition partition,
			List<Long> letters) {
		OffsetRanges.Builder listed = new OffsetRanges.Builder();
		letters.stream().sorted().forEach((offset) -> listed.add(offset + 1, offset + 1));
		List<ProducerRecord<byte[], byte[]>> notes = ResolvedNotes.of(group, writerOf(group), partition,
				PartitionStamp.NONE, listed.build());
		notes.forEach((note) -> note.headers().add(HEADER, statement.getBytes(StandardCharsets.UTF_8)));
		return notes;
	}

	private static String writerOf(String group) {
		return Resolved.group(group) + ".merge";
	}

	/** Takes in a record of the partition, if it is such a note. */
	public void read(DeadLetter record) {
		String statement = LenientHeaders.text(record.record().headers(), HEADER);
		if (statement != null && record.isNote() && writerOf(this.group).equals(record.group())) {
			ResolvedNotes.offsetsIn(record.record())
				.ifPresent((letters) -> this.offsets.merge(statement, letters,
						(known, added) -> OffsetRanges.union(List.of(known, added))));
		}
	}

	/** The jobs that have taken a letter, and have not returned it. */
	public List<String> jobsWith(long offset) {
		return this.offsets.keySet()
			.stream()
			.filter((statement) -> statement.startsWith(TAKES) && lists(statement, offset))
			.map((statement) -> statement.substring(TAKES.length()))
			.filter((job) -> !isReturned(job, offset))
			.toList();
	}

	public boolean isReturned(String job, long offset) {
		return lists(RETURNS + job, offset);
	}

	public boolean isKept(String job, long offset) {
		return lists(KEEPS + job, offset);
	}

	private boolean lists(String statement, long offset) {
		return this.offsets.getOrDefault(statement, OffsetRanges.EMPTY).contains(offset + 1);
	}

}
