package io.queuestarter.consumer;

import java.util.Objects;
import java.util.Optional;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

import io.queuestarter.delivery.ByteBudget;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.DeliveryState;
import io.queuestarter.delivery.Progress;
import io.queuestarter.delivery.Stage;
import io.queuestarter.dispatch.Dispatcher;
import io.queuestarter.ledger.AckedSet;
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

	private final Intake intake = new Intake(new IntakeLimits(10_000, 10_000, 1 << 20, 10_000, 1 << 20), Stage::source,
			new LaneSorter(this.dispatcher), new ByteBudget(1 << 20, () -> {
			}), new IntakeCounts(), new ManualClock(), () -> {
			});

	/** The topic was created anew; its leaders begin to count from 0. */
	@Test
	void commitOfATopicCreatedAnewNamesNoLeaderOfTheOldOne() {
		this.intake.begin(P0, new Progress(1000, AckedSet.EMPTY, 7), null, 0);
		this.intake.accept(Records.polled(Records.range(P0, 0, 5, 0)));
		this.intake.proceed(false, Integer.MIN_VALUE);

		OffsetAndMetadata commit = Objects.requireNonNull(this.intake.present(P0).stretches().commit());

		assertThat(commit.offset()).isZero();
		assertThat(commit.leaderEpoch().orElse(0)).isZero();
	}

	/** An operator stops the queue, sets the group back, and starts it again. */
	@Test
	void offsetsSetBackByAnOperatorAreHonoured() {
		OwnedPartition partition = this.intake.begin(P0, new Progress(0, AckedSet.EMPTY, 3), null, 0);
		partition.sent(Objects.requireNonNull(partition.change()));
		partition.acknowledged(Objects.requireNonNull(partition.change()));
		this.intake.accept(Records.polled(Records.range(P0, 0, 5, 3)));
		this.intake.proceed(false, Integer.MIN_VALUE);
		partition.reading().ledger().forEachOutstanding((delivery) -> delivery.settle(DeliveryState.QUEUED));
		this.intake.proceed(false, Integer.MIN_VALUE);
		PartitionMemory memory = new PartitionMemory();
		OffsetAndMetadata last = Objects.requireNonNull(partition.change());
		assertThat(last.offset()).isEqualTo(5);
		partition.sent(last);
		memory.remember(partition, true);

		Progress recalled = memory.recall(P0, new OffsetAndMetadata(0, Optional.empty(), ""), 0);

		assertThat(recalled).isNull();
	}

}
