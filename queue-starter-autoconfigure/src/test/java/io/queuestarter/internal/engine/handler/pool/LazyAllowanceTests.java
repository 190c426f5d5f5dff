package io.queuestarter.internal.engine.handler.pool;

import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link LazyAllowance}.
 */
class LazyAllowanceTests {

	private final LazyAllowance allowance = new LazyAllowance();

	@Test
	void transactionsThatHaveConnectionsGetNone() {
		IntStream.rangeClosed(1, 7).forEach((open) -> assertThat(end(open, open, 0)).isZero());
	}

	@Test
	void fallsOnlyIfThePoolStaysBusy() {
		assertThat(end(7, 1, 0)).isEqualTo(3);
		assertThat(end(10, 10, 1_000)).isEqualTo(3);
		assertThat(end(10, 10, 1_199)).isEqualTo(3);
		assertThat(end(10, 10, 1_200)).isEqualTo(2);
	}

	@Test
	void secondConnectionEndsItForAHundredTransactions() {
		end(7, 1, 0);
		this.allowance.secondConnectionRequested();
		IntStream.range(1, 100).forEach((number) -> assertThat(end(7, 1, 0)).isZero());
		assertThat(end(7, 1, 0)).isEqualTo(3);
	}

	private int end(int open, int active, long millis) {
		this.allowance.transactionEnds(new ConnectionPool(this, 10, () -> active), open, true, millis * 1_000_000);
		return this.allowance.transactions();
	}

}
