package io.queuestarter.internal.engine.settle;

import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

class RetryBudgetTests {

	private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

	private final RetryBudget budget = new RetryBudget(0);

	@ParameterizedTest
	@CsvSource({ "1000, 0", "1200, 1", "100000, 60" })
	void burstOfFailedRetriesSpreadsFurtherOnesForAWhile(int failed, int seconds) {
		IntStream.range(0, failed).forEach((number) -> this.budget.retryFailed(0));
		assertThat(this.budget.spreadNanos(0)).isEqualTo(seconds * SECOND);
		assertThat(this.budget.spreadNanos(seconds * SECOND)).isZero();
	}

	@Test
	void twoHundredFailedRetriesASecondAreFree() {
		IntStream.range(0, 20_000).forEach((number) -> this.budget.retryFailed(number * SECOND / 200));
		assertThat(this.budget.spreadNanos(100 * SECOND)).isZero();
	}

}
