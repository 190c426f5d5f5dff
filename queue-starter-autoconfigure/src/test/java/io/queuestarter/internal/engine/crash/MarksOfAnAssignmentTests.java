package io.queuestarter.internal.engine.crash;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.OwnerMark;
import io.queuestarter.testkit.ConsumerTap;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Trial;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Partitions with a backlog get their crash marks together with the first partition whose
 * records arrive.
 */
@Tag("slow")
class MarksOfAnAssignmentTests {

	/** The partitions that the consumer may fetch. */
	private final Set<Integer> fetched = ConcurrentHashMap.newKeySet();

	@Test
	void backlogIsMarkedBeforeItIsPolledAndAnEmptyPartitionIsNot() {
		try (Trial trial = Trial.on("marks", 3)) {
			trial.send(2, 20);
			trial.tap(() -> this::fetchOnlyChosenPartitions);
			trial.start("kafka-queue.defaults.ledger.commit-interval=50ms");
			trial.awaitHandled(10);

			// The step START takes four commit intervals, but must wait for the records.
			QueueApp.eventually()
				.during(Duration.ofMillis(500))
				.untilAsserted(() -> assertThat(markOf(trial, 1)).isEqualTo(CrashMark.START));
			assertThat(trial.committed(1)).isZero();
			assertThat(trial.committed(2)).isEqualTo(-1);

			this.fetched.add(1);
			trial.awaitHandled(20);
			QueueApp.eventually().untilAsserted(() -> assertThat(markOf(trial, 1)).isNotEqualTo(CrashMark.START));
		}
	}

	/** Partition 0 is fetched as soon as the lag of partition 1 is known. */
	private Object fetchOnlyChosenPartitions(ConsumerTap.Call call) throws Throwable {
		Consumer<?, ?> consumer = call.consumer();
		if (!call.name().equals("poll")) {
			return call.proceed();
		}
		for (TopicPartition partition : consumer.assignment()) {
			if (partition.partition() == 1 && consumer.currentLag(partition).isPresent()) {
				this.fetched.add(0);
			}
		}
		consumer
			.pause(consumer.assignment().stream().filter((each) -> !this.fetched.contains(each.partition())).toList());
		// A longer poll could fetch partitions right after it has got them.
		call.replace(Duration.class, Duration.ZERO);
		LockSupport.parkNanos(1_000_000);
		return call.proceed();
	}

	private static OwnerMark markOf(Trial trial, int partition) {
		return AckedSetText.read(trial.committed(partition), trial.metadata(partition))
			.map(AckedSetText::mark)
			.orElse(CrashMark.NONE);
	}

}
