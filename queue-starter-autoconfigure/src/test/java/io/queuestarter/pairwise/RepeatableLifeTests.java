package io.queuestarter.pairwise;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A seed is one life, in any JVM. Otherwise a failure could not be repeated.
 */
@ExtendWith(Quiet.class)
class RepeatableLifeTests {

	private static final int LIVES = Integer.getInteger("queue.traces", Effort.of(2, 10, 300));

	/** Sets and hashes have another order in the second JVM, and its stack is shorter. */
	@Test
	@Tag("slow")
	@Variant(of = "otherRetryDelaysLeaveTheTrafficAsItIs")
	void anotherJvmHasTheSameTraces(@TempDir Path folder) throws IOException {
		List<List<String>> traces;
		try (ChildJvm other = ChildJvm.start(OtherJvm.class, folder.resolve("log"),
				List.of(folder.toString(), Integer.toString(LIVES)))) {
			traces = LongStream.rangeClosed(1, LIVES).mapToObj(RepeatableLifeTests::trace).toList();
			Awaitility.await().atMost(Duration.ofSeconds(120 + LIVES)).until(() -> !other.isAlive());
		}

		for (int seed = 1; seed <= LIVES; seed++) {
			List<String> here = traces.get(seed - 1);
			List<String> there = Files.readAllLines(folder.resolve(seed + ".txt"));
			int line = Arrays.mismatch(here.toArray(), there.toArray());
			assertThat(here).anyMatch((event) -> event.contains("commit"));
			assertThat(around(there, line)).as("Life %d, at line %d", seed, line).isEqualTo(around(here, line));
		}
	}

	private static List<String> around(List<String> trace, int line) {
		return (line < 0) ? List.of() : trace.subList(Math.max(0, line - 3), Math.min(trace.size(), line + 2));
	}

	private static List<String> trace(long seed) {
		Life life = new Life(seed);
		life.world.history.isDetailed = true;
		life.run();
		return life.world.history.trace();
	}

	@Test
	void otherRetryDelaysLeaveTheTrafficAsItIs() {
		Life one = new Life(3, 1);
		Life other = new Life(3, 2);

		one.run();
		other.run();

		assertThat(other.world.history.trace()).isNotEqualTo(one.world.history.trace());
		assertThat(traffic(other)).isEqualTo(traffic(one));
	}

	private static List<String> traffic(Life life) {
		return life.world.trips.stream()
			.map((trip) -> String.join(" ", trip.name(), trip.key, trip.tenant, trip.lane, "" + trip.retryAfter))
			.toList();
	}

	@Test
	void failureHasItsCommandAndTheHistoryOfItsRecord() {
		Life life = new Life(3);
		life.world.later(Scenario.MILLIS + 20_000,
				() -> life.world.rules.require(false, "Planted: %s", life.world.trips.get(0)));

		assertThatExceptionOfType(AssertionError.class).isThrownBy(life::run)
			.withMessageContainingAll("Planted", "-Dtest=PairwiseSimulationTests -Dqueue.life=3",
					"instance 1 has started", "-0@0 is sent with key", "-0@0 starts on instance")
			.withMessageNotContaining("-0@1 ");
	}

	/** The second JVM. */
	public static final class OtherJvm {

		private OtherJvm() {
		}

		/**
		 * Writes the traces into a folder. The lives run in reverse and with their log,
		 * so that neither earlier lives nor the log can matter.
		 */
		public static void main(String[] arguments) throws IOException {
			ChildJvm.endWithParent();
			for (long seed = Long.parseLong(arguments[1]); seed >= 1; seed--) {
				Files.write(Path.of(arguments[0], seed + ".txt"), trace(seed));
			}
		}

	}

}
