package io.queuestarter.internal.actuate.command;

import java.time.Instant;
import java.util.Map;

import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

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

}
