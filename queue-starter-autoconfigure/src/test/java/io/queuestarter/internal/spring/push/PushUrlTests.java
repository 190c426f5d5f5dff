package io.queuestarter.internal.spring.push;

import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

class PushUrlTests {

	@ParameterizedTest
	@CsvSource({ "http://billing_api:9001/a_b?c=%20d, billing_api, http://127.0.0.1:9001/a_b?c=%20d",
			"grpc://shop_billing_1.shop_default, shop_billing_1.shop_default, grpc://127.0.0.1",
			"http://_billing:/, _billing, http://127.0.0.1/" })
	void hostMayHaveAnUnderscore(String text, String host, String atAddress) throws Exception {
		PushUrl url = url(text);

		assertThat(url.hasUnderscore()).isTrue();
		assertThat(url.host()).isEqualTo(host);
		assertThat(url.at(InetAddress.getByName("127.0.0.1"))).hasToString(atAddress);
		assertThat(url.at(InetAddress.getByName("::1")).getHost()).isEqualTo("[0:0:0:0:0:0:0:1]");
	}

	@ParameterizedTest
	@ValueSource(strings = { "http://billing:9001/a_b", "http://[::1]:9001", "https://billing-api" })
	void otherHostsAreLeftToTheClient(String text) {
		assertThat(url(text).hasUnderscore()).isFalse();
	}

	@ParameterizedTest
	@ValueSource(strings = { "http://user:secret@billing_api/", "http://my_user@billing/", "http://billing_api:70000",
			"http://billing_api:port", "http://1.2.3.4.5", "//billing_api", "http:/a_b" })
	void urlWithoutAServerOrWithAUserIsRefused(String text) {
		assertThat(url(text)).isNull();
	}

	@ParameterizedTest
	@CsvSource({ "https://BILLING:443/test?a, true", "https://billing:8443/trips, false",
			"http://billing:443/trips, false", "grpcs://billing, false", "https://billing.test/trips, false",
			"https://test.billing/trips, false" })
	void serverIsSchemeHostAndPort(String other, boolean isSame) {
		assertThat(url(other).hasServerOf(url("https://billing/trips"))).isEqualTo(isSame);
	}

	@ParameterizedTest
	@CsvSource({ "https://hooks.example/services/T0/s3cret?token=s3cret, https://hooks.example",
			"http://billing:9001?s3cret, http://billing:9001", "http://ann:s3cret@billing/s3cret, http://***@billing",
			"hooks.example/s3cret, hooks.example" })
	void onlyTheServerIsNamed(String url, String shown) {
		assertThat(Text.server(URI.create(url))).isEqualTo(shown);
	}

	@Test
	void answerHasNoPathEvenIfItsBodyQuotesIt() throws Exception {
		Attempt attempt = mock();
		given(attempt.remaining()).willReturn(Duration.ofMinutes(1));
		try (HttpService service = new HttpService().answering((exchange) -> {
			byte[] body = ("Cannot POST " + exchange.getRequestURI()).getBytes(StandardCharsets.UTF_8);
			exchange.sendResponseHeaders(404, body.length);
			exchange.getResponseBody().write(body);
			exchange.close();
		});
				Endpoint endpoint = new HttpEndpoint(
						url("http://localhost:" + service.port() + "/hooks/s3cret?t=s3cret"), () -> null)) {
			Answer answer = endpoint.send(new Endpoint.Request(Map.of(), new byte[1], attempt, () -> {
			})).get(1, TimeUnit.MINUTES);

			assertThat(answer.text())
				.isEqualTo("POST http://localhost:" + service.port() + " answered 404: Cannot POST ***?***");
		}
	}

	@Test
	void secretIsHiddenAlthoughAnAnswerEscapesOrShortensThePath() {
		assertThat(url("https://hooks.example.com/api/T0/Xy8-s3cret?t=an0therone")
			.hiddenIn("\\/api\\/T0\\/Xy8-s3cret %2FXy8-s3cret, no token an0therone"))
			.isEqualTo("\\/api\\/T0\\/*** %2F***, no token ***");
	}

	@Test
	@Variant(of = "ChangingQueuesTests#queuesChangeUnderLoadOnTwoInstancesWithoutLossOrRepetition")
	void grpcReachesTheAddressOfAHostWithAnUnderscore() throws Exception {
		Attempt attempt = mock();
		given(attempt.remaining()).willReturn(Duration.ofMinutes(1));
		// This JVM cannot be told what billing_api stands for.
		try (GrpcService service = new GrpcService();
				Endpoint endpoint = GrpcEndpoint.of(
						new PushUrl(URI.create("grpc://billing_api:" + service.port()), "127.0.0.1", service.port()),
						() -> null, Duration.ofMinutes(1))) {
			Answer answer = endpoint
				.send(new Endpoint.Request(Map.of(RequestHeaders.GROUP, "billing", RequestHeaders.TOPIC, "trips"),
						new byte[1], attempt, () -> {
						}))
				.get(1, TimeUnit.MINUTES);

			assertThat(answer.verdict()).isEqualTo(Answer.Verdict.DONE);
		}
	}

	private static PushUrl url(String text) {
		return PushUrl.of(URI.create(text));
	}

}
