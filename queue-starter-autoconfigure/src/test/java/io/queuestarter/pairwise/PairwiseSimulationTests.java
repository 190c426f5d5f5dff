package io.queuestarter.pairwise;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.testkit.Effort;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

/**
 * Runs the real engine with every pair of features, on one to three instances.
 * {@code -Dqueue.life=<seed>} repeats one life, with its log. {@code -Dqueue.seed=<seed>}
 * sets the first of all.
 */
@ExtendWith(Quiet.class)
class PairwiseSimulationTests {

	private static final Logger LOGGER = LoggerFactory.getLogger("simulation");

	private static final int LIVES = Integer.getInteger("queue.lives", Effort.of(150, 10_000));

	private static final Feature NEWEST = Feature.values()[Feature.values().length - 1];

	private static final int MOST_REPORTED = 10;

	private static final int LIVES_PER_LINE = 200;

	/** Maven buffers the log, but shows this stream at once. */
	private static final PrintStream CONSOLE = new PrintStream(new FileOutputStream(FileDescriptor.err), true);

	@Test
	void rulesHoldInEveryLife() {
		Long only = Long.getLong("queue.life");
		List<String> failures = new ArrayList<>();
		long[] seeds = (only != null) ? new long[] { only } : seeds().toArray();
		int done = 0;

		for (long seed : seeds) {
			try {
				new Life(seed, Feature.valueOf(System.getProperty("queue.last-feature", NEWEST.name()))).run();
			}
			catch (AssertionError ex) {
				LOGGER.error("Life {} failed", seed, ex);
				failures.add(ex.getMessage());
			}
			if (++done % LIVES_PER_LINE == 0) {
				CONSOLE.printf("%d of %d lives have run, %d failed%n", done, seeds.length, failures.size());
			}
		}

		assertThat(failures.stream().limit(MOST_REPORTED)).as("%d lives failed", failures.size()).isEmpty();
	}

	@ParameterizedTest
	@CsvSource(textBlock = """
			# Records of a paused lane that wait for a slot must leave a full side window.
			2495, SMALL_BUFFER
			# They stay if they are most of it.
			2609, SMALL_BUFFER
			# The first records of a side or schedule topic are counted late.
			295, FRESH_FIRST
			483, FRESH_FIRST
			492, FRESH_FIRST
			# Records that the last owner has settled are finished before they are polled.
			2045, FRESH_FIRST
			4096, FRESH_FIRST
			5950, FRESH_FIRST
			8814, FRESH_FIRST
			# Failed copies fill the memory of a side partition.
			5546, FRESH_FIRST
			# Healthy records of the same burst do not end a partial outage.
			159, DEPLOYMENT
			# Nor do records that may still time out, or that were moved before they did.
			346, DEPLOYMENT
			1325, DEPLOYMENT
			# Nor do a few healthy ones behind the hanging records of the last owner.
			643, DEPLOYMENT
			# The next owner learns of the outage from copies.
			172, DEPLOYMENT
			173, DEPLOYMENT
			388, DEPLOYMENT
			# Records that fail do not keep a crash search at one record at a time.
			534, DEPLOYMENT
			# Each kill interrupts the same hanging record.
			23, DEPLOYMENT
			147, DEPLOYMENT
			816, DEPLOYMENT
			2696, DEPLOYMENT
			# The answer to a write comes after the drain.
			2701, DEPLOYMENT
			7582, DEPLOYMENT
			# Only the timeouts before the last one of a record can spare it.
			6143, DEPLOYMENT
			7818, DEPLOYMENT
			# An attempt that a rebalance cancels just before its timeout has none.
			9902, DEPLOYMENT
			# A record that hangs holds the small window of a side partition.
			3003, DEPLOYMENT
			# A bad record is all that a paused circuit has.
			3979, DEPLOYMENT
			# A fault or a row of long delays outlasts the traffic.
			129, DEPLOYMENT
			228, DEPLOYMENT
			272, DEPLOYMENT
			# A slow lane holds a tiny window: in a side partition, or with running records.
			10, TENANT_LIMIT
			811, TENANT_LIMIT
			# Suspects that are slow, or wait for a slot, prolong a crash search.
			1743, RETRY_ALL
			2665, RETRY_ALL
			3036, RETRY_ALL
			# A scheduled copy waits for a slot of another instance.
			8041, RETRY_ALL
			""")
	void rulesHoldInLivesThatOnceFailed(long seed, Feature last) {
		assertThatCode(new Life(seed, last)::run).doesNotThrowAnyException();
	}

	@Test
	void everyPairOfFeaturesMeets() {
		List<Set<Feature>> drawn = seeds().mapToObj((seed) -> new Life(seed, NEWEST).features).toList();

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

}
