package io.queuestarter.internal.actuate.command;

import java.time.Instant;
import java.util.Map;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

import io.queuestarter.internal.control.jobs.model.PlanEnds;
import io.queuestarter.upgrade.StoredText;

/** Plan ids for the recorded data of releases. */
public final class PlanSamples {

	private PlanSamples() {
	}

	public static Stream<StoredText<?>> all() {
		return Stream.of("lane", "kind").map((condition) -> {
			PlanId plan = new PlanId("billing", Instant.EPOCH, Map.of("action", "purge", "toMove", "7", condition, "x"),
					new PlanEnds(Map.of(new TopicPartition("trips-dlq", 0), 9L), Map.of("trips-dlq", new Uuid(1, 2))));
			return new StoredText<>("plan: " + condition, plan, plan::text, PlanId::parse);
		});
	}

}
