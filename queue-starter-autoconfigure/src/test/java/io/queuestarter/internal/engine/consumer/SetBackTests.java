package io.queuestarter.internal.engine.consumer;

import java.util.Objects;
import java.util.Optional;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.consumer.host.PartitionMemory;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.IntakeCounts;
import io.queuestarter.internal.engine.consumer.intake.IntakeLimits;
import io.queuestarter.internal.engine.consumer.intake.LaneSorter;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What a partition's next commit and its memory say after its log, or its offset, was set
 * back.
 */
class SetBackTests {

	private static final TopicPartition P0 = Records.partition(0);

	private final Dispatcher<Delivery> dispatcher = new Dispatcher<>(1, 0, (worker) -> {
	}, (delivery, slot) -> true, () -> {
	});

	private final Intake intake = new Intake(new IntakeLimits(10_000, 10_000, 1 << 20, 10_000, 1 << 20),
			TopicRole::source, new LaneSorter(this.dispatcher), new ByteBudget(1 << 20, () -> {
			}), new IntakeCounts("test"), new ManualClock(), () -> {
			});

	/** The topic was created anew; its leaders begin to count from 0. */
	@Test
	void commitOfATopicCreatedAnewNamesNoLeaderOfTheOldOne() {
		this.intake.begin(P0, new Progress(1000, AckedSet.EMPTY, 7), null, 0);
		this.intake.accept(Records.polled(Records.range(P0, 0, 5, 0)));
		this.intake.proceed(false, Integer.MIN_VALUE);

		OffsetAndMetadata commit = Objects.requireNonNull(this.intake.requirePartition(P0).ranges().commit().current());

		assertThat(commit.offset()).isZero();
		assertThat(commit.leaderEpoch().orElse(0)).isZero();
	}

	/** An operator stops the queue, sets the group back, and starts it again. */
	@Test
	void offsetsSetBackByAnOperatorAreHonoured() {
		OwnedPartition partition = this.intake.begin(P0, new Progress(0, AckedSet.EMPTY, 3), null, 0);
		partition.sent(Objects.requireNonNull(partition.offsetToCommit()));
		partition.acknowledged(Objects.requireNonNull(partition.offsetToCommit()));
		this.intake.accept(Records.polled(Records.range(P0, 0, 5, 3)));
		this.intake.proceed(false, Integer.MIN_VALUE);
		partition.reader().ledger().forEachOutstanding((delivery) -> delivery.settle(DeliveryState.QUEUED));
		this.intake.proceed(false, Integer.MIN_VALUE);
		PartitionMemory memory = new PartitionMemory();
		OffsetAndMetadata last = Objects.requireNonNull(partition.offsetToCommit());
		assertThat(last.offset()).isEqualTo(5);
		partition.sent(last);
		memory.remember(partition, true);

		Progress recalled = memory.recall(P0, new OffsetAndMetadata(0, Optional.empty(), ""), 0);

		assertThat(recalled).isNull();
	}

}
