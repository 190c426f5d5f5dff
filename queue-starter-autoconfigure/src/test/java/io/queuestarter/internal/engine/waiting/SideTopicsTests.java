package io.queuestarter.internal.engine.waiting;

import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class SideTopicsTests {

	private final SideTopics topics = new SideTopics("{topic}-retry", "trips"::equals);

	private final Map<String, Integer> partitions = Map.of("trips", 2, "trips-retry", 2, "trips-retry-scheduled", 16);

	@Test
	void eachSidePartitionAndEachEightSchedulePartitionsGoWithOneSourcePartition() {
		assertThat(place(Set.of())).hasSize(18)
			.containsEntry("trips-retry-1", "trips-1")
			.containsEntry("trips-retry-scheduled-7", "trips-0")
			.containsEntry("trips-retry-scheduled-8", "trips-1");
	}

	@Test
	void partitionOfAnotherMemberIsLeftAlone() {
		assertThat(place(Set.of(new TopicPartition("trips-retry", 1)))).hasSize(17).doesNotContainKey("trips-retry-1");
	}

	@Test
	void deniedTopicIsWithdrawnAtOnce() {
		place(Set.of());

		this.topics.deny("trips-retry-scheduled", true);

		assertThat(this.topics.sourcePartitions()).hasSize(2);
	}

	private Map<String, String> place(Set<TopicPartition> taken) {
		this.topics.markForReading("trips-retry-scheduled");
		this.topics.assignToSourcePartitions(this.partitions::get, taken);
		return this.topics.sourcePartitions()
			.entrySet()
			.stream()
			.collect(Collectors.toMap((place) -> place.getKey().toString(), (place) -> place.getValue().toString()));
	}

}
