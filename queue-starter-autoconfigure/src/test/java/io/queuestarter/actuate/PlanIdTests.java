package io.queuestarter.actuate;

import java.time.Instant;
import java.util.Map;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

import io.queuestarter.jobs.PlanEnds;

import static org.assertj.core.api.Assertions.assertThat;

class PlanIdTests {

	private final PlanId plan = new PlanId("billing", Instant.ofEpochMilli(4711),
			Map.of("action", "replay", "value", "{\"amount\":12}".repeat(10_000)),
			new PlanEnds(Map.of(new TopicPartition("trips-dlq", 3), 88L), Map.of("trips-dlq", Uuid.randomUuid())));

	@Test
	void planIsReadAsItWasWritten() {
		String text = this.plan.text();

		assertThat(text).matches("[a-zA-Z0-9_-]{100,1000}");
		assertThat(PlanId.parse(text)).isEqualTo(this.plan);
	}

	@Test
	void planOfFormatVersion2IsRead() {
		PlanId released = new PlanId("billing", Instant.ofEpochMilli(4711), Map.of("action", "merge"),
				new PlanEnds(Map.of(new TopicPartition("trips-dlq", 3), 88L), Map.of("trips-dlq", new Uuid(1, 2))));

		assertThat(
				PlanId.parse("eJxjYGBgT8rMycnMS2cAAyEQzQjEbInJJZn5eUAWa25qUXoqVJizpCizoFg3JacQoh4sCAJM2BQwQyUjAH3mD64"))
			.isEqualTo(released);
	}

	@Test
	void incompletePlanIsNone() {
		String text = this.plan.text();

		for (int length = 0; length < text.length() - 10; length += 7) {
			assertThat(PlanId.parse(text.substring(0, length))).as(text.substring(0, length)).isNull();
		}
		assertThat(PlanId.parse("trips-dlq!")).isNull();
	}

}
