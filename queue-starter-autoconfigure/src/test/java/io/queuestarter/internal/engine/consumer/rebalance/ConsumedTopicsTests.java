package io.queuestarter.internal.engine.consumer.rebalance;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.eq;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/** Which partitions without an offset count as added. */
class ConsumedTopicsTests {

	@Test
	void deniedTopicKeepsNoOtherFromStarting() {
		Consumer<?, ?> consumer = mock();
		given(consumer.subscription()).willReturn(Set.of("trips", "denied"));
		given(consumer.partitionsFor(eq("denied"), any())).willThrow(new TopicAuthorizationException(Set.of("denied")));
		given(consumer.partitionsFor(eq("trips"), any()))
			.willReturn(List.of(new PartitionInfo("trips", 0, null, null, null)));
		given(consumer.committed(any(), any(Duration.class)))
			.willReturn(Map.of(new TopicPartition("trips", 0), new OffsetAndMetadata(3)));
		ConsumedTopics topics = new ConsumedTopics(consumer, true);

		topics.run(0);

		assertThat(topics.among(List.of(new TopicPartition("trips", 1), new TopicPartition("denied", 0))))
			.containsExactly(new TopicPartition("trips", 1));
	}

}
