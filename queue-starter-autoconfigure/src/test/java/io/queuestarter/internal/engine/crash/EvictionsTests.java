package io.queuestarter.internal.engine.crash;

import java.util.stream.IntStream;

import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class EvictionsTests {

	private static final TopicPartition TRIPS = new TopicPartition("trips", 0);

	private final Evictions evictions = new Evictions();

	@Test
	void evictionExplainsOneMarkOfItsPartition() {
		this.evictions.add(TRIPS, 7);

		assertThat(this.evictions.takeExcuse(new TopicPartition("trips", 1))).isFalse();
		assertThat(this.evictions.takeExcuse(TRIPS)).isTrue();
		assertThat(this.evictions.takeExcuse(TRIPS)).isFalse();
	}

	@Test
	void endlessEvictionsAtOneOffsetCountAsCrashes() {
		assertThat(IntStream.range(0, 40).filter((count) -> isExcusedAt(7)).max()).hasValue(29);
		assertThat(isExcusedAt(8)).isTrue();
	}

	private boolean isExcusedAt(long watermark) {
		this.evictions.add(TRIPS, watermark);
		return this.evictions.takeExcuse(TRIPS);
	}

}
