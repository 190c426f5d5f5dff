package io.queuestarter.internal.engine.ledger;

import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** A commit that lists record 2 of a key without record 1 lets record 1 run last. */
class CommitPrefixTests {

	private static final int RECORDS = 20_000;

	@Test
	void eachReadingListsAPrefixOfRecordsThatAreSettledInOrder() {
		for (int round = 0; round < 100; round++) {
			PartitionLedger<Long> ledger = new PartitionLedger<>(RECORDS, 0, OffsetRanges.EMPTY);
			for (long offset = 0; offset < RECORDS; offset++) {
				ledger.append(offset, offset);
			}

			CompletableFuture<Void> worker = CompletableFuture.runAsync(() -> {
				for (int sequence = 1; sequence < RECORDS; sequence++) {
					ledger.settle(sequence);
				}
			}, (task) -> new Thread(task).start());

			while (!worker.isDone()) {
				OffsetRanges settled = ledger.settledAboveWatermark();
				assertThat(settled.count()).as("%s", settled).isEqualTo(Math.max(0, settled.end() - 1));
			}
			assertThat(worker).isCompleted();
		}
	}

}
