package io.queuestarter.internal.spring.push;

import java.time.Duration;
import java.time.Instant;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

class RetryAfterTests {

	@ParameterizedTest
	@CsvSource(delimiter = '|',
			value = { "120 | 120", "0 | 0", "0000000000007 | 7", "99999999999999999999 | 2147483647",
					"Fri, 06 Nov 2026 08:49:37 GMT | 37", "Friday, 06-Nov-26 08:49:37 GMT | 37",
					"Fri Nov  6 08:49:37 2026 | 37", "Mon Nov 16 08:49:00 2026 | 864000",
					"Sunday, 06-Nov-16 08:49:37 GMT | 0", "Mon, 6 Nov 2026 09:49:37 +0100 | 37",
					"2026-11-06T08:49:37Z | 37", "2026-11-06 08:49:37 |", "-1 |", "12.0 | 12", "1.5 | 1.5", "1,5 |",
					"soon |", "Fri, 06 Nov 2026 08:49:37 GMT or later |" })
	void secondsAndEachFormOfADateAreRead(String text, Double seconds) {
		assertThat(RetryAfter.of(text, Instant.parse("2026-11-06T08:49:00Z")))
			.isEqualTo((seconds != null) ? Duration.ofMillis(Math.round(seconds * 1000)) : null);
	}

}
