package io.queuestarter.internal.engine.ledger;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A ledger whose records fill several segments, which it removes and reuses.
 */
class LongLedgerTests {

	private final PartitionLedger<Long> ledger = new PartitionLedger<>(100_000, 1_000, OffsetRanges.EMPTY);

	/** The sequences of the unsettled records, by offset. */
	private final TreeMap<Long, Long> unsettled = new TreeMap<>();

	@ParameterizedTest
	@ValueSource(ints = { 0, 1, 63, 64, 255, 256, 300, 900 })
	void slowRecordsStayUnsettledWhereverTheWindowBegins(int passed) {
		appendSettled(passed);
		this.ledger.advance();

		for (int settledBetween : new int[] { 0, 1, 70, 600, 255, 1_100, 3 }) {
			appendUnsettled(1);
			appendSettled(settledBetween);
			assertOnlyUnsettledRecordsRemain();
		}
		while (!this.unsettled.isEmpty()) {
			assertThat(this.ledger.advance()).isEqualTo(this.unsettled.firstKey());
			this.ledger.settle(this.unsettled.pollFirstEntry().getValue());
			assertOnlyUnsettledRecordsRemain();
		}

		assertThat(this.ledger.advance()).isEqualTo(this.ledger.next());
	}

	@Test
	void recordsInAReusedSegmentBeginUnsettled() {
		appendUnsettled(1);
		appendSettled(2 * Segment.SIZE - 1);
		assertOnlyUnsettledRecordsRemain();

		appendUnsettled(2 * Segment.SIZE);

		assertOnlyUnsettledRecordsRemain();
	}

	@Test
	void settledSegmentKeepsTheWatermarkUntilTheNextAdvance() {
		appendSettled(2 * Segment.SIZE);

		assertOnlyUnsettledRecordsRemain();

		assertThat(this.ledger.watermark()).isEqualTo(1_000);
		assertThat(this.ledger.advance()).isEqualTo(1_512);
		assertOnlyUnsettledRecordsRemain();
	}

	@Test
	void endOfIncludesARemovedSegment() {
		appendUnsettled(1);
		appendSettled(2 * Segment.SIZE - 1);
		appendUnsettled(3);

		assertOnlyUnsettledRecordsRemain();

		assertThat(this.ledger.endOf((entry) -> false)).isEqualTo(1_512);
	}

	private void appendSettled(int records) {
		for (int i = 0; i < records; i++) {
			this.ledger.appendSettled(this.ledger.next());
		}
	}

	private void appendUnsettled(int records) {
		for (int i = 0; i < records; i++) {
			long offset = this.ledger.next();
			this.unsettled.put(offset, this.ledger.append(offset, offset));
		}
	}

	/** Like a commit, this removes the segments that are completely settled. */
	private void assertOnlyUnsettledRecordsRemain() {
		OffsetRanges.Builder expected = new OffsetRanges.Builder();
		this.unsettled.keySet().forEach((offset) -> expected.add(offset, offset));
		assertThat(this.ledger.settledAboveWatermark())
			.isEqualTo(expected.build().missing(this.ledger.watermark(), this.ledger.next()));
		assertThat(this.ledger.tracked() - this.ledger.settled()).isEqualTo(this.unsettled.size());
		List<Long> visited = new ArrayList<>();
		this.ledger.forEachOutstanding(visited::add);
		assertThat(visited).isEqualTo(List.copyOf(this.unsettled.keySet()));
	}

}
