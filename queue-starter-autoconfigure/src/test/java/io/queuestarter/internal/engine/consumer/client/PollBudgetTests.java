package io.queuestarter.internal.engine.consumer.client;

import org.apache.kafka.common.errors.WakeupException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class PollBudgetTests {

	private static final long MILLI = 1_000_000;

	@ParameterizedTest
	@CsvSource(useHeadersInDisplayName = true, textBlock = """
			processors, others, their wait, wanted, granted
			1,          0,      0,          1,      1
			2,          15,     5,          5,      5
			2,          25,     5,          5,      20
			2,          25,     5,          1,      4
			8,          25,     5,          5,      5
			2,          199,    5,          5,      250
			2,          29,     50,         5,      5
			2,          65,     50,         50,     100
			2,          199,    500,        5,      5
			2,          199,    5,          0,      0
			2,          199,    5,          5000,   5000
			""")
	void shortPollsGrowWithThoseOfTheOtherConsumers(int processors, int others, long theirs, long wanted,
			long granted) {
		PollBudget budget = new PollBudget(processors);

		assertThat(pollBeside(budget, others, theirs * MILLI, wanted * MILLI)).isEqualTo(granted * MILLI);
		assertThat(budget.isExceeded()).isFalse();
	}

	@Test
	void failedPollsNoLongerCount() {
		PollBudget budget = new PollBudget(2);
		for (int count = 0; count < 100; count++) {
			assertThatExceptionOfType(WakeupException.class).isThrownBy(() -> budget.poll(MILLI, (nanos) -> {
				throw new WakeupException();
			}));
		}

		assertThat(pollBeside(budget, 0, 0, MILLI)).isEqualTo(MILLI);
	}

	private static long pollBeside(PollBudget budget, int others, long theirs, long wanted) {
		return (others == 0) ? budget.poll(wanted, Long::valueOf)
				: budget.poll(theirs, (nanos) -> pollBeside(budget, others - 1, theirs, wanted));
	}

}
