package io.queuestarter.internal.engine.ledger;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class HandoverMarkTests {

	@Test
	void nextOwnerReadsTheMarkFromTheCommit() {
		HandoverMark mark = new HandoverMark(700, 0);

		String text = new AckedSetCodec().encode(0, AckedSet.EMPTY, PartitionStamp.NONE, mark, CopyMark.NONE).text();

		assertThat(AckedSetText.read(0, text).orElseThrow().mark()).isEqualTo(mark);
	}

	@Test
	void combinedMarkCoversTheNoticesAndRecordsOfBoth() {
		assertThat(new HandoverMark(3, 50).and(new HandoverMark(7, 90))).isEqualTo(new HandoverMark(3, 90));
	}

}
