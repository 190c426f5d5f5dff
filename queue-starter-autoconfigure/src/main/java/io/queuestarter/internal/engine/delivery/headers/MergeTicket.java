package io.queuestarter.internal.engine.delivery.headers;

import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.StoredHeaders;

/**
 * Asks the owner of a merged letter's partition to check at the letter's turn that no
 * later record of its key has finished. The job has checked everything before the offsets
 * in the ticket.
 *
 * @param job id of the job
 * @param letters the dead-letter partition
 * @param letter offset of the letter in that partition
 * @param notesFrom offset in that partition before which no note concerns this ticket
 * @param sourceFrom first offset of the source partition that the owner must check
 * @param sideFrom first offset of the side partition that the owner must check
 */
public record MergeTicket(String job, TopicPartition letters, long letter, long notesFrom, long sourceFrom,
		long sideFrom) {

	/** The header; text. */
	public static final String HEADER = "kafka_queue-ticket";

	private static final Pattern TEXT = Pattern
		.compile("([^ ]+) ([^ ]+) ([^ ]+) ([0-9]{1,9}) ([0-9]{1,18}) ([0-9]{1,18}) ([0-9]{1,18}) ([0-9]{1,18})");

	/**
	 * Reads the ticket of a merged copy.
	 * @param merges how often the record was merged, including this time
	 * @return {@code null} if the copy has none for this merge
	 */
	public static @Nullable MergeTicket of(ConsumerRecord<?, ?> copy, int merges) {
		Matcher text = TEXT.matcher(StoredHeaders.text(copy.headers(), HEADER));
		if (!text.matches() || !text.group(1).equals(subjectOf(copy, merges))) {
			return null;
		}
		return new MergeTicket(text.group(2), new TopicPartition(text.group(3), Integer.parseInt(text.group(4))),
				Long.parseLong(text.group(5)), Long.parseLong(text.group(6)), Long.parseLong(text.group(7)),
				Long.parseLong(text.group(8)));
	}

	/**
	 * The header outlives its merge, in a new letter or in a record that the application
	 * sends on. So it names the record and the merge for which it is valid.
	 */
	private static String subjectOf(ConsumerRecord<?, ?> copy, int merges) {
		return Origin.ofCopy(copy).text() + "/" + merges;
	}

	/** Returns a letter with this ticket for its next merge. */
	public ConsumerRecord<byte[], byte[]> addTo(ConsumerRecord<byte[], byte[]> record) {
		String text = subjectOf(record, HeaderHistory.number(record, HeaderHistory.MERGES) + 1) + " " + this.job + " "
				+ this.letters.topic() + " " + this.letters.partition() + " " + this.letter + " " + this.notesFrom + " "
				+ this.sourceFrom + " " + this.sideFrom;
		return BeforeWaiting.withHeader(record, HEADER, text.getBytes(StandardCharsets.UTF_8));
	}

}
