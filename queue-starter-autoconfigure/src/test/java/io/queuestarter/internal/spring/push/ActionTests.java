package io.queuestarter.internal.spring.push;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import io.grpc.Status;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.spring.push.Answer.Verdict;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/** What a service says with {@code kafka-action}, over HTTP and gRPC. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
class ActionTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(30);

	private final HttpService http = new HttpService();

	private final GrpcService grpc = new GrpcService();

	private final Endpoint toHttp = new HttpEndpoint(PushUrl.of(URI.create(this.http.url())), () -> null);

	private final Endpoint toGrpc = GrpcEndpoint.of(PushUrl.of(URI.create(this.grpc.url())), () -> null, TIMEOUT);

	@AfterAll
	void stop() {
		this.toHttp.close();
		this.toGrpc.close();
		this.http.close();
		this.grpc.close();
	}

	/** A semicolon separates the values of repeated headers. */
	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			Retry         | RETRY      | RETRY
			retry         | RETRY      | RETRY
			' RETRY '     | RETRY      | RETRY
			stash         | BAD_RECORD | BAD_RECORD
			SKIP          | DONE       | DONE
			retry;Retry   | RETRY      | RETRY
			'skip, Skip'  | DONE       | DONE
			;retry        | RETRY      | RETRY
			retry;        | RETRY      | RETRY
			''            | DONE       | BAD_RECORD
			later         | FAILED     | FAILED
			"Skip"        | FAILED     | FAILED
			Skip;Retry    | FAILED     | FAILED
			Retry;Skip    | FAILED     | FAILED
			'Skip, Stash' | FAILED     | FAILED
			""")
	void actionDecidesOverTheStatus(String actions, Verdict ofSuccess, Verdict ofRefusal) throws Exception {
		List<String> values = List.of(actions.split(";", -1));

		assertThat(overHttp(200, "Kafka-Action", values).verdict()).isEqualTo(ofSuccess);
		assertThat(overHttp(400, "kafka-action", values).verdict()).isEqualTo(ofRefusal);
		assertThat(overGrpc(Status.OK, values).verdict()).isEqualTo(ofSuccess);
		assertThat(overGrpc(Status.INVALID_ARGUMENT, values).verdict()).isEqualTo(ofRefusal);
	}

	@Test
	void failureNamesTheUnknownWordAndTheKnownOnes() throws Exception {
		assertThat(overHttp(200, "kafka-action", List.of("later")).failure()).hasMessageContainingAll("200", "'later'",
				"Retry, Stash or Skip");
	}

	@Test
	void actionInAnHttpTrailerFailsBecauseItCannotBeRead() throws Exception {
		assertThat(overHttp(200, "Trailer", List.of("Server-Timing, Kafka-Action")).failure())
			.hasMessageContaining("as a header");
		assertThat(overHttp(200, "Trailer", List.of("Server-Timing")).failure()).isNull();
	}

	@Test
	void actionInTheHeadersOfAGrpcResponseCounts() throws Exception {
		this.grpc.answering((call) -> call.withHeader("kafka-action", "retry", Status.OK));

		assertThat(send(this.toGrpc).verdict()).isEqualTo(Verdict.RETRY);
	}

	private Answer overHttp(int status, String header, List<String> values) throws Exception {
		this.http.answering((exchange) -> {
			exchange.getResponseHeaders().put(header, values);
			HttpService.status(status).handle(exchange);
		});
		return send(this.toHttp);
	}

	private Answer overGrpc(Status status, List<String> values) throws Exception {
		this.grpc.answering((call) -> {
			values.forEach((value) -> call.with("kafka-action", value, status));
			return status;
		});
		return send(this.toGrpc);
	}

	private static Answer send(Endpoint endpoint) throws Exception {
		Attempt attempt = mock();
		given(attempt.remaining()).willReturn(TIMEOUT);
		Map<String, String> headers = Map.of(RequestHeaders.GROUP, "billing", RequestHeaders.TOPIC, "trips");
		return endpoint.send(new Endpoint.Request(headers, new byte[1], attempt, () -> {
		})).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
	}

}
