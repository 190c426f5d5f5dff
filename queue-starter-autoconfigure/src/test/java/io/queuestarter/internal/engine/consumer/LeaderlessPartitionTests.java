package io.queuestarter.internal.engine.consumer;

import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Cluster;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * One of the partitions that an instance is assigned has no leader.
 */
@Tag("slow")
class LeaderlessPartitionTests {

	@Test
	void othersStartAndItFollowsWhenItsBrokerIsBack() {
		try (Cluster cluster = Cluster.of(3, Map.of())) {
			String topic = "leaderless";
			// The group must exist to have a coordinator.
			TopicPartition any = new TopicPartition(cluster.newTopic("any", 1), 0);
			cluster.ask((admin) -> admin.alterConsumerGroupOffsets(topic, Map.of(any, new OffsetAndMetadata(0))).all());
			int down = (cluster.coordinator(topic) + 1) % 3;
			cluster.ask((admin) -> admin
				.createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(down), 1, List.of((down + 1) % 3)))
					.configs(Map.of("min.insync.replicas", "1"))))
				.all());
			cluster.send(topic, 2, 20);
			OffsetRanges.Builder settled = new OffsetRanges.Builder();
			settled.add(5, 9);
			OffsetAndMetadata commit = new OffsetAndMetadata(0,
					new AckedSetCodec().encode(0, new AckedSet(settled.build(), 10)).text());
			cluster.ask(
					(admin) -> admin
						.alterConsumerGroupOffsets(topic,
								Map.of(new TopicPartition(topic, 0), commit, new TopicPartition(topic, 1), commit))
						.all());
			cluster.stop(down);

			try (QueueApp app = QueueApp.of(Charges.class)
				.with("topic", topic)
				.with("spring.kafka.bootstrap-servers", cluster.bootstrap())
				.start()) {
				Charges.awaitHandled(5, app);

				cluster.start(down);

				RigService.patiently().until(() -> cluster.committed(topic, topic) == 20);
				assertThat(Charges.handled(app)).hasSize(10);
			}
		}
	}

}
