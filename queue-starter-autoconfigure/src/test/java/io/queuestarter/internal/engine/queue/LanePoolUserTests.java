package io.queuestarter.internal.engine.queue;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.engine.handler.pool.ConnectionPool;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/** What limits claim of a pool with ten connections. */
class LanePoolUserTests {

	@ParameterizedTest
	@CsvSource(textBlock = """
			# configured, now, is lowered, claim
			0,  0,  false, 0
			10, 10, false, 10
			0,  9,  false, 9
			0,  10, true,  0
			20, 10, true,  0
			10, 9,  true,  9
			""")
	void operatorWhoLowersTheLimitAddsNoPermits(int configured, int now, boolean isLowered, int claim) {
		assertThat(new LanePoolUser("billing", () -> now, () -> configured, () -> isLowered).fittingCalls(10))
			.isEqualTo(claim);
	}

	@Test
	void limitThatTakesTheWholePoolIsNamedOnce() {
		LanePoolUser lane = new LanePoolUser("billing", () -> 10, () -> 10, () -> false);
		try (LogLines log = LogLines.of(LanePoolUser.class.getName(), Level.WARN)) {
			lane.uses(new ConnectionPool(this, 11, () -> 0));
			assertThat(log.texts(Level.WARN)).isEmpty();

			lane.uses(new ConnectionPool(this, 10, () -> 0));
			lane.uses(new ConnectionPool(this, 10, () -> 0));

			assertThat(log.texts(Level.WARN)).singleElement().asString().contains("all 10 connections", "to 7");
		}
	}

}
