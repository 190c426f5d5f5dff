package io.queuestarter.docs;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.sun.net.httpserver.HttpServer;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.web.client.RestClient;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueTemplate;
import io.queuestarter.docs.Examples.Example;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.spring.outbox.OutboxWatch;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Runs the examples of README and manual, with default settings. {@link RecipeTests} has
 * those of the recipes. Each listener gets a trip and must process it. Those that only
 * show Spring Kafka's own listeners are not run.
 */
@Tag("slow")
class GuideExamplesTests {

	private static final Shop.Trip TRIP = new Shop.Trip("visa", 2500);

	@TempDir
	static Path folder;

	@TestFactory
	Stream<DynamicTest> exampleWorks() throws IOException {
		Stream.of("trips", "refunds", "trips-retry", "trips-wide", "charges")
			.forEach((topic) -> Broker.createTopic(topic, 1, Map.of()));
		ClassLoader loader = new URLClassLoader(new URL[] { folder.toUri().toURL() }, getClass().getClassLoader());
		return Examples.compile(Examples.withoutRecipes(), folder)
			.stream()
			.filter((example) -> !example.code().matches("(?s).*(@KafkaListener|DefaultErrorHandler).*"))
			.map((example) -> DynamicTest.dynamicTest(example.name(), () -> run(example, loader)));
	}

	private static void run(Example example, ClassLoader loader) throws IOException {
		Class<?>[] types = typesOf(example, loader);
		ClassLoader before = ClassUtils.overrideThreadContextClassLoader(
				example.code().contains("QueueSimulator.of") ? withSettingsOfTests(loader) : loader);
		try {
			if (example.code().contains("@Test")) {
				runTests(types);
			}
			else if (example.code().contains("@LocalBroker")) {
				// LocalBrokerTests runs it from a folder of compiled tests.
				assertThatExceptionOfType(QueueConfigurationException.class)
					.isThrownBy(() -> ReflectionTestUtils.invokeMethod(types[0], "main", (Object) new String[0]))
					.withMessageContaining("In production");
			}

			else {
				runBeans(example, types);
			}
		}
		finally {
			Thread.currentThread().setContextClassLoader(before);
			System.clearProperty("spring.kafka.bootstrap-servers");
		}
	}

	/** Adds the {@code application.yml} that the page about tests shows. */
	private static ClassLoader withSettingsOfTests(ClassLoader loader) throws IOException {
		Path settings = Files.createTempDirectory(folder, "settings");
		Files.write(settings.resolve("application.yml"),
				Examples.BLOCK.matcher(Files.readString(Examples.ROOT.resolve("src/docs/recipes/testing.md")))
					.results()
					.filter((block) -> block.group(2).equals("yaml"))
					.map((block) -> block.group(3))
					.toList());
		return new URLClassLoader(new URL[] { settings.toUri().toURL() }, loader);
	}

	private static Class<?>[] typesOf(Example example, ClassLoader loader) throws IOException {
		try (Stream<Path> files = Files.list(folder.resolve("examples").resolve(example.name()))) {
			return files
				.map((file) -> "examples." + example.name() + "." + file.getFileName().toString().replace(".class", ""))
				.map((name) -> ClassUtils.resolveClassName(name, loader))
				.filter((type) -> !type.isRecord())
				.toArray(Class<?>[]::new);
		}
	}

	private static void runTests(Class<?>[] types) {
		SummaryGeneratingListener results = new SummaryGeneratingListener();
		LauncherFactory.create()
			.execute(LauncherDiscoveryRequestBuilder.request()
				.selectors(Stream.of(types).map(DiscoverySelectors::selectClass).toList())
				.build(), results);

		assertThat(results.getSummary().getFailures()).extracting((failure) -> failure.getException()).isEmpty();
		assertThat(results.getSummary().getTestsSucceededCount()).isPositive();
	}

	private static void runBeans(Example example, Class<?>[] types) {
		QueueApp.Builder builder = QueueApp
			.of(Stream.concat(Stream.of(types), Stream.of(Surroundings.class)).toArray(Class<?>[]::new))
			.with("spring.kafka.consumer.group-id", "billing-svc");
		if (example.code().contains("@QueueLaneListener")) {
			builder.with("kafka-queue.defaults.lanes.header", "tenancy")
				.with("kafka-queue.defaults.lanes.named.test.values", "test");
		}
		if (example.code().contains("SecurityFilterChain")) {
			builder.secured().with("kafka-queue.security.write-roles", "OPS");
		}
		boolean hasOutbox = example.code().contains("this.outbox");
		try (QueueApp app = builder.with("kafka-queue.outbox.enabled", hasOutbox).start()) {
			if (hasOutbox) {
				Stream.of(types[0].getDeclaredMethods()).forEach((method) -> {
					ReflectionUtils.makeAccessible(method);
					ReflectionUtils.invokeMethod(method, app.bean(types[0]), new Shop.Trip("amex", 100));
				});
				QueueApp.eventually().until(() -> app.bean(OutboxWatch.class).countDue() == 0);
			}
			if (example.isStatements()) {
				((Runnable) app.bean(types[0])).run();
			}
			app.bean(Queues.class)
				.all()
				.stream()
				.filter((queue) -> !queue.settings().readsLetters())
				.forEach((queue) -> requireProcessed(queue, app.bean(QueueTemplate.class)));
		}
	}

	private static void requireProcessed(Queue queue, QueueTemplate template) {
		String topic = queue.topics().subscription().get(0);
		long offset = template.send(topic, TRIP).join().offset();
		if (queue.settings().properties().delay().isZero()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(queue.group(), topic, 0) > offset);
			assertThat(Broker.letters(topic + "-dlq"))
				.noneMatch((letter) -> new DeadLetter(letter).originalOffset() == offset);
		}
		else {
			QueueApp.eventually().until(() -> queue.state() == QueueState.RUNNING);
		}
	}

	/** A database, and a service that accepts all charges. */
	@EnableTransactionManagement
	static class Surroundings {

		@Bean
		static DataSource database() {
			return new DriverManagerDataSource("jdbc:h2:mem:shop;MODE=PostgreSQL;DB_CLOSE_DELAY=-1");
		}

		@Bean
		static DataSourceTransactionManager transactions(DataSource database) {
			return new DataSourceTransactionManager(database);
		}

		@Bean
		static JdbcClient db(DataSource database) {
			JdbcClient db = JdbcClient.create(database);
			Stream
				.of("account (id text, card text, balance numeric)",
						"charge (trip_id varchar primary key, amount numeric)")
				.forEach((table) -> db.sql("create table if not exists " + table).update());
			return db;
		}

		@Bean
		static Provider provider() throws IOException {
			HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
			server.createContext("/charges", (exchange) -> {
				exchange.getRequestBody().readAllBytes();
				exchange.sendResponseHeaders(204, -1);
				exchange.close();
			});
			server.start();
			return new Provider(server);
		}

		@Bean
		static RestClient http(Provider provider) {
			return RestClient.create("http://localhost:" + provider.server().getAddress().getPort());
		}

	}

	record Provider(HttpServer server) implements AutoCloseable {

		@Override
		public void close() {
			this.server.stop(0);
		}

	}

}
