package io.queuestarter.internal.engine.failure;

import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.transaction.TransactionSystemException;

import io.queuestarter.internal.engine.copies.DeadLetterReason;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An outage is found wherever a library has put it.
 */
class HiddenCausesTests {

	private final ExceptionTypes types = new ExceptionTypes(List.of(), List.of(ArithmeticException.class.getName()));

	@ParameterizedTest
	@CsvSource({ "57P01, OUTAGE", "23505, RETRIES_EXHAUSTED" })
	void hiddenErrorDecidesIfTheCausesDoNot(String state, DeadLetterReason reason) {
		SQLException hidden = new SQLException("First", state);
		TransactionSystemException rollback = new TransactionSystemException("Rollback failed");
		rollback.initApplicationException(new IllegalStateException(hidden));
		SQLException batch = new SQLException("Batch failed");
		batch.setNextException(hidden);
		Exception composite = new IllegalStateException("Several errors");
		composite.addSuppressed(hidden);
		Exception decided = new ArithmeticException();
		decided.addSuppressed(hidden);

		assertThat(Stream.of(rollback, batch, composite).map(RuntimeException::new).map(this.types::reasonInHandler))
			.containsOnly(reason);
		assertThat(this.types.reasonInHandler(decided)).isEqualTo(DeadLetterReason.NOT_RETRYABLE);
	}

}
