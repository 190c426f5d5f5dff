package io.queuestarter.internal.engine.failure;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

import io.grpc.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.http.HttpStatus;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.server.ResponseStatusException;

import io.queuestarter.internal.engine.failure.AttemptFailure.Kind;
import io.queuestarter.troubles.Scene;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Exceptions of unknown libraries are classified by the facts that they carry.
 * {@code ClientExceptionsTests} has those of real clients.
 */
class TroubleTests {

	private static final ExceptionTypes DEFAULTS = new ExceptionTypes(List.of(), List.of());

	static Stream<Throwable> passingTroubleIsAnOutage() {
		return Stream.of(new WithStatus(503), new WithStatus(522), new WithStatus(408), new WithStatus("502"),
				new WithStatus(Optional.of(500)), new WithStatus(OptionalInt.of(500)),
				new WithStatus(HttpStatus.BAD_GATEWAY), new WithResponse(new Response(503)), new Generated(503, null),
				new Flagged(503, false), new Flagged(400, true), new SmtpFailure(451),
				new WithCode("TransientTransactionError"), new SQLException("deadlock", "40P01"),
				new SQLException("not serializable", "40001"), new SQLException("lock wait", "HY000", 1205),
				new OfIo(404), new Broken(), new RedisFailure("READONLY You can't write against a read only replica."),
				Status.ABORTED.asException(), Status.UNKNOWN.withCause(new ConnectException()).asRuntimeException(),
				new WithStatus(200).initCause(new ConnectException()),
				new Flagged(0, false).initCause(new WithStatus(503)),
				new WithStatus(503).initCause(new FileNotFoundException()));
	}

	@ParameterizedTest
	@MethodSource
	void passingTroubleIsAnOutage(Throwable error) {
		assertThat(classify(DEFAULTS, new RuntimeException(error))).returns(Kind.OUTAGE, AttemptFailure::kind)
			.returns(false, AttemptFailure::isThrottled);
	}

	static Stream<Throwable> throttlingIsAnOutageThatLowersTheLimit() {
		Exception several = new IllegalStateException();
		several.addSuppressed(new WithStatus(429));
		return Stream.of(new WithStatus(429), new OfIo(429), new SmtpFailure(421), new WithCode("rate_limit_exceeded"),
				new WithCode("ThrottlingException"), new SQLException("too many clients", "53300"),
				Status.RESOURCE_EXHAUSTED.asException(), new HttpClientErrorException(HttpStatus.TOO_MANY_REQUESTS),
				several);
	}

	@ParameterizedTest
	@MethodSource
	void throttlingIsAnOutageThatLowersTheLimit(Throwable error) {
		assertThat(classify(DEFAULTS, new RuntimeException(error))).returns(Kind.OUTAGE, AttemptFailure::kind)
			.returns(true, AttemptFailure::isThrottled);
	}

	static Stream<Throwable> permanentErrorsAndLookalikesAreOrdinaryFailures() {
		return Stream.of(new WithStatus(400), new WithStatus(402), new WithStatus(409), new WithStatus(550),
				new WithStatus(5030), new WithStatus(null), new WithStatus(Seat.UNAVAILABLE), new Flagged(404, false),
				new Generated(404, "503"), new SmtpFailure(550), new SmtpFailure(503), new WithCode(503),
				new WithCode("429"), new WithCode("NON_RETRYABLE"), new WithCode("NOT_THROTTLED"),
				new WithCode("card_decline_rate_limit_exceeded"), new WithResponse(new WithCode(503)),
				new SQLException("duplicate key", "23505", 503), new SQLException("deferred constraint", "40002"),
				new RedisFailure("BUSYGROUP name already exists"), new IllegalStateException("BUSY 503"),
				new ResponseStatusException(HttpStatus.INTERNAL_SERVER_ERROR), new SeatUnavailableException(),
				Status.INTERNAL.asException());
	}

	@ParameterizedTest
	@MethodSource
	void permanentErrorsAndLookalikesAreOrdinaryFailures(Throwable error) {
		assertThat(classify(DEFAULTS, error).kind()).isEqualTo(Kind.OTHER);
	}

	@Test
	void responseOfTheJdksClientIsReadThroughItsInterface() throws Exception {
		try (Scene scene = new Scene()) {
			HttpRequest request = HttpRequest.newBuilder(scene.http((exchange) -> Scene.answer(exchange, 503, "{}")))
				.build();
			HttpResponse<Void> response = HttpClient.newHttpClient()
				.send(request, HttpResponse.BodyHandlers.discarding());
			assertThat(classify(DEFAULTS, new WithResponse(response)).kind()).isEqualTo(Kind.OUTAGE);
		}
	}

	@Test
	void settingsOutrankTheFacts() {
		ExceptionTypes strict = new ExceptionTypes(List.of(), List.of(Exception.class.getName()));
		ExceptionTypes patient = new ExceptionTypes(List.of(WithStatus.class.getName()), List.of());

		assertThat(classify(strict, new WithStatus(429)).kind()).isEqualTo(Kind.NOT_RETRYABLE);
		assertThat(classify(strict, new SQLException("deadlock", "40P01")).kind()).isEqualTo(Kind.NOT_RETRYABLE);
		assertThat(classify(patient, new WithStatus(404)).kind()).isEqualTo(Kind.OUTAGE);
	}

	private static AttemptFailure classify(ExceptionTypes types, Throwable error) {
		return new FailureClassifier(types).classify(error, true,
				new RecordHistory(0, 0, Duration.ZERO, Duration.ZERO, false, false));
	}

	enum Seat {

		FREE, UNAVAILABLE

	}

	private record Response(int status) {
	}

	static class SeatUnavailableException extends RuntimeException {

	}

	static class RedisFailure extends RuntimeException {

		RedisFailure(String message) {
			super(message);
		}

	}

	/** Only its flag can be read. */
	static class Broken extends RuntimeException {

		int getStatusCode() {
			throw new AssertionError("No response");
		}

		Object getResponse() {
			return this;
		}

		boolean isTransient() {
			return true;
		}

	}

	static class WithStatus extends RuntimeException {

		private final Object status;

		WithStatus(Object status) {
			this.status = status;
		}

		Object getStatus() {
			return this.status;
		}

	}

	static class WithCode extends RuntimeException {

		private final Object code;

		WithCode(Object code) {
			this.code = code;
		}

		Object getCode() {
			return this.code;
		}

	}

	static class WithResponse extends RuntimeException {

		private final Object response;

		WithResponse(Object response) {
			this.response = response;
		}

		Object response() {
			return this.response;
		}

	}

	static class Generated extends Exception {

		private final int code;

		private final String body;

		Generated(int code, String body) {
			this.code = code;
			this.body = body;
		}

		int getCode() {
			return this.code;
		}

		String getResponseBody() {
			return this.body;
		}

	}

	static class Flagged extends RuntimeException {

		private final int status;

		private final boolean retryable;

		Flagged(int status, boolean retryable) {
			this.status = status;
			this.retryable = retryable;
		}

		int statusCode() {
			return this.status;
		}

		boolean retryable() {
			return this.retryable;
		}

	}

	static class SmtpFailure extends RuntimeException {

		private final int status;

		SmtpFailure(int status) {
			this.status = status;
		}

		int getStatusCode() {
			return this.status;
		}

	}

	static class OfIo extends IOException {

		private final int status;

		OfIo(int status) {
			this.status = status;
		}

		int getStatusCode() {
			return this.status;
		}

	}

}
