package io.queuestarter.soak;

import java.util.Map;
import java.util.Properties;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

class SoakOptionsTests {

	@ParameterizedTest
	@CsvSource({ "soak.minutes, 0", "soak.minutes, 10m", "soak.minutes, 1.5", "soak.seed, -1",
			"soak.seed, 99999999999999999999", "soak.rate, ''", "soak.rate, 10001" })
	void wrongValueIsNamedWithItsOption(String option, String value) {
		assertThatIllegalArgumentException().isThrownBy(() -> read(Map.of(option, value)))
			.withMessageStartingWith("-D%s is '%s'. Give a whole number from", option, value);
	}

	@Test
	void runWhoseHistoryWouldNotFitIntoMemoryIsRefused() {
		assertThatIllegalArgumentException()
			.isThrownBy(() -> read(Map.of("soak.minutes", "10000", "soak.rate", "10000")))
			.withMessageContaining("would send 108,000,000,000 records");
	}

	@ParameterizedTest
	@CsvSource({ "1, classic", "2, consumer" })
	void seedChoosesTheGroupProtocol(String seed, String protocol) {
		assertThat(read(Map.of("soak.seed", seed)).groupProtocol()).isEqualTo(protocol);
	}

	private static SoakOptions read(Map<String, String> changes) {
		Properties properties = new Properties();
		properties.putAll(Map.of("soak.minutes", "1", "soak.seed", "1", "soak.rate", "1"));
		properties.putAll(changes);
		return SoakOptions.from(properties);
	}

}
