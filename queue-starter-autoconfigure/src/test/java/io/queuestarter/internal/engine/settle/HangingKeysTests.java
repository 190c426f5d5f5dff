package io.queuestarter.internal.engine.settle;

import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * How long a key is remembered after a timeout has dead-lettered its record.
 */
class HangingKeysTests {

	private final HangingKeys keys = new HangingKeys();

	@ParameterizedTest
	@CsvSource({ "129, true", "130, false" })
	void keyHangsAgainIfItsNextAttemptBeganWithinOneTimeout(long started, boolean hangsAgain) {
		this.keys.deadLettered("a", 100);

		assertThat(this.keys.hangsAgain("a", started, started + 30)).isEqualTo(hangsAgain);
		assertThat(this.keys.hangsAgain("a", started, started + 30)).as("a second time").isFalse();
	}

	@Test
	void onlyTheLatestThousandKeysAreRemembered() {
		IntStream.rangeClosed(0, 1_000).forEach((key) -> this.keys.deadLettered(key, 100));

		assertThat(this.keys.hangsAgain(0, 100, 130)).isFalse();
		assertThat(this.keys.hangsAgain(1, 100, 130)).isTrue();
	}

}
