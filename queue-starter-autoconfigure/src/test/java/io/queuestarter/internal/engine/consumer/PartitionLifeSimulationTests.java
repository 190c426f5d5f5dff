package io.queuestarter.internal.engine.consumer;

import java.util.SplittableRandom;

import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;

import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Seeds;

import static org.assertj.core.api.Assertions.assertThatCode;

/**
 * Many lives of partitions that a seed makes up: rebalances, crashes, failed commits,
 * lost tails; each step is compared with a naive model. {@code -Dqueue.life=<seed>}
 * repeats one life.
 */
@Tag("slow")
@Tag("simulation")
class PartitionLifeSimulationTests {

	private static final int STEPS = 2_000;

	private final LoggingSystem logging = LoggingSystem.get(getClass().getClassLoader());

	@BeforeEach
	void silence() {
		this.logging.setLogLevel("io.queuestarter", LogLevel.OFF);
	}

	@AfterEach
	void speak() {
		this.logging.setLogLevel("io.queuestarter", null);
	}

	@Test
	void nothingIsLostAndWhatIsCommittedStaysSettled() {
		SplittableRandom random = Seeds.random("PartitionLifeSimulationTests");
		Long life = Long.getLong("queue.life");
		int lives = (life != null) ? 1 : Effort.of(25, 5_000);
		SoftAssertions softly = new SoftAssertions();
		for (int i = 0; i < lives; i++) {
			long seed = (life != null) ? life : random.nextLong();
			LoggerFactory.getLogger("simulation").info("Life {} of {}: -Dqueue.life={}", i + 1, lives, seed);
			softly.check(() -> new Simulation(seed).run(STEPS));
		}
		softly.assertAll();
	}

	@ParameterizedTest
	@CsvSource(textBlock = """
			# Another owner's commit differs from the own last one only in its leader epoch.
			-8629893034752826559
			# A pause of one partition makes room for the others.
			-4036012601751054572
			9147199976842490620
			# A retry must run alone also after a pause of its partition.
			5316629259529039735
			# A partition stays paused until the next upkeep.
			5605098549548883057
			9079167206698268742
			""")
	void theSameHoldsInLivesThatOnceFailed(long seed) {
		assertThatCode(() -> new Simulation(seed).run(STEPS)).doesNotThrowAnyException();
	}

}
