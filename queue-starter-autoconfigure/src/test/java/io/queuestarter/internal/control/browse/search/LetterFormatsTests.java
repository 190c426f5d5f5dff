package io.queuestarter.internal.control.browse.search;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.Letters;
import io.queuestarter.internal.control.browse.resolved.ResolvedCommit;
import io.queuestarter.internal.control.browse.resolved.ResolvedNotes;
import io.queuestarter.internal.control.browse.scan.LetterHeaders;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.testkit.Fuzz;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Properties of the cursors, commits and notes of dead letters.
 */
class LetterFormatsTests {

	private static final Set<String> TOPICS = Set.of("trips", "a.b-1");

	@Test
	void cursorIsRefusedOrNamesOwnTopics() {
		Fuzz.check("letter cursors", (fuzz) -> {
			Map<TopicPartition, Long> positions = fuzz.offsets();
			String text = LetterCursor.write(positions);

			assertThat(LetterCursor.read(text, TOPICS)).isEqualTo(positions);
			Fuzz.unless(InvalidParameterException.class, () -> LetterCursor.read(fuzz.damage(text), TOPICS))
				.ifPresent((read) -> assertThat(read.entrySet())
					.allMatch((each) -> TOPICS.contains(each.getKey().topic()) && each.getValue() >= 0));
		});
	}

	@Test
	void damagedNoteHidesNoOtherLetters() {
		Fuzz.check("notes", (fuzz) -> {
			OffsetRanges resolved = ranges(fuzz, fuzz.number());
			ProducerRecord<byte[], byte[]> note = ResolvedNotes
				.of("billing", new TopicPartition("trips-dlq", 0), resolved)
				.get(0);
			String base = new LetterHeaders(note.headers()).name(ResolvedNotes.HEADER);
			String text = new String(note.value(), StandardCharsets.UTF_8);

			assertThat(note(base, text)).contains(resolved);
			assertThat(List.of(note(fuzz.damage(base), text), note(base, fuzz.damage(text))))
				.isSubsetOf(List.of(Optional.of(resolved), Optional.empty()));
		});
	}

	@Test
	void damagedCommitHidesNoOtherLetters() {
		AckedSetCodec codec = new AckedSetCodec();
		Fuzz.check("resolved commits", (fuzz) -> {
			long watermark = fuzz.number();
			ResolvedCommit commit = new ResolvedCommit(watermark, ranges(fuzz, watermark),
					new LogSpan(watermark, watermark + 1), PartitionStamp.of("id", 0));
			OffsetAndMetadata written = commit.write(codec, AckedSetCodec.MAX_LENGTH).orElseThrow();

			assertThat(ResolvedCommit.read(written)).contains(commit);
			ResolvedCommit.read(new OffsetAndMetadata(watermark, fuzz.damage(written.metadata())))
				.ifPresent((read) -> assertThat(read.listed()).isIn(commit.listed(), OffsetRanges.EMPTY));
		});
	}

	private static Optional<OffsetRanges> note(String base, String text) {
		return ResolvedNotes.offsetsIn(Letters.letter().header(ResolvedNotes.HEADER, base).value(text).make().record());
	}

	private static OffsetRanges ranges(Fuzz fuzz, long above) {
		OffsetRanges.Builder ranges = new OffsetRanges.Builder();
		long last = above;
		for (int left = fuzz.random().nextInt(20); left >= 0; left--) {
			long first = last + fuzz.random().nextInt(2, 500);
			last = first + fuzz.random().nextInt(50);
			ranges.add(first, last);
		}
		return ranges.build();
	}

}
