package io.queuestarter.internal.engine.failure;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.List;
import java.util.stream.Stream;

import com.fasterxml.jackson.core.JsonParseException;
import io.grpc.Status;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.client.HttpServerErrorException;

import io.queuestarter.internal.engine.copies.DeadLetterReason;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which exceptions look like an outage.
 */
class ExceptionTypesTests {

	private static final ExceptionTypes KNOWN = new ExceptionTypes(List.of(), List.of());

	@ParameterizedTest
	@MethodSource
	void whatHandlersSeeOfAnOutageLooksLikeOne(Exception error) {
		assertThat(KNOWN.reasonOf(error)).isEqualTo(DeadLetterReason.OUTAGE);
		assertThat(KNOWN.reasonOf(new IllegalStateException("payment failed", error)))
			.isEqualTo(DeadLetterReason.OUTAGE);
	}

	static Stream<Exception> whatHandlersSeeOfAnOutageLooksLikeOne() {
		return Stream.of(new ConnectException("refused"), new UncheckedIOException(new IOException("reset")),
				new java.util.concurrent.TimeoutException(), new TimeoutException("no metadata"),
				new SQLTransientConnectionException("pool is empty"),
				new TransactionSystemException("commit", new SQLException("terminated by an administrator", "57P01")),
				new SQLException("cannot execute INSERT in a read-only transaction", "25006"),
				new SQLException("running with the --read-only option", "HY000", 1290),
				new SQLException("too many clients", "53300"), new DataAccessResourceFailureException("no connection"),
				new HttpServerErrorException(HttpStatus.SERVICE_UNAVAILABLE), HttpClientErrorException
					.create(HttpStatus.TOO_MANY_REQUESTS, "", new HttpHeaders(), new byte[0], null));
	}

	@ParameterizedTest
	@MethodSource
	void othersDoNot(Exception error) {
		assertThat(KNOWN.reasonOf(error)).isEqualTo(DeadLetterReason.RETRIES_EXHAUSTED);
		assertThat(KNOWN.reasonOf(new RuntimeException(error))).isEqualTo(DeadLetterReason.RETRIES_EXHAUSTED);
	}

	/** Some are an {@link IOException} by accident. */
	static Stream<Exception> othersDoNot() {
		return Stream.of(new IllegalStateException("no such order"), new NullPointerException(),
				new FileNotFoundException("gone"), new JsonParseException(null, "no JSON"),
				new DataIntegrityViolationException("duplicate key"), new SQLException("duplicate key", "23505"),
				new HttpClientErrorException(HttpStatus.BAD_REQUEST));
	}

	@Test
	void closestTypeDecides() {
		ExceptionTypes types = new ExceptionTypes(List.of(Busy.class.getName()),
				List.of(IllegalStateException.class.getName(), ConnectException.class.getName()));

		assertThat(types.reasonOf(new Busy())).isEqualTo(DeadLetterReason.OUTAGE);
		assertThat(types.reasonOf(new IllegalStateException(""))).isEqualTo(DeadLetterReason.NOT_RETRYABLE);
		assertThat(types.reasonOf(new ConnectException(""))).isEqualTo(DeadLetterReason.NOT_RETRYABLE);
		assertThat(types.reasonOf(new IOException(""))).isEqualTo(DeadLetterReason.OUTAGE);
	}

	@Test
	void closerCauseWinsAndOfEquallyCloseOnesTheOutermost() {
		ExceptionTypes types = new ExceptionTypes(List.of(), List.of(IllegalStateException.class.getName()));

		assertThat(types.reasonOf(new Busy().initCause(new IOException()))).isEqualTo(DeadLetterReason.OUTAGE);
		assertThat(types.reasonOf(new IOException(new IllegalStateException()))).isEqualTo(DeadLetterReason.OUTAGE);
		assertThat(types.reasonOf(new IllegalStateException(new IOException())))
			.isEqualTo(DeadLetterReason.NOT_RETRYABLE);
	}

	@Test
	void messageDecidesWhereTheTypeDoesNot() {
		assertThat(KNOWN.reasonOf(Status.UNAVAILABLE.asException())).isEqualTo(DeadLetterReason.OUTAGE);
		assertThat(KNOWN.reasonOf(Status.NOT_FOUND.asException())).isEqualTo(DeadLetterReason.RETRIES_EXHAUSTED);
		assertThat(KNOWN.reasonOf(new SQLException("Connection is closed"))).isEqualTo(DeadLetterReason.OUTAGE);
		assertThat(KNOWN.reasonOf(new SQLException("No such column"))).isEqualTo(DeadLetterReason.RETRIES_EXHAUSTED);
	}

	@Test
	void circleOfCausesEnds() {
		IllegalStateException outer = new IllegalStateException("outer");
		outer.initCause(new IllegalArgumentException("inner", outer));

		assertThat(KNOWN.reasonOf(outer)).isEqualTo(DeadLetterReason.RETRIES_EXHAUSTED);
	}

	@Test
	void exceptionThatDoesNotTellItsCauseIsJudgedByItself() {
		assertThat(KNOWN.reasonOf(new Silent())).isEqualTo(DeadLetterReason.OUTAGE);
	}

	static class Busy extends IllegalStateException {

		private static final long serialVersionUID = 1L;

	}

	static final class Silent extends IOException {

		private static final long serialVersionUID = 1L;

		@Override
		public synchronized Throwable getCause() {
			throw new UnsupportedOperationException("no cause");
		}

		@Override
		public String getMessage() {
			throw new UnsupportedOperationException("no message");
		}

	}

}
