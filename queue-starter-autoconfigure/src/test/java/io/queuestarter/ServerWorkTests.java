package io.queuestarter;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import ch.qos.logback.classic.Level;
import com.sun.net.httpserver.HttpServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Handlers on virtual threads wait for real servers, which work on if the socket is
 * closed. The short timeouts only shorten the tests.
 */
@Tag("slow")
class ServerWorkTests {

	private static final String KEYS = "kafka-queue.defaults.";

	private final String topic = Broker.newTopic("server", 1);

	private final List<String> stored = new CopyOnWriteArrayList<>();

	private final Hold firstRequest = new Hold();

	private final HttpServer service = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

	ServerWorkTests() throws IOException {
		this.service.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
		this.service.createContext("/", (exchange) -> {
			try (exchange) {
				if (this.firstRequest.arrived() == 0) {
					this.firstRequest.awaitStubbornly();
				}
				this.stored.add(exchange.getRequestURI().getQuery());
				exchange.sendResponseHeaders(204, -1);
			}
		});
		this.service.start();
	}

	@AfterEach
	void stop() {
		this.firstRequest.release();
		this.service.stop(0);
	}

	@ParameterizedTest
	@Cases(value = { "socket", "batch" }, variants = "client")
	void keyWaitsForARequestThatOutlastsItsTimeout(String client) {
		try (QueueApp app = ordered(client).with(KEYS + "timeout", "1s").with(KEYS + "dispatch.grace", "1s").start()) {
			sendVersions();
			QueueApp.eventually().until(() -> app.queue("rows").figures().leaked() > 0);
			assertThat(this.stored).isEmpty();

			this.firstRequest.release();

			awaitCommitted(4);
		}
		// The late batch has gone on to its end.
		assertThat(this.stored).endsWith("0", "1", "2", "3").startsWith("0");
		assertThat(this.stored).filteredOn("0"::equals).hasSize(2);
	}

	@Test
	void nextOwnerWaitsForARequestThatOutlastsTheDeployment() {
		QueueApp old = ordered("socket").with(KEYS + "shutdown.drain-timeout", "100ms").start();
		sendVersions();
		this.firstRequest.awaitArrived(1);
		CompletableFuture<Void> stopped = CompletableFuture.runAsync(old::close, Thread::startVirtualThread);

		try (QueueApp _ = ordered("socket").start()) {
			QueueApp.eventually().during(Duration.ofSeconds(3)).until(() -> this.stored.isEmpty() && !stopped.isDone());
			this.firstRequest.release();

			awaitCommitted(4);
			stopped.join();
		}
		assertThat(this.stored).containsExactly("0", "0", "1", "2", "3");
	}

	@Test
	void requestThatOutlastsTheShutdownLimitIsLoggedAsAnError() {
		QueueApp app = ordered("socket").with(KEYS + "shutdown.drain-timeout", "100ms")
			.with("spring.lifecycle.timeout-per-shutdown-phase", "4s")
			.start();
		try (LogLines errors = LogLines.of("io.queuestarter", Level.ERROR)) {
			sendVersions();
			this.firstRequest.awaitArrived(1);

			app.close();

			QueueApp.eventually()
				.untilAsserted(() -> assertThat(errors.texts(Level.ERROR))
					.anyMatch((line) -> line.contains(this.topic) && line.contains("may overwrite")));
		}
	}

	@Test
	void operatorsRetryEndsARequestThatNeverReturns() {
		try (QueueApp app = ordered("socket").web()
			.with("management.endpoints.web.exposure.include", "queues")
			.with("management.endpoints.access.default", "unrestricted")
			.with("kafka-queue.security.write-roles", "*")
			.with(KEYS + "timeout", "1s")
			.with(KEYS + "dispatch.grace", "1s")
			.start()) {
			sendVersions();
			QueueApp.eventually().until(() -> app.queue("rows").figures().leaked() == 1);

			Http.Answer answer = Http.actuator(app)
				.post("queues/rows", Map.of("action", "retry", "target", this.topic + "-0@0", "reason", "INC-7"));

			assertThat(answer.at("/command/carriedOut")).as(answer.body()).isEqualTo("true");
			awaitCommitted(4);
			assertThat(this.stored).containsExactly("0", "1", "2", "3");
		}
	}

	@Test
	void unorderedRequestIsInterruptedAndRetriedAtOnce() {
		try (QueueApp app = ordered("socket").with(KEYS + "ordering", "unordered")
			.with(KEYS + "timeout", "1s")
			.start()) {
			Broker.send(this.topic, "row", "0");

			awaitCommitted(1);
			assertThat(app.queue("rows").figures().stuckCalls()).isEmpty();
		}
	}

	@ParameterizedTest
	@Cases(value = "postgresql", variants = "mariadb")
	void lockedRowCostsNoMoreSessionsThanThePoolHas(String product) throws SQLException {
		String url = Database.of(product);
		DataSource database = new DriverManagerDataSource(url);
		JdbcTemplate jdbc = new JdbcTemplate(database);
		jdbc.execute("CREATE TABLE counter (hits INT)");
		jdbc.update("INSERT INTO counter VALUES (0)");
		String waiting = product.equals("postgresql")
				? "SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query LIKE 'UPDATE counter%'"
				: "SELECT count(*) FROM information_schema.processlist WHERE info LIKE 'UPDATE counter%'";

		try (Connection lock = database.getConnection();
				QueueApp app = QueueApp.of(Counter.class, Database.Beans.class)
					.with("topic", this.topic)
					.with("url", url)
					.with(KEYS + "timeout", "1s")
					.start()) {
			lock.setAutoCommit(false);
			new JdbcTemplate(new SingleConnectionDataSource(lock, true)).update("UPDATE counter SET hits = 0");
			Broker.sendNumbers(this.topic, 1, 100);
			QueueApp.eventually().until(() -> app.queue("counter").figures().stuckCalls().size() == 10);
			QueueApp.eventually()
				.during(Duration.ofSeconds(3))
				.until(() -> jdbc.queryForObject(waiting, Integer.class) == 10);

			lock.commit();

			awaitCommitted(100);
		}
		assertThat(jdbc.queryForObject("SELECT hits FROM counter", Integer.class))
			.as("each record, and the ten statements that ended too late")
			.isEqualTo(110);
	}

	private QueueApp.Builder ordered(String client) {
		return QueueApp.of(client.equals("batch") ? RowBatches.class : Rows.class)
			.with("topic", this.topic)
			.with("client", client)
			.with("url", "http://localhost:" + this.service.getAddress().getPort())
			.with(KEYS + "ordering", "key");
	}

	private void sendVersions() {
		IntStream.range(0, 4).forEach((version) -> Broker.send(this.topic, "row", Integer.toString(version)));
	}

	private void awaitCommitted(long records) {
		QueueApp.eventually().until(() -> Broker.committedOffset(this.topic, this.topic, 0) == records);
	}

	private static void store(URI uri) throws IOException {
		uri.toURL().openStream().close();
	}

	record Rows(@Value("${url}") String url, @Value("${client}") String client) {

		@QueueListener(id = "rows", topics = "${topic}", groupId = "${topic}")
		void update(String version) throws IOException, InterruptedException {
			URI uri = URI.create(this.url + "/?" + version);
			if (this.client.equals("socket")) {
				store(uri);
				return;
			}
			try (HttpClient http = HttpClient.newHttpClient()) {
				http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.discarding());
			}
		}

	}

	record RowBatches(@Value("${url}") String url) {

		@QueueListener(id = "rows", topics = "${topic}", groupId = "${topic}")
		void update(List<String> versions) throws IOException {
			for (String version : versions) {
				store(URI.create(this.url + "/?" + version));
			}
		}

	}

	record Counter(JdbcTemplate jdbc) {

		@QueueListener(id = "counter", topics = "${topic}", groupId = "${topic}")
		void count(String hit) {
			this.jdbc.update("UPDATE counter SET hits = hits + 1");
		}

	}

}
