package io.queuestarter.internal.spring.push;

import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.io.ClassPathResource;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Two instances of the built jar on the company rig share one file, which changes while
 * they run.
 */
@Tag("slow")
class ProxyJarTests {

	private static final String[] SMALL = ChildJvm.OPTIONS.toArray(String[]::new);

	@TempDir
	private Path folder;

	@Test
	@Variant(of = "ChangingQueuesTests#queuesChangeUnderLoadOnTwoInstancesWithoutLossOrRepetition")
	void twoInstancesFollowTheirFile() throws Exception {
		RigService billing = RigService.on(CompanyRig.standard()).grantAll();
		RigService ratings = RigService.on(CompanyRig.standard()).grant(billing.name(), (resource, operation) -> true);
		writeLoginJar();
		Path hosts = Files.writeString(this.folder.resolve("hosts"), "127.0.0.1 localhost billing.test billing_api\n");
		Keys keys = Keys.create(this.folder.resolve("keys"), "localhost");
		try (HttpService http = new HttpService().answering(HttpService.status(422));
				HttpService https = new HttpService(keys.server());
				HttpService tokens = new HttpService().answering(HttpService.token("abc", 3600));
				GrpcService grpc = new GrpcService()) {
			String first = queue(Charges.ID, billing, "http://billing_api:" + http.port());
			ProxyJar.write(this.folder, file(billing, first));
			try (ProxyJar open = new ProxyJar(this.folder, with(hosts));
					ProxyJar guarded = new ProxyJar(this.folder,
							with(hosts, "--spring.security.user.name=ops", "--spring.security.user.password=ops",
									"--kafka-queue.dlq.show-payloads=when-authorized"))) {
				billing.send("bad", 2);
				List.of(open, guarded).forEach(ProxyJar::awaitStart);
				billing.awaitCommitted(2);
				assertAccess(open, guarded);
				assertLargeBodiesAreRefused(open, guarded);

				String second = queue("ratings", ratings, https.url())
						+ """
								        ssl-bundle: ratings
								        oauth2-registration: ratings
								      retry.side-topic: "{topic}-%s-retry"
								spring.ssl.bundle.jks.ratings.truststore: { location: "%s", password: changeit }
								spring.security.oauth2.client:
								  provider.ratings.token-uri: %s
								  registration.ratings: { client-id: proxy, client-secret: secret, authorization-grant-type: client_credentials }
								"""
							.formatted(Charges.ID, keys.file().toUri(), tokens.url());
				String good = file(billing, queue(Charges.ID, billing, "grpc://billing.test:" + grpc.port()) + second);
				ProxyJar.write(this.folder, good);
				List.of(open, guarded)
					.forEach(
							(proxy) -> proxy.awaitLine("added: [ratings], changed: [" + Charges.ID + "], removed: []"));
				ratings.send("rating", 10);
				ratings.awaitCommitted(10);
				assertThat(https.requests()).extracting((request) -> request.header("Authorization"))
					.hasSize(10)
					.containsOnly("Bearer abc");

				Http.Answer merge = guarded.actuator()
					.as("ops")
					.post("queuedlq/" + Charges.ID,
							Map.of("action", "merge", "dryRun", false, "confirm", billing.deadLetters()));
				assertThat(merge.status()).as(merge.body()).isBetween(200, 202);
				RigService.patiently()
					.untilAsserted(() -> assertThat(grpc.headers("kafka-retrycount")).containsExactly("1", "1"));

				assertRefusals(open, good);
				billing.send("good", 4);
				billing.awaitCommitted(6);
				assertNewAddressIsCalled(billing, grpc, hosts);

				ProxyJar.write(this.folder, file(billing, second) + "server.shutdown: immediate\n");
				open.awaitLine("removed: [" + Charges.ID + "]");
				open.awaitLine("[server.shutdown] apply only after a restart");
				assertThat(open.actuator().get("prometheus").body())
					.contains("queue=\"ratings\"", "configuration_refused 0")
					.doesNotContain("\"" + Charges.ID + "\"");
				assertThat(open.actuator().get("queues/" + Charges.ID).status()).isEqualTo(404);
				assertThat(billing.rig().denials(billing.name())).isEmpty();
			}
		}
	}

	private static void assertAccess(ProxyJar open, ProxyJar guarded) throws Exception {
		String queue = "queues/" + Charges.ID;
		Map<String, String> pause = Map.of("action", "pause");
		for (String path : List.of("health/liveness", "health/readiness", "prometheus")) {
			assertThat(List.of(open, guarded)).allMatch((proxy) -> proxy.actuator().get(path).status() == 200, path);
		}
		assertThat(open.actuator().get("queueui").body()).contains("<html");
		assertThat(open.actuator().get(queue).status()).isEqualTo(200);
		assertThat(open.actuator().post(queue, pause).body()).contains("403", "spring.security.user.password");
		assertThat(open.actuator().delete("queuejobs/any").status()).isEqualTo(403);
		assertThat(guarded.actuator().get(queue).status()).isEqualTo(401);
		assertThat(guarded.actuator().as("user").post(queue, pause).status()).isEqualTo(401);
		assertThat(guarded.actuator().as("ops").post(queue, Map.of("action", "check")).status()).isEqualTo(200);
		assertThat(guarded.actuator().as("ops").get(queue + "/access").at("/payloads")).isEqualTo("true");
		HttpRequest form = HttpRequest
			.newBuilder(URI.create("http://localhost:" + guarded.port() + "/actuator/" + queue))
			.header("Authorization", "Basic b3BzOm9wcw==")
			.header("Origin", "http://other.example")
			.POST(HttpRequest.BodyPublishers.noBody())
			.build();
		assertThat(HttpClient.newHttpClient().send(form, HttpResponse.BodyHandlers.discarding()).statusCode())
			.isEqualTo(403);
	}

	private static void assertLargeBodiesAreRefused(ProxyJar open, ProxyJar guarded) throws IOException {
		String chunked = "Transfer-Encoding: chunked\r\n\r\n35a4e900\r\n" + "x".repeat(20_000);
		String announced = "Content-Length: 900000000\r\n\r\n";
		for (String request : List.of("GET /actuator/health/liveness", "POST /actuator/queues/charges", "PUT /none")) {
			for (String type : List.of("application/json", "application/x-www-form-urlencoded")) {
				for (ProxyJar proxy : List.of(open, guarded)) {
					assertThat(List.of(status(proxy, request, type, chunked), status(proxy, request, type, announced)))
						.as(request + " " + type)
						.containsOnly("413");
				}
			}
		}
		assertThat(status(guarded, "POST /actuator/queues/charges", "application/json",
				"Authorization: Basic b3BzOm9wcw==\r\n" + announced))
			.isEqualTo("413");
		assertThat(guarded.actuator()
			.as("ops")
			.post("queues/charges", Map.of("action", "pause", "reason", "x".repeat(1_000_000)))
			.status()).isEqualTo(400);
	}

	/** Sends only the beginning of a request. */
	private static String status(ProxyJar proxy, String request, String type, String rest) throws IOException {
		try (Socket socket = new Socket("127.0.0.1", Integer.parseInt(proxy.port()))) {
			socket.setSoTimeout(30_000);
			socket.getOutputStream()
				.write(Broker.bytes(request + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: " + type + "\r\n" + rest));
			return new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII).substring(9);
		}
	}

	private void writeLoginJar() throws IOException {
		String entry = CompanyLogin.class.getName().replace('.', '/') + ".class";
		try (JarOutputStream jar = new JarOutputStream(
				Files.newOutputStream(Files.createDirectory(this.folder.resolve("lib")).resolve("login.jar")))) {
			jar.putNextEntry(new JarEntry(entry));
			jar.write(new ClassPathResource(entry).getContentAsByteArray());
		}
	}

	private void assertRefusals(ProxyJar proxy, String good) throws IOException {
		long next = good.lines().count() + 1;
		Map<String, String> faults = Map.of(good + "\tsecret: 1\n", "line " + next + ", column 1",
				good + "kafka-queue.listeners.ratings.timout: 1s\n", next + ":39), but there is no such setting",
				good + "kafka-queue.listeners.ratings.timeout: soon\n", "'soon' (URL [file:proxy.yml] - " + next,
				good.replace("bundle: ratings", "bundle: other"), "no such bundle", "", "missing or empty",
				good.replace("\n  listeners:", "\nlisteners:"), "is not below kafka-queue.listeners",
				good.replace("    group: ", "    group: ${UNSET}"), "without a value", good + "loop: &loop [*loop]\n",
				"StackOverflowError", good.replace("  ", Character.toString(0xA0).repeat(2)),
				"U+00A0 (no-break space)");
		for (Map.Entry<String, String> fault : faults.entrySet()) {
			ProxyJar.write(this.folder, fault.getKey());
			assertThat(proxy.awaitLine(fault.getValue())).contains("ERROR", "last good one stays", "proxy.yml")
				.doesNotContain("secret");
		}
		assertThat(proxy.actuator().get("health").at("/components/configuration/details/problem"))
			.contains("proxy.yml");
		assertThat(proxy.actuator().get("prometheus").body()).contains("kafka_queue_proxy_configuration_refused 1");
	}

	@Test
	void badFileFailsTheStartWithItsLine() throws Exception {
		ProxyJar.write(this.folder, "spring.kafka.bootstrap-servers: localhost:1\n\tpassword: secret\n");

		try (ProxyJar proxy = new ProxyJar(this.folder, SMALL)) {
			proxy.awaitLine("Wrong YAML in line 2");
			assertThat(proxy.log()).doesNotContain("secret");
		}
	}

	private static void assertNewAddressIsCalled(RigService billing, GrpcService old, Path hosts) throws Exception {
		try (GrpcService added = new GrpcService("127.0.0.2", old.port(), null)) {
			Files.writeString(hosts, "127.0.0.2 billing.test\n", StandardOpenOption.APPEND);
			RigService.patiently().pollInterval(Duration.ofSeconds(2)).until(() -> {
				billing.send("after", 2);
				return !added.calls().isEmpty();
			});
		}
	}

	private static String[] with(Path hosts, String... options) {
		String[] common = { "-Dloader.path=lib", "-Djdk.net.hosts.file=" + hosts,
				"-Dsun.net.inetaddr.ttl=" + Effort.of(1, 30) };
		return Stream.of(SMALL, common, options).flatMap(Stream::of).toArray(String[]::new);
	}

	/**
	 * All clients, also those for dead letters, need the login module of an added jar.
	 */
	private static String file(RigService user, String queues) {
		return new TreeMap<>(user.properties()).entrySet()
			.stream()
			.map((key) -> key.getKey() + ": '" + key.getValue() + "'\n")
			.collect(Collectors.joining())
			.replace(ScramLoginModule.class.getName(), CompanyLogin.class.getName()) + "kafka-queue:\n  listeners:\n"
				+ queues;
	}

	private static String queue(String id, RigService service, String url) {
		return """
				%s:
				  group: %s
				  push:
				    topics: %2$s
				    url: %3$s
				""".formatted(id, service.name(), url).indent(4);
	}

	/** Is not in the proxy's jar. */
	public static class CompanyLogin extends ScramLoginModule {

	}

}
