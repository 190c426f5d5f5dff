package io.queuestarter.internal.base.names;

import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.testkit.Fuzz;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.withinPercentage;

/**
 * Tests for {@link WrittenRate}.
 */
class WrittenRateTests {

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			50                     | 50         | 50
			0                      | 0          | 0
			0.5                    | 0.5        | 0.5
			0,5                    | 0.5        | 0.5
			.5/s                   | 0.5        | 0.5
			0.125                  | 0.125      | 0.125
			1.1250                 | 1.1250     | 1.125
			1.0E-4                 | 0.0001     | 0.0001
			30/m                   | 30/m       | 0.5
			30/MIN                 | 30/m       | 0.5
			30 / minute            | 30/m       | 0.5
			30\u00A0per\u00A0min.  | 30/m       | 0.5
			"30 rpm"               | 30/m       | 0.5
			30r/m                  | 30/m       | 0.5
			1800 requests an hour  | 1800/h     | 0.5
			1 800/hr               | 1800/h     | 0.5
			1'800/h                | 1800/h     | 0.5
			8,640,000/day          | 8640000/d  | 100
			1.800,0/h              | 1800/h     | 0.5
			60K TPM                | 60000/m    | 1000
			1.2M/m                 | 1200000/m  | 20000
			3M TPM                 | 3000000/m  | 50000
			450 per 15 minutes     | 450/15m    | 0.5
			30/60s                 | 30/m       | 0.5
			""")
	void readsRatesAsPeopleTypeThem(String text, String shortForm, double perSecond) {
		assertThat(WrittenRate.parse(text)).hasToString(shortForm).isEqualTo(WrittenRate.parse(shortForm));
		assertThat(WrittenRate.parse(text).perSecond()).isEqualTo(perSecond);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			1,000/h    | because 1,000 may also be a fraction: write 1000, or 1 for the fraction
			1.125      | write 1125, or 1.1250 for the fraction
			1000/M     | a minute or a month
			1000/month | per second, minute, hour or day
			5/0s       | per second, minute, hour or day
			5/ms       | per second, minute, hour or day
			0.5/d      | at least 1/d
			1e13       | at most
			30m        | such as 50, 0.5, 30/m
			30M        | such as 50, 0.5, 30/m
			30m/s      | k for thousands and M for millions
			5 MB/s     | such as 50, 0.5, 30/m
			1.2.3      | such as 50, 0.5, 30/m
			1 5        | such as 50, 0.5, 30/m
			-1         | such as 50, 0.5, 30/m
			NaN        | such as 50, 0.5, 30/m
			''         | such as 50, 0.5, 30/m
			""")
	void namesWhyATextIsNoRate(String text, String cause) {
		assertThatIllegalArgumentException().isThrownBy(() -> WrittenRate.parse(text)).withMessageContaining(cause);
	}

	@ParameterizedTest
	@CsvSource({ "0, 0/s", "50, 50/s", "0.5, 30/m", "0.2777777777777778, 1000/h", "0.0123456, 44.44/h" })
	void showsANumberInTheUnitThatReadsBest(double perSecond, String text) {
		assertThat(WrittenRate.ofPerSecond(perSecond).withUnit()).isEqualTo(text);
	}

	@Test
	void readsWhatItWritesWhateverItWasGiven() {
		Fuzz.check("rates", (fuzz) -> {
			String text = fuzz.damage(fuzz.oneOf(List.of("30/m", "1 000 per 15 min", "0.125", "60k tpm", "1.5e2/d")));
			WrittenRate.tryParse(text).ifPresent((rate) -> {
				assertThat(WrittenRate.parse(rate.toString())).isEqualTo(rate);
				assertThat(WrittenRate.parse(rate.withUnit())).isEqualTo(rate);
				assertThat(WrittenRate.ofPerSecond(rate.perSecond()).perSecond()).isCloseTo(rate.perSecond(),
						withinPercentage(0.1));
			});
		});
	}

}
