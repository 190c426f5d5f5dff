package io.queuestarter.internal.engine.consumer.deferred;

import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Whenever the owner of deferred keys and tenants fails, no record is lost, and the
 * newest of each key runs last.
 */
@Tag("slow")
@Tag("simulation")
class DeferredKeysModelTests {

	private static final int STEPS = 80;

	private static final int SEEDS = Effort.of(4, 24, 2_000);

	@ParameterizedTest
	@EnumSource
	@Variant(of = "faultAfterEveryStepWithTenantsThatShareKeys")
	void faultAfterEveryStep(PartitionModel.Fault fault) {
		check(fault, false);
	}

	@ParameterizedTest
	@EnumSource
	void faultAfterEveryStepWithTenantsThatShareKeys(PartitionModel.Fault fault) {
		check(fault, true);
	}

	/**
	 * The second comes while the partition's reader holds records from after the first.
	 */
	@Test
	void twoTruncationsBeforeTheRestoredOffsetsAreReadLoseNothing() {
		assertThat(run(1_184, 27, PartitionModel.Fault.TRUNCATION_AND_CRASH, true)).isPositive();
	}

	private static void check(PartitionModel.Fault fault, boolean hasTenants) {
		long first = Long.getLong("queue.seed", 0);
		int deferrals = 0;
		for (long seed = first; seed < first + SEEDS; seed++) {
			for (int steps = 1; steps <= STEPS; steps++) {
				deferrals += run(seed, steps, fault, hasTenants);
			}
		}
		assertThat(deferrals).isGreaterThan(STEPS * Math.min(24, SEEDS));
	}

	private static int run(long seed, int steps, PartitionModel.Fault fault, boolean hasTenants) {
		PartitionModel model = new PartitionModel(seed, hasTenants);
		try {
			IntStream.range(0, steps).forEach((step) -> model.step());
			model.inject(fault);
			IntStream.range(0, 20).forEach((step) -> model.step());
			model.finish();
		}
		catch (AssertionError | RuntimeException ex) {
			throw new AssertionError("-Dqueue.seed=" + seed + ", after " + steps + " steps: " + ex.getMessage(), ex);
		}
		return model.deferrals;
	}

}
