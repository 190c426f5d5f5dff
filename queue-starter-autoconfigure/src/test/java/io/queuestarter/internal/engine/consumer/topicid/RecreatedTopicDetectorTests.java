package io.queuestarter.internal.engine.consumer.topicid;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import org.apache.kafka.common.KafkaFuture;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.cluster.PendingDescriptions;
import io.queuestarter.internal.engine.consumer.intake.IntakeCounts;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;

class RecreatedTopicDetectorTests {

	@Test
	void finalCommitAsksForAnIdThatNoEarlierCommitHad() {
		List<String> asked = new ArrayList<>();
		RecreatedTopicDetector watch = new RecreatedTopicDetector(new TopicIdTracker("orders", (names) -> {
			asked.addAll(names);
			return new PendingDescriptions(KafkaFuture.completedFuture("cluster"), Map.of());
		}));
		Dispatcher<Delivery> dispatcher = new Dispatcher<>(1, 0, Runnable::run, (task, slot) -> true, () -> {
		});
		OwnedPartition unchanged = new OwnedPartition(Records.range(dispatcher), null, 0, new IntakeCounts("test"));

		watch.confirm(List.of(unchanged), List.of());

		assertThat(asked).containsExactly(unchanged.id().topic());
	}

}
