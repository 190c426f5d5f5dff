package io.queuestarter.internal.spring.push;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.oauth2.client.registration.ClientRegistration;
import org.springframework.security.oauth2.client.registration.ClientRegistrationRepository;
import org.springframework.security.oauth2.core.AuthorizationGrantType;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/**
 * Certificates and tokens for an endpoint.
 */
@Tag("broker")
class PushSecurityTests {

	private static final String PUSH = "kafka-queue.listeners.billing.push.";

	@Test
	void certificateOfTheBundleIsTrusted(@TempDir Path folder) throws Exception {
		String topic = Broker.newTopic("push", 1);
		Broker.send(topic, null, "one");
		Path store = keyStore(folder);
		HttpsServer server = HttpsServer.create(new InetSocketAddress("localhost", 0), 0);
		server.setHttpsConfigurator(new HttpsConfigurator(context(store)));
		List<String> bodies = serve(server, "/");
		QueueApp.Builder app = app(Object.class, topic,
				"https://localhost:" + server.getAddress().getPort() + "/trips");
		try (QueueApp strict = app.start()) {
			QueueApp.eventually().until(() -> strict.queue("billing").figures().retryWaiting() == 1);
			assertThat(bodies).isEmpty();
		}
		Path certificate = folder.resolve("server.pem");
		keytool(store, "-exportcert", "-rfc", "-file", certificate.toString());
		try (QueueApp trusting = app.with("spring.ssl.bundle.pem.billing.truststore.certificate", certificate.toUri())
			.with(PUSH + "ssl-bundle", "billing")
			.start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			assertThat(bodies).containsExactly("one");
			assertThat(DeadLetter.count(topic + "-dlq")).isZero();
		}
		finally {
			server.stop(0);
		}
	}

	@Test
	void requestsCarryTheTokenOfTheClientAndARevokedOneIsReplaced() throws IOException {
		String topic = Broker.newTopic("push", 1);
		Broker.sendNumbers(topic, 1, 20);
		HttpServer server = HttpServer.create(new InetSocketAddress("localhost", 0), 0);
		AtomicInteger issued = new AtomicInteger();
		Set<String> accepted = ConcurrentHashMap.newKeySet();
		server.createContext("/token", (exchange) -> {
			String number = "{\"access_token\":\"secret-" + issued.incrementAndGet()
					+ "\",\"token_type\":\"Bearer\",\"expires_in\":3600}";
			byte[] token = number.getBytes(StandardCharsets.UTF_8);
			exchange.getResponseHeaders().set("Content-Type", "application/json");
			exchange.sendResponseHeaders(200, token.length);
			exchange.getResponseBody().write(token);
			exchange.close();
		});
		server.createContext("/trips", (exchange) -> {
			String token = exchange.getRequestHeaders().getFirst("Authorization");
			boolean isRevoked = token.equals("Bearer secret-1");
			if (!isRevoked) {
				accepted.add(token);
			}
			exchange.sendResponseHeaders(isRevoked ? 401 : 204, -1);
			exchange.close();
		});
		server.start();
		String url = "http://localhost:" + server.getAddress().getPort();
		try (QueueApp app = app(Clients.class, topic, url + "/trips").with("token.url", url + "/token")
			.with(PUSH + "oauth2-registration", "billing")
			.start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 20);
			assertThat(accepted).isNotEmpty().allMatch((token) -> token.startsWith("Bearer secret-"));
		}
		finally {
			server.stop(0);
		}
	}

	@Test
	void unknownClientFailsStartup() {
		assertThatThrownBy(
				() -> app(Object.class, "push", "http://localhost:1/").with(PUSH + "oauth2-registration", "none")
					.start())
			.hasStackTraceContaining("push.oauth2-registration is 'none'");
	}

	private static List<String> serve(HttpServer server, String path) {
		List<String> bodies = new CopyOnWriteArrayList<>();
		server.createContext(path, (exchange) -> {
			bodies.add(new String(exchange.getRequestBody().readAllBytes()));
			exchange.sendResponseHeaders(204, -1);
			exchange.close();
		});
		server.start();
		return bodies;
	}

	private static Path keyStore(Path folder) throws IOException, InterruptedException {
		Path store = folder.resolve("store.p12");
		keytool(store, "-genkeypair", "-keyalg", "EC", "-dname", "CN=localhost", "-ext", "SAN=dns:localhost");
		return store;
	}

	private static void keytool(Path store, String... arguments) throws IOException, InterruptedException {
		List<String> command = new ArrayList<>(
				List.of(Path.of(System.getProperty("java.home"), "bin", "keytool").toString()));
		command.addAll(List.of(arguments));
		command.addAll(List.of("-alias", "server", "-storetype", "PKCS12", "-storepass", "changeit", "-keystore",
				store.toString()));
		assertThat(new ProcessBuilder(command).inheritIO().start().waitFor()).isZero();
	}

	private static SSLContext context(Path store) throws IOException, GeneralSecurityException {
		KeyStore keys = KeyStore.getInstance("PKCS12");
		try (InputStream in = Files.newInputStream(store)) {
			keys.load(in, "changeit".toCharArray());
		}
		KeyManagerFactory managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
		managers.init(keys, "changeit".toCharArray());
		SSLContext context = SSLContext.getInstance("TLS");
		context.init(managers.getKeyManagers(), null, null);
		return context;
	}

	private static QueueApp.Builder app(Class<?> configuration, String topic, String url) {
		return QueueApp.of(configuration)
			.with("kafka-queue.listeners.billing.group", topic)
			.with(PUSH + "topics", topic)
			.with(PUSH + "url", url);
	}

	@Configuration(proxyBeanMethods = false)
	static class Clients {

		@Bean
		ClientRegistrationRepository clients(@Value("${token.url}") String url) {
			// As one that reads a database, it builds a new registration each time.
			return (id) -> ClientRegistration.withRegistrationId("billing")
				.clientId("queue")
				.clientSecret("password")
				.authorizationGrantType(AuthorizationGrantType.CLIENT_CREDENTIALS)
				.tokenUri(url)
				.build();
		}

	}

}
