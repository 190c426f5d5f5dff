package io.queuestarter.internal.control.browse.resolved;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.stream.LongStream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.UnreadableException;
import io.queuestarter.internal.control.browse.scan.BrowseException;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.test.ManualClock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Readers get exactly the offsets in the notes that a commit refers to, or an error. */
class ResolvedNotesTests {

	private static final TopicPartition PARTITION = FakeLetterTopic.FIRST;

	private static final long FIRST_NOTE = FakeLetterTopic.LETTERS;

	private final ManualClock clock = new ManualClock();

	private final FakeLetterTopic topic = new FakeLetterTopic(this.clock);

	private int borrowedScanners;

	@ParameterizedTest
	@ValueSource(ints = { 1, 2, 3 })
	void longListIsSplitWithoutALossWhereverANoteEnds(int firstLength) {
		OffsetRanges.Builder builder = new OffsetRanges.Builder();
		builder.add(1, firstLength);
		for (long last = firstLength + 3; last < 30_000; last += 3) {
			builder.add(last - 1, last);
		}
		OffsetRanges resolved = builder.build();

		write("billing", resolved);

		assertThat(this.topic.appended).map((note) -> ByteBuffer.wrap(note.key())).hasSize(2).doesNotHaveDuplicates();
		assertThat(read(0, 2)).isEqualTo(resolved);
	}

	@Test
	void notesOutsideOfTheCommitAreIgnored() {
		LongStream.of(1, 3, 5, 7).forEach((offset) -> write("billing", offsets(offset)));

		assertThat(read(1, 3)).isEqualTo(offsets(3, 5));
	}

	@Test
	void noteOfAnotherGroupHidesNoLetters() {
		write("refunds", offsets(1));
		write("billing", offsets(3));

		assertThat(read(0, 2)).isEqualTo(offsets(3));
	}

	@Test
	void letterWithTheHeadersOfANoteHidesNoLetters() {
		ProducerRecord<byte[], byte[]> letter = ResolvedNotes.of("billing", PARTITION, offsets(1)).get(0);
		letter.headers().add(KafkaHeaders.DLT_ORIGINAL_TOPIC, "trips".getBytes(StandardCharsets.UTF_8));
		this.topic.append(letter);
		write("billing", offsets(3));

		assertThat(read(0, 2)).isEqualTo(offsets(3));
	}

	@Test
	void missingNoteIsAnError() {
		write("billing", offsets(1));

		assertThatExceptionOfType(UnreadableException.class).isThrownBy(() -> read(0, 2))
			.withMessageContainingAll("trips-dlq-0@" + (FIRST_NOTE + 1), "--delete-offsets");
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "qs2rAAAA" })
	void damagedNoteIsAnError(String text) {
		ProducerRecord<byte[], byte[]> note = ResolvedNotes.of("billing", PARTITION, offsets(1)).get(0);
		this.topic.append(new ProducerRecord<>(note.topic(), 0, note.key(), text.getBytes(StandardCharsets.UTF_8),
				note.headers()));
		write("billing", offsets(3));

		assertThatExceptionOfType(UnreadableException.class).isThrownBy(() -> read(0, 2))
			.withMessageContaining("trips-dlq-0@" + FIRST_NOTE);
	}

	@Test
	void noteThatWasDeletedWithItsLettersIsNotMissed() {
		write("billing", offsets(1));
		this.topic.startOffset = FIRST_NOTE + 1;

		assertThat(read(0, 1)).isEqualTo(OffsetRanges.EMPTY);
	}

	@Test
	void noteThatIsNotReadInTimeIsAnError() {
		write("billing", offsets(1));
		this.topic.answersFetches = false;

		assertThatExceptionOfType(BrowseException.class).isThrownBy(() -> read(0, 1)).withMessageContaining("in time");
	}

	@Test
	void onlyNotesBehindAnOpenTransactionNeedAConsumerOfTheirOwn() {
		write("billing", offsets(1));
		write("billing", offsets(3));
		this.topic.openTransactionOffset = FIRST_NOTE + 1;

		assertThat(read(0, 2)).isEqualTo(offsets(1, 3));
		assertThat(this.topic.openClients).isZero();
		assertThat(read(0, 1)).isEqualTo(offsets(1));
		assertThat(this.borrowedScanners).isOne();
	}

	private void write(String group, OffsetRanges offsets) {
		ResolvedNotes.of(group, PARTITION, offsets).forEach(this.topic::append);
	}

	private OffsetRanges read(int fromNote, int toNote) {
		LogSpan notes = new LogSpan(FIRST_NOTE + fromNote, FIRST_NOTE + toNote);
		OffsetAndMetadata commit = new ResolvedCommit(0, OffsetRanges.EMPTY, notes, PartitionStamp.NONE)
			.write(new AckedSetCodec(), 256)
			.orElseThrow();
		LetterSource source = this.topic.source();
		return ResolvedNotes.read(source, Map.of(PARTITION, commit), () -> {
			this.borrowedScanners++;
			return LetterScanner.open(source.access(), this.clock::nanoTime);
		}, Duration.ofSeconds(1)).get(PARTITION);
	}

	private static OffsetRanges offsets(long... offsets) {
		OffsetRanges.Builder ranges = new OffsetRanges.Builder();
		LongStream.of(offsets).forEach((offset) -> ranges.add(offset, offset));
		return ranges.build();
	}

}
