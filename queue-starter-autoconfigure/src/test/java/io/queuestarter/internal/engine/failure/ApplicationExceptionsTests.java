package io.queuestarter.internal.engine.failure;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.http.HttpStatus;

import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.failure.TroubleTests.WithCode;
import io.queuestarter.internal.engine.failure.TroubleTests.WithStatus;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The usual exceptions of applications are no outage, although they resemble those of
 * clients. A false outage would stop the good records behind the bad ones.
 */
class ApplicationExceptionsTests {

	private static final ExceptionTypes DEFAULTS = new ExceptionTypes(List.of(), List.of());

	static Stream<?> isAnOrdinaryFailure() {
		return Stream.of(Named.of("SOAP fault with the default status", new SoapFault(500)),
				Named.of("own answer as a number", new WithStatus(500)),
				Named.of("own answer as text", new WithStatus("500")),
				Named.of("own answer as Spring's status", new WithStatus(HttpStatus.INTERNAL_SERVER_ERROR)),
				Named.of("own answer with headers", new WithHeaders()),
				Named.of("card declined: do not honour", new Declined("530")),
				Named.of("card declined: insufficient funds", new Declined("521")),
				Named.of("card declined: pick up", new Declined("501")),
				Named.of("card declined, as a number", new Declined(530)),
				Named.of("card declined by ISO 8583", new Declined("05")),
				Named.of("product is unavailable", new WithCode(Problem.UNAVAILABLE)),
				Named.of("order was aborted", new WithStatus(Problem.ABORTED)),
				Named.of("offer has expired", new WithCode(Problem.DEADLINE_EXCEEDED)),
				Named.of("voucher is used up", new WithCode(Problem.RESOURCE_EXHAUSTED)),
				Named.of("error number of the application", new WithCode(500)),
				Named.of("state of an order", new WithStatus("UNAVAILABLE")),
				Named.of("flag that nobody has set", new Fluent()));
	}

	@ParameterizedTest
	@MethodSource
	void isAnOrdinaryFailure(Throwable error) {
		assertThat(Stream.of(error, new RuntimeException(error), error).map(DEFAULTS::reasonInHandler))
			.containsOnly(DeadLetterReason.RETRIES_EXHAUSTED);
		assertThat(new ExceptionTypes(List.of(error.getClass().getName()), List.of()).reasonInHandler(error))
			.isEqualTo(DeadLetterReason.OUTAGE);
	}

	static Stream<?> isAnOutage() {
		return Stream.of(Named.of("SOAP fault of a gateway", new SoapFault(503)),
				Named.of("SOAP fault with an outage as its cause", new SoapFault(500).initCause(new WithStatus(502))),
				Named.of("provider's status code", new TroubleTests.Flagged(500, false)),
				Named.of("status other than 500", new WithStatus(HttpStatus.SERVICE_UNAVAILABLE)),
				Named.of("status beside a response's body", new WithBody()),
				Named.of("status of a response by its name", new HttpResponseError()),
				Named.of("response code of HTTP", new Declined(503)), Named.of("the same as text", new Declined("503")),
				Named.of("response code of a proxy", new Declined(522)),
				Named.of("any response code of an HTTP client", new HttpFailure("530")),
				Named.of("constant that names the trouble", new WithCode(Problem.RATE_LIMITED)),
				Named.of("gRPC's code as text", new WithCode("RESOURCE_EXHAUSTED")),
				Named.of("flag beside its fluent setter", new Fluent().retryable()));
	}

	@ParameterizedTest
	@MethodSource
	void isAnOutage(Throwable error) {
		assertThat(DEFAULTS.reasonInHandler(error)).isEqualTo(DeadLetterReason.OUTAGE);
	}

	@Test
	void fluentSettersAreNotCalled() {
		Fluent error = new Fluent();

		DEFAULTS.reasonInHandler(error);

		assertThat(error.isRetryable()).isFalse();
	}

	enum Problem {

		INVALID_ARGUMENT, NOT_FOUND, UNAVAILABLE, ABORTED, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, RATE_LIMITED

	}

	static class SoapFault extends RuntimeException {

		private final int status;

		SoapFault(int status) {
			this.status = status;
		}

		int getStatusCode() {
			return this.status;
		}

	}

	static class Declined extends RuntimeException {

		private final Object code;

		Declined(Object code) {
			this.code = code;
		}

		Object getResponseCode() {
			return this.code;
		}

	}

	static class HttpFailure extends Declined {

		HttpFailure(Object code) {
			super(code);
		}

	}

	static class WithHeaders extends WithStatus {

		WithHeaders() {
			super(500);
		}

		Map<String, String> getHeaders() {
			return Map.of();
		}

	}

	static class HttpResponseError extends WithStatus {

		HttpResponseError() {
			super(500);
		}

	}

	static class WithBody extends WithStatus {

		WithBody() {
			super(500);
		}

		String getResponseBody() {
			return "";
		}

	}

	static class Fluent extends RuntimeException {

		private boolean retryable;

		boolean isRetryable() {
			return this.retryable;
		}

		Fluent retryable() {
			this.retryable = true;
			return this;
		}

		@SuppressWarnings("unchecked")
		<T> T temporary() {
			return (T) retryable();
		}

		RuntimeException throttled() {
			return retryable();
		}

	}

}
