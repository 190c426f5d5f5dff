package io.queuestarter.internal.actuate.command;

import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.Map;

import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.names.Deflated;
import io.queuestarter.internal.control.jobs.model.PlanEnds;
import io.queuestarter.testkit.Fuzz;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Properties of {@link PlanId}.
 */
class PlanIdTests {

	@Test
	void damagedIdIsNeverAnotherPlan() {
		Fuzz.check("plan ids", (fuzz) -> {
			PlanId plan = new PlanId(fuzz.text(), Instant.ofEpochMilli(fuzz.number()), Map.of(fuzz.text(), fuzz.text()),
					new PlanEnds(fuzz.offsets(), Map.of("trips", new Uuid(1, fuzz.number()))));

			assertThat(PlanId.parse(plan.text())).isEqualTo(plan);
			assertThat(PlanId.parse(fuzz.damage(plan.text()))).isIn(plan, null);
		});
	}

	/** Release 7 ignores unknown parameters of a plan, but refuses further bytes. */
	@Test
	void planWithAConditionThatRelease7LacksHasAFurtherByte() throws IOException {
		PlanId known = planWith("lane");
		PlanId unknown = planWith("kind");

		assertThat(bytesOf(unknown)).hasSize(bytesOf(known).length + 1);
		assertThat(PlanId.parse(unknown.text())).isEqualTo(unknown);
	}

	private static PlanId planWith(String condition) {
		return new PlanId("billing", Instant.EPOCH, Map.of("action", "purge", condition, "x"),
				new PlanEnds(Map.of(), Map.of()));
	}

	private static byte[] bytesOf(PlanId plan) throws IOException {
		try (InputStream packed = Deflated.read(plan.text())) {
			return packed.readAllBytes();
		}
	}

}
