package io.queuestarter.internal.engine.crash;

import java.util.stream.IntStream;

import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.ledger.CrashMark;

import static org.assertj.core.api.Assertions.assertThat;

class EvictionsTests {

	private static final TopicPartition TRIPS = new TopicPartition("trips", 0);

	private final Evictions evictions = new Evictions();

	@Test
	void evictionExplainsOneMarkOfItsPartition() {
		CrashMark repeat = CrashMark.START.next();
		this.evictions.add(TRIPS, 7, CrashMark.START);

		assertThat(this.evictions.withoutEviction(new TopicPartition("trips", 1), repeat)).isEqualTo(repeat);
		assertThat(this.evictions.withoutEviction(TRIPS, repeat)).isEqualTo(CrashMark.START);
		assertThat(this.evictions.withoutEviction(TRIPS, repeat)).isEqualTo(repeat);
	}

	@Test
	void endlessEvictionsAtOneOffsetCountAsCrashes() {
		assertThat(IntStream.range(0, 40).filter((count) -> isExcusedAt(7)).max()).hasValue(29);
		assertThat(isExcusedAt(8)).isTrue();
	}

	private boolean isExcusedAt(long watermark) {
		this.evictions.add(TRIPS, watermark, CrashMark.NONE);
		return this.evictions.withoutEviction(TRIPS, CrashMark.START).equals(CrashMark.NONE);
	}

}
