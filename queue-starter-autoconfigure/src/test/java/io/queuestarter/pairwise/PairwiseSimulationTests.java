package io.queuestarter.pairwise;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.testkit.Effort;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

/**
 * Runs the real engine with every pair of features, on one to three instances.
 * {@code -Dqueue.life=<seed>} repeats one life, with its log. {@code -Dqueue.seed=<seed>}
 * sets the first of all. Without variants, it ends once each pair has met.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class PairwiseSimulationTests {

	private static final Logger LOGGER = LoggerFactory.getLogger("simulation");

	/** In fewer lives, a rule may apply too rarely by chance. */
	private static final int USUAL_LIVES = 80;

	private static final int LIVES = Integer.getInteger("queue.lives", Effort.of(USUAL_LIVES, 10_000));

	private static final boolean IS_SHORT = !Effort.HAS_VARIANTS && LIVES == USUAL_LIVES;

	private static final int MOST_REPORTED = 10;

	private static final int LIVES_PER_LINE = 200;

	/** Maven buffers the log, but shows this stream at once. */
	private static final PrintStream CONSOLE = new PrintStream(new FileOutputStream(FileDescriptor.err), true);

	@Test
	void rulesHoldInEveryLifeAndNoneIsBlind() {
		Long only = Long.getLong("queue.life");
		long[] required = (only != null) ? new long[] { only } : requiredSeeds().toArray();
		long[] seeds = (only != null || IS_SHORT) ? required : withCalmLives(required);
		List<String> failures = new ArrayList<>();
		Coverage coverage = new Coverage();
		Coverage withFaults = Coverage.ofLivesWithFaults();
		int done = 0;
		for (long seed : seeds) {
			if (done >= required.length && ((seed < 0) ? coverage : withFaults).blindRules().isEmpty()) {
				continue;
			}
			Life life = new Life(seed);
			try {
				life.run();
			}
			catch (AssertionError ex) {
				LOGGER.error("Life {} failed", seed, ex);
				failures.add(ex.getMessage());
			}
			coverage.add(life.world.rules.coverage);
			if (seed >= 0) {
				withFaults.add(life.world.rules.coverage);
			}
			if (++done % LIVES_PER_LINE == 0) {
				CONSOLE.printf("%d of %d lives have run, %d failed%n", done, seeds.length, failures.size());
			}
		}
		LOGGER.info("In {} lives:\n{}\nIn those with faults:\n{}", done, coverage, withFaults);
		if (!failures.isEmpty()) {
			fail("%d lives failed%n%n%s", failures.size(),
					failures.stream().limit(MOST_REPORTED).collect(Collectors.joining("\n\n")));
		}
		if (seeds.length >= USUAL_LIVES) {
			assertThat(coverage.blindRules()).as("Rules that have gone blind:%n%s%n", coverage).isEmpty();
			assertThat(withFaults.blindRules()).as("Rules that are blind under faults:%n%s%n", withFaults).isEmpty();
		}
	}

	@Test
	void everyPairOfFeaturesMeets() {
		List<Set<Feature>> drawn = requiredSeeds().mapToObj((seed) -> new Scenario(seed).firstFeatures).toList();
		for (Feature one : Feature.values()) {
			for (Feature other : Feature.values()) {
				assertThat(drawn.stream().anyMatch((features) -> features.contains(one) && features.contains(other)))
					.as("%s meets %s", one, other)
					.isEqualTo(!one.excludes(other));
			}
		}
	}

	private static LongStream seeds() {
		return LongStream.iterate(Long.getLong("queue.seed", 1), (seed) -> seed + 1).limit(LIVES);
	}

	/**
	 * The plainest lives with faults follow the required ones, and then calm lives. Each
	 * kind runs only while its own floor is missed.
	 */
	private static long[] withCalmLives(long[] required) {
		LongStream unused = seeds().map((seed) -> seed + LIVES);
		LongStream further = LongStream.concat(plainestFirst(unused), seeds().map((seed) -> -seed));
		return LongStream.concat(LongStream.of(required), further).distinct().toArray();
	}

	/** Few features mean few exemptions, so the rules apply more often. */
	private static LongStream plainestFirst(LongStream seeds) {
		return seeds.boxed()
			.sorted(Comparator.comparing((seed) -> new Scenario(seed).firstFeatures.size()))
			.mapToLong(Long::longValue);
	}

	/** A short run takes the seed that adds most pairs, until none adds any. */
	private static LongStream requiredSeeds() {
		if (!IS_SHORT) {
			return seeds();
		}
		Map<Long, Set<Set<Feature>>> newPairs = new TreeMap<>();
		seeds().forEach((seed) -> newPairs.put(seed, pairsOf(new Scenario(seed).firstFeatures)));
		LongStream.Builder taken = LongStream.builder();
		while (!newPairs.isEmpty()) {
			long best = Collections.max(newPairs.keySet(), Comparator.comparing((seed) -> newPairs.get(seed).size()));
			taken.add(best);
			Set<Set<Feature>> met = newPairs.remove(best);
			newPairs.values().forEach((pairs) -> pairs.removeAll(met));
			newPairs.values().removeIf(Set::isEmpty);
		}
		return taken.build().sorted();
	}

	private static Set<Set<Feature>> pairsOf(Set<Feature> features) {
		Set<Set<Feature>> pairs = new HashSet<>();
		features.forEach((one) -> features.forEach((other) -> pairs.add(EnumSet.of(one, other))));
		return pairs;
	}

}
