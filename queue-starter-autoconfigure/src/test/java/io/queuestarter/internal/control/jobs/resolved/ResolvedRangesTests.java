package io.queuestarter.internal.control.jobs.resolved;

import java.util.BitSet;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.resolved.Resolved;
import io.queuestarter.internal.control.browse.resolved.ResolvedCommit;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * How {@link ResolvedOffsets} divides its offsets between watermark, metadata and notes.
 */
class ResolvedRangesTests {

	private final AckedSetCodec codec = new AckedSetCodec();

	private final TreeMap<Long, OffsetRanges> notes = new TreeMap<>();

	private ResolvedOffsets offsets = startingAt(0);

	private long end = 1_000_000;

	@Test
	void rangeMayTouchOrOverlapOthersInAnyWay() {
		for (int first = 0; first < 14; first++) {
			for (int last = first; last < 14; last++) {
				this.offsets = startingAt(0);
				BitSet expected = new BitSet();
				for (int[] range : new int[][] { { 0, 0 }, { 3, 5 }, { 7, 7 }, { 10, 11 }, { first, last } }) {
					this.offsets.add(range[0], range[1]);
					expected.set(range[0], range[1] + 1);
				}

				assertThat(this.offsets.watermark()).isEqualTo(expected.nextClearBit(0));
				assertThat(IntStream.range(0, 16).filter(this.offsets::contains).toArray())
					.isEqualTo(expected.stream().toArray());
				assertThat(IntStream.range(0, 16).filter(read(commit())::contains).toArray())
					.isEqualTo(expected.stream().toArray());
			}
		}
	}

	@Test
	void onlyDeletedLettersAreResolvedAtFirst() {
		assertThat(startingAt(0).watermark()).isZero();
		assertThat(startingAt(7).watermark()).isEqualTo(7);
	}

	@Test
	void commitListsOnlyWhatWasResolvedSinceItsNotes() {
		overflow(1);
		this.offsets.add(5, 5);

		assertThat(parse(commit()).listed().count()).isOne();
		assertThat(this.notes).hasSize(1);
	}

	@Test
	void nextJobKeepsBothTheNotesAndTheList() {
		overflow(1);
		this.offsets.add(500_000, 500_001);
		continueFrom(commit());

		this.offsets.add(5, 5);

		assertThat(read(commit()).above().count()).isEqualTo(103);
		assertThat(this.notes).hasSize(1);
	}

	@Test
	void notesAreDroppedOnceTheWatermarkHasPassedTheirLastLetter() {
		overflow(1);

		this.offsets.add(0, 98_999);
		assertThat(read(commit()).contains(99_001)).isTrue();

		this.offsets.add(99_000, 99_000);
		assertThat(parse(commit()))
			.isEqualTo(new ResolvedCommit(99_002, OffsetRanges.EMPTY, null, PartitionStamp.NONE));
	}

	@Test
	void notesAreWrittenAgainOnceOverTwoThousandRecordsLieBetweenThem() {
		overflow(1);
		this.end += 1_000;
		overflow(3);
		this.end += 1_000;
		OffsetAndMetadata spread = overflow(5);
		this.end++;
		OffsetAndMetadata gathered = overflow(7);

		assertThat(parse(spread).notes().size()).isEqualTo(2_003);
		assertThat(read(spread).above().count()).isEqualTo(300);
		assertThat(parse(gathered).notes().size()).isOne();
		assertThat(read(gathered).above().count()).isEqualTo(400);
	}

	/** Resolves 100 letters that are 1,000 offsets apart, and commits. */
	private OffsetAndMetadata overflow(long first) {
		LongStream.iterate(first, (offset) -> offset + 1_000)
			.limit(100)
			.forEach((offset) -> this.offsets.add(offset, offset));
		return commit();
	}

	private OffsetAndMetadata commit() {
		return this.offsets.changes(this.codec, 256, (listed) -> {
			this.notes.put(this.end++, listed);
			return new LogSpan(this.end - 1, this.end);
		});
	}

	private void continueFrom(OffsetAndMetadata commit) {
		this.offsets = new ResolvedOffsets(read(commit), parse(commit), 0, PartitionStamp.NONE);
	}

	private Resolved read(OffsetAndMetadata commit) {
		LogSpan span = parse(commit).notes();
		OffsetRanges noted = (span != null)
				? OffsetRanges.union(List.copyOf(this.notes.subMap(span.start(), span.end()).values())) : null;
		return Resolved.of(commit, noted, this.end);
	}

	private static ResolvedCommit parse(OffsetAndMetadata commit) {
		return ResolvedCommit.read(commit).orElseThrow();
	}

	private static ResolvedOffsets startingAt(long start) {
		return new ResolvedOffsets(Resolved.NOTHING, null, start, PartitionStamp.NONE);
	}

}
