package io.queuestarter.internal.engine.delivery.range;

import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.HandoverMark;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The state that all ranges of a partition share.
 */
class PartitionRangesStateTests {

	private final PartitionRanges ranges = new PartitionRanges(new AckedSetCodec(), CrashMark.NONE);

	@Test
	void partitionIsOwnedUntilItIsRevoked() {
		assertThat(this.ranges.isRevoked()).isFalse();

		this.ranges.revoke();

		assertThat(this.ranges.isRevoked()).isTrue();
	}

	@Test
	void callsOfAFormerOwnerAreAwaitedOnlyAfterAHandover() {
		AwaitedCalls calls = new AwaitedCalls(new HandoverMark(0, 5), "id", 0, 0);
		assertThat(this.ranges.awaitedCalls()).isNull();

		this.ranges.setAwaitedCalls(calls);

		assertThat(this.ranges.awaitedCalls()).isSameAs(calls);
	}

	@Test
	void skipIsProvisionalUntilTheOtherCopyHasRun() {
		CompletableFuture<Void> otherCopy = new CompletableFuture<>();

		this.ranges.skippedProvisionally(otherCopy);

		assertThat(this.ranges.hasProvisionalSkips()).isTrue();
		otherCopy.complete(null);
		assertThat(this.ranges.hasProvisionalSkips()).isFalse();
	}

	@Test
	void lostContactAndRecordsOfACrashedOwnerAreRemembered() {
		assertThat(this.ranges.isCutOff()).isFalse();

		this.ranges.setCutOff(true);
		this.ranges.setPossiblyRunEnd(70);

		assertThat(this.ranges.isCutOff()).isTrue();
		assertThat(this.ranges.possiblyRunEnd()).isEqualTo(70);
	}

	@Test
	void firstKnownTopicIdIsKept() {
		List.of("", "original", "recreated").forEach(this.ranges::noteTopicId);

		assertThat(this.ranges.topicId()).isEqualTo(Origin.shortId("original"));
	}

	@Test
	void retryDelaysEndOnlyForCopiesThatExistedAtTheCommand() {
		this.ranges.endRetryDelays(new RetryCutOff(10, 0));

		assertThat(Records.records(Records.partition(0), 9, 10)).map(this.ranges::hasEndedRetryDelays)
			.containsExactly(true, false);
	}

	@ParameterizedTest
	@CsvSource({ "false, false", "true, false", "true, true" })
	void freshFirstCanBeOnWithoutAwaitingASplit(boolean isOn, boolean isWaiting) {
		this.ranges.freshFirst(isOn, isWaiting);

		assertThat(this.ranges.isFreshFirst()).isEqualTo(isOn);
		assertThat(this.ranges.awaitsSplit()).isEqualTo(isWaiting);
	}

}
