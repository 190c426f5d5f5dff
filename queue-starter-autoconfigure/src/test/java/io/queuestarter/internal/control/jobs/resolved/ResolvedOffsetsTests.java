package io.queuestarter.internal.control.jobs.resolved;

import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.resolved.Resolved;
import io.queuestarter.internal.control.browse.resolved.ResolvedCommit;
import io.queuestarter.internal.control.browse.resolved.ResolvedNotes;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Seeds;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Jobs resolve letters at random and crash at any step. A plain set says what must be
 * stored.
 */
class ResolvedOffsetsTests {

	private static final int LETTERS = 60_000;

	private static final TopicPartition PARTITION = new TopicPartition("trips-dlq", 0);

	private final SplittableRandom random = Seeds.random("resolved offsets");

	private final TreeMap<Long, OffsetRanges> notes = new TreeMap<>();

	private long end = LETTERS;

	@ParameterizedTest
	@ValueSource(ints = { 256, 1024, 4096 })
	void committedLettersStayResolvedAndNoOthersAre(int room) {
		BitSet done = new BitSet();
		BitSet committed = new BitSet();
		OffsetAndMetadata commit = null;
		for (int job = 0; job < Effort.of(8, 80); job++) {
			ResolvedOffsets offsets = new ResolvedOffsets(read(commit),
					(commit != null) ? ResolvedCommit.read(commit).orElseThrow() : null, 0, PartitionStamp.of("id", 0));
			BitSet own = new BitSet();
			int spread = 2 << this.random.nextInt(8);
			for (int offset = this.random.nextInt(3); offset < LETTERS; offset += 1 + this.random.nextInt(spread)) {
				offsets.add(offset, offset);
				own.set(offset);
				if (this.random.nextInt(500) == 0) {
					OffsetAndMetadata next = offsets.changes(new AckedSetCodec(), room, this::write);
					assertThat(next.metadata()).hasSizeLessThanOrEqualTo(room);
					if (this.random.nextInt(4) > 0) {
						commit = next;
						committed.or(own);
					}
				}
			}
			done.or(own);

			Resolved stored = read(commit);
			assertThat(IntStream.range(0, LETTERS)
				.filter((offset) -> stored.contains(offset) ? !done.get(offset) : committed.get(offset))).isEmpty();
		}
	}

	@Test
	void commitThatNeedsNoNotesAnyMoreIsReadableByEarlierReleases() {
		ResolvedOffsets offsets = new ResolvedOffsets(Resolved.NOTHING, null, 0, PartitionStamp.NONE);
		IntStream.range(0, LETTERS / 2).forEach((number) -> offsets.add(2L * number + 1, 2L * number + 1));
		assertThat(offsets.changes(new AckedSetCodec(), 4096, this::write).metadata()).startsWith("qs4:0:");
		assertThat(this.notes).hasSize(3);

		IntStream.range(0, LETTERS / 2).forEach((number) -> offsets.add(2L * number, 2L * number));

		OffsetAndMetadata commit = offsets.changes(new AckedSetCodec(), 4096, this::write);
		assertThat(commit.offset()).isEqualTo(LETTERS);
		assertThat(commit.metadata()).startsWith("qs2");
	}

	private LogSpan write(OffsetRanges offsets) {
		this.end += this.random.nextInt(700);
		long start = this.end;
		for (ProducerRecord<byte[], byte[]> note : ResolvedNotes.of("billing", PARTITION, offsets)) {
			long base = Long.parseLong(new String(note.headers().lastHeader("kafka_queue-resolved").value()));
			this.notes.put(this.end++, AckedSetCodec.decode(base, new String(note.value())).orElseThrow().settled());
		}
		return new LogSpan(start, this.end);
	}

	private Resolved read(OffsetAndMetadata commit) {
		LogSpan span = (commit != null) ? ResolvedCommit.read(commit).orElseThrow().notes() : null;
		return Resolved.of(
				commit, (span != null)
						? OffsetRanges.union(List.copyOf(this.notes.subMap(span.start(), span.end()).values())) : null,
				this.end);
	}

}
