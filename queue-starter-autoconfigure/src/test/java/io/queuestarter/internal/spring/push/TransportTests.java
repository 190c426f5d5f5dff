package io.queuestarter.internal.spring.push;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.net.ssl.SSLSession;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.ssl.SslBundleRegistrar;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundleKey;
import org.springframework.boot.ssl.SslBundleRegistry;
import org.springframework.boot.ssl.SslOptions;
import org.springframework.boot.ssl.SslStoreBundle;
import org.springframework.util.function.ThrowingSupplier;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Relay;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** Trouble on the way is not the record's fault. */
@Tag("slow")
class TransportTests {

	private final PushApp push = new PushApp();

	private final HttpService http = new HttpService();

	@AfterEach
	void stop() {
		this.http.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "http", "grpc" })
	@Variant(of = "recordsThatNeverGetAConnectionWait")
	void connectionsThatAreDroppedSilentlyAreReplaced(String scheme) {
		try (GrpcService grpc = new GrpcService();
				Relay relay = new Relay();
				QueueApp app = this.push.to(scheme + "://127.0.0.1:" + relay.port())
					.with(PushApp.QUEUE + "timeout", "3s")
					.start()) {
			relay.to(scheme.equals("http") ? this.http.port() : grpc.port());
			// Leaves more idle connections than ten records have attempts.
			CyclicBarrier together = new CyclicBarrier(40);
			this.http.answering((exchange) -> {
				((ThrowingSupplier<Integer>) together::await).get();
				HttpService.status(204).handle(exchange);
			});
			this.push.send(40);
			this.push.deadLettersAt(40);
			this.http.answering(HttpService.status(204));

			relay.forget();
			this.push.send(10);

			assertThat(this.push.deadLettersAt(50)).isZero();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "https", "grpc" })
	void recordsThatNeverGetAConnectionWait(String scheme) {
		try (Relay relay = new Relay();
				QueueApp app = this.push.to(scheme + "://127.0.0.1:" + relay.port())
					.with(PushApp.QUEUE + "timeout", "200ms")
					.start()) {
			relay.to(this.http.port());
			relay.stall();
			this.push.send("one");
			this.push.send("");

			QueueApp.eventually().until(() -> app.queue("billing").outcomes().retriedCount() > 10);
			assertThat(this.push.deadLettersAt(0)).isZero();
		}
	}

	@Test
	void tokenServerThatHangsIsAnOutage() {
		try (HttpService tokens = new HttpService().hanging();
				QueueApp app = withTokens(tokens).with(PushApp.QUEUE + "timeout", "1s").start()) {
			this.push.send(10);
			QueueApp.eventually().until(() -> app.queue("billing").outcomes().retriedCount() >= 40);

			tokens.answering(HttpService.token("abc", 3600));

			assertThat(this.push.deadLettersAt(10)).isZero();
			assertThat(tokens.requests()).hasSizeLessThan(4);
		}
	}

	@ParameterizedTest
	@ValueSource(ints = { 60, 0 })
	@Variant(of = "tokenIsRenewedBeforeItExpires")
	void recordsShareOneTokenRequest(int seconds) {
		this.push.send(250);

		try (HttpService tokens = new HttpService().answering(HttpService.token("abc", seconds));
				QueueApp app = withTokens(tokens).start()) {
			this.push.deadLettersAt(250);
			this.push.send(10);
			this.push.deadLettersAt(260);

			assertThat(tokens.requests()).hasSize(1);
			assertThat(this.http.requests()).extracting((request) -> request.header("Authorization"))
				.containsOnly("Bearer abc");
		}
	}

	@Test
	void tokenIsRenewedBeforeItExpires() {
		try (HttpService tokens = new HttpService().answering(HttpService.token("old", 2));
				QueueApp app = withTokens(tokens).start()) {
			this.push.send(1);
			this.push.deadLettersAt(1);
			tokens.answering(HttpService.token("new", 3600));

			QueueApp.eventually().pollInterval(Duration.ofMillis(200)).until(() -> {
				this.push.send(1);
				return this.http.requests()
					.stream()
					.anyMatch((request) -> request.header("Authorization").equals("Bearer new"));
			});
			assertThat(tokens.requests()).hasSize(2);
		}
	}

	private QueueApp.Builder withTokens(HttpService tokens) {
		return this.push.to(PushSecurityTests.Clients.class, this.http.url())
			.with("token.url", tokens.url())
			.with(PushApp.QUEUE + "push.oauth2-registration", "billing");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|',
			value = { "503 | EEEE, dd-MMM-yy HH:mm:ss 'GMT' |", "429 | EEE MMM ppd HH:mm:ss yyyy |",
					"500 | EEE, dd MMM yyyy HH:mm:ss 'GMT' | Retry", "200 | EEE, dd MMM yyyy HH:mm:ss 'GMT' | Retry" })
	@Variant(of = "statusDecidesEvenIfTheBodyIsCutOffOrStalls")
	void retryAfterIsHonoured(int status, String format, String action) {
		AtomicReference<Instant> due = new AtomicReference<>();
		this.http.answering((exchange) -> {
			due.set(Instant.now().plusSeconds(3).truncatedTo(ChronoUnit.SECONDS));
			this.http.answering(HttpService.status(204));
			HttpService
				.status(status, "Retry-After",
						DateTimeFormatter.ofPattern(format, Locale.US).withZone(ZoneOffset.UTC).format(due.get()),
						"kafka-action", Objects.toString(action, ""))
				.handle(exchange);
		});
		this.push.send("one");

		try (QueueApp app = this.push.to(this.http.url()).start()) {
			assertThat(this.push.deadLettersAt(1)).isZero();
			assertThat(this.http.requests()).hasSize(2)
				.last()
				.satisfies((request) -> assertThat(request.time()).isAfter(due.get().minusMillis(50)));
		}
	}

	@ParameterizedTest
	@CsvSource({ "200, true, 0", "200, false, 0", "400, true, 1", "431, false, 1" })
	void statusDecidesEvenIfTheBodyIsCutOffOrStalls(int status, boolean isCut, int dead) {
		this.http.answering((exchange) -> {
			exchange.sendResponseHeaders(status, 100);
			exchange.getResponseBody().write(Broker.bytes("half"));
			exchange.getResponseBody().flush();
			if (isCut) {
				throw new IOException("Closes the connection");
			}
		});
		this.push.send("one");

		try (QueueApp app = this.push.to(this.http.url()).start()) {
			assertThat(this.push.deadLettersAt(1)).isEqualTo(dead);
			assertThat(this.http.requests()).hasSize(1);
		}
	}

	@Test
	void headersFollowHttpAndTheBindingsOfCloudEvents() {
		this.push.send("forwarded", "Authorization", "Bearer abc", "note", "50% \"off\"", "evil", "a\r\nAdded: b",
				"padded", " a", "transfer-encoding", "chunked");
		this.push.send("structured", "content-type", "Application/CloudEvents+json", "ce_id", "1");
		this.push.send("binary", "ce_datacontenttype", "text/xml", "ce_anameofmorethantwentycharacters", "a b");
		this.push.send("both", "ce_datacontenttype", "text/xml", "content-type", "text/plain");

		try (QueueApp app = this.push.to(this.http.url())
			.with(PushApp.QUEUE + "push.forward-headers", "authorization,note,evil,padded,transfer-encoding")
			.start()) {
			assertThat(this.push.deadLettersAt(4)).isZero();
			Map<String, HttpService.Request> sent = this.http.requests()
				.stream()
				.collect(Collectors.toMap(HttpService.Request::body, Function.identity()));
			assertThat(Stream.of("Authorization", "note", "evil", "padded", "Added", "transfer-encoding")
				.map(sent.get("forwarded")::header))
				.containsExactly("Bearer abc", "50% \"off\"", "a%0D%0AAdded:%20b", "%20a", null, null);
			assertThat(sent.get("structured").headers().keySet()).noneMatch((name) -> name.startsWith("Ce-"));
			assertThat(sent.get("structured").header("content-type")).isEqualTo("Application/CloudEvents+json");
			assertThat(Stream.of("content-type", "ce-datacontenttype", "ce-anameofmorethantwentycharacters")
				.map(sent.get("binary")::header)).containsExactly("text/xml", null, "a%20b");
			assertThat(Stream.of("content-type", "ce-datacontenttype").map(sent.get("both")::header))
				.containsExactly("text/plain", null);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "https", "grpcs" })
	void bundleIsFollowedWithItsAliasOptionsAndReload(String scheme, @TempDir Path folder) throws Exception {
		Keys keys = Keys.create(folder, "localhost", "first", "second");
		String cipher = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
		Function<String, SslBundle> bundle = (alias) -> SslBundle.of(
				SslStoreBundle.of(keys.store(), Keys.PASSWORD, keys.store()), SslBundleKey.of(null, alias),
				SslOptions.of(Set.of(cipher), Set.of("TLSv1.2")));
		try (HttpService https = new HttpService(keys.server());
				GrpcService grpc = new GrpcService("localhost", 0, keys.grpcServer());
				QueueApp app = this.push
					.to(scheme + "://localhost:" + (scheme.equals("https") ? https.port() : grpc.port()))
					.with(PushApp.QUEUE + "push.ssl-bundle", "billing")
					.prepare((context) -> context.registerBean(SslBundleRegistrar.class,
							() -> (registry) -> registry.registerBundle("billing", bundle.apply("first"))))
					.start()) {
			this.push.send("one");
			this.push.deadLettersAt(1);

			app.bean(SslBundleRegistry.class).updateBundle("billing", bundle.apply("second"));
			this.push.send("two");
			this.push.deadLettersAt(2);

			List<SSLSession> sessions = Stream
				.concat(https.requests().stream().map(HttpService.Request::tls),
						grpc.calls().stream().map(GrpcService.Call::tls))
				.toList();
			assertThat(sessions).map(Keys::clientOf).containsExactly("CN=first", "CN=second");
			assertThat(sessions).map(SSLSession::getCipherSuite).containsOnly(cipher);
		}
	}

}
