package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.LoggerFactory;

import io.queuestarter.testkit.Effort;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs the real engine with every pair of features, on one to three instances.
 * {@code -Dqueue.life=<seed>} repeats one life, with its log.
 */
@ExtendWith(Quiet.class)
class PairwiseSimulationTests {

	private static final int LIVES = Integer.getInteger("queue.lives", Effort.of(150, 10_000));

	private static final int MOST_REPORTED = 10;

	@Test
	void rulesHoldInEveryLife() {
		Long only = Long.getLong("queue.life");
		List<String> failures = new ArrayList<>();

		for (long seed : (only != null) ? new long[] { only } : seeds().toArray()) {
			try {
				new Life(seed).run();
			}
			catch (AssertionError ex) {
				LoggerFactory.getLogger("simulation").error("Life {} failed", seed, ex);
				failures.add(ex.getMessage());
			}
		}

		assertThat(failures.stream().limit(MOST_REPORTED)).as("%d lives failed", failures.size()).isEmpty();
	}

	@Test
	void everyPairOfFeaturesMeets() {
		List<Set<Feature>> drawn = seeds().mapToObj((seed) -> new Life(seed).features).toList();

		for (Feature one : Feature.values()) {
			for (Feature other : Feature.values()) {
				assertThat(drawn.stream().anyMatch((features) -> features.contains(one) && features.contains(other)))
					.as("%s meets %s", one, other)
					.isEqualTo(!one.excludes(other));
			}
		}
	}

	private static LongStream seeds() {
		return LongStream.rangeClosed(1, LIVES);
	}

}
