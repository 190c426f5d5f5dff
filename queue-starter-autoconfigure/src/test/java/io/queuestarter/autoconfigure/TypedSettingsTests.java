package io.queuestarter.autoconfigure;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.config.TaskManagementConfigUtils;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.spring.inbox.Inbox;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.SpringCaches;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

/**
 * Settings as people type them. No broker is needed, since none of the queues starts.
 */
@Tag("slow")
class TypedSettingsTests {

	private static final String OWN = "kafka-queue.listeners.trip-billing.";

	private final ApplicationContextRunner runner = SpringCaches.newRunner()
		.withUserConfiguration(QueueConfigurationTests.Application.class)
		.withBean(Billing.class);

	@Test
	void sizeWithoutAUnitMeansBytesAndIsReportedOnce() {
		List<String> warnings = warnings(
				this.runner.withPropertyValues("kafka-queue.defaults.buffer.max-size=50", OWN + "dispatch.grace=0",
						OWN + "max-timeout=5m", OWN + "retry.max-attempts=5", OWN + "lanes.header=lane",
						OWN + "lanes.named.test.max-timeout=9s"),
				(queue) -> assertThat(queue.settings().limits().bytes()).isEqualTo(50));

		assertThat(warnings).singleElement().asString().contains("buffer.max-size", "50 bytes");
	}

	@ParameterizedTest
	@CsvSource({ "header: payment-id, header:payment-id", "Header : payment-id, header:payment-id",
			"header=Payment-Id, header:Payment-Id", "header:\"payment-id\", header:payment-id", "KEY, key",
			"false, none" })
	@Variant(of = "switchThatIsSetAfterItsConditionFailsStartup")
	void inboxHasOneSpelling(String typed, String read) {
		run(this.runner.withPropertyValues(OWN + "inbox=" + typed).withBean(Inbox.class, () -> mock(Inbox.class)),
				(queue) -> assertThat(queue.settings().properties().inbox()).isEqualTo(read));
	}

	@ParameterizedTest
	@CsvSource({ "trip-billing, KAFKA_QUEUE_LISTENERS_TRIP_BILLING_DISPATCH_MAX_IN_FLIGHT",
			"tripBilling, KAFKA_QUEUE_LISTENERS_TRIP_BILLING_DISPATCH_MAX_IN_FLIGHT",
			"trip-billing, KAFKAQUEUE_LISTENERS_TRIPBILLING_DISPATCH_MAXINFLIGHT",
			"tripBilling, KAFKA_QUEUE_LISTENERS_TRIPBILLING_DISPATCH_MAXINFLIGHT",
			"billing, KAFKA_QUEUE_LISTENERS_BILLING_DISPATCH_MAX_IN_FLIGHT",
			"orders.v1, KAFKAQUEUE_LISTENERS_ORDERS_V1_DISPATCH_MAXINFLIGHT",
			"orders.v1, KAFKAQUEUE_LISTENERS_ORDERSV1_DISPATCH_MAXINFLIGHT",
			"billing-retry, KAFKA_QUEUE_LISTENERS_BILLING_RETRY_DISPATCH_MAX_IN_FLIGHT",
			"trip_billing, kafka_queue_listeners_trip_billing_dispatch_max_in_flight" })
	@Variant(of = "variablesMaySpellOneNameInSeveralWays")
	void variableIsBoundAndOverridesTheFile(String id, String variable) {
		ApplicationContextRunner alone = this.runner.withPropertyValues("id=" + id);
		String key = "kafka-queue.listeners" + (id.contains(".") ? "[" + id + "]" : "." + id);
		Map<String, Object> file = Map.of(key + ".dispatch.max-in-flight", "3", key + ".timeout", "7s");

		assertThat(warnings(with(alone, Map.of(variable, "12"), Map.of()), (queue) -> {
			assertThat(queue.settings().properties().dispatch().maxInFlight()).isEqualTo(12);
			assertThat(queue.settings().origins().get("dispatch.max-in-flight").source()).contains(variable);
		})).isEmpty();
		assertThat(warnings(with(alone, Map.of(variable, "12"), file), (queue) -> {
			assertThat(queue.settings().properties().dispatch().maxInFlight()).isEqualTo(12);
			assertThat(queue.settings().origins().get("dispatch.max-in-flight").source()).contains(variable);
			assertThat(queue.settings().properties().timeout()).hasSeconds(7);
		})).isEmpty();
	}

	@Test
	void variablesReachLanesListsMapsAndDefaults() {
		Map<String, Object> variables = Map.of("KAFKAQUEUE_LISTENERS_TRIPBILLING_LANES_NAMED_LOADTEST_TIMEOUT", "4s",
				"KAFKA_QUEUE_LISTENERS_TRIP_BILLING_LANES_SERVE_0", "load-test",
				"KAFKA_QUEUE_LISTENERS_TRIP_BILLING_PRIORITY_TOPICS_WEB_EVENTS", "5",
				"KAFKA_QUEUE_DEFAULTS_LANES_HEADER", "lane", "KAFKA_QUEUE_LISTENERS_TRIP_BILLING_RETRY_MAX_ATTEMPTS",
				"8", "KAFKA_QUEUE_DLQ_MERGE_RATE", "1");
		Map<String, Object> file = Map.of(OWN + "lanes.header", "lane", OWN + "lanes.named.load-test.values", "load");

		run(with(this.runner.withPropertyValues("topics=web-events"), variables, file), (queue) -> {
			assertThat(queue.settings().lanes().rules().lanes()).containsExactly("default", "load-test", "unknown");
			assertThat(queue.settings().lanes().served().keySet()).containsExactly("load-test");
			assertThat(queue.settings().lanes().served().get("load-test").properties().timeout()).hasSeconds(4);
			assertThat(queue.settings().properties().priority().topics()).isEqualTo(Map.of("web-events", 5));
			assertThat(queue.settings().properties().retry().maxAttempts()).isEqualTo(8);
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "KAFKA_QUEUE_MAX_IN_FLIGHT", "KAFKA_QUEUE_LISTENERS_BILING_TIMEOUT" })
	void variableThatBindsNothingIsReported(String variable) {
		assertThat(warnings(with(this.runner, Map.of(variable, "5s"), Map.of()),
				(queue) -> assertThat(queue.settings().properties().timeout()).hasSeconds(20)))
			.singleElement()
			.asString()
			.contains(variable, "no effect");
	}

	@Test
	void keysOfTheApplicationAreNotTakenForOurs() {
		assertThat(warnings(with(this.runner, Map.of("KAFKA_QUEUE_SERVICE_HOST", "a", "KAFKA_QUEUE_DLQ_PORT", "1"),
				Map.of("app.kafka.queue.name", "a", "management.health.kafka-queue.enabled", "false",
						"management.metrics.enable.kafka.queue.outbox", "false", "app.kafka-queue.defaults.timeout",
						"5s", "kafka-queue.defaults.timeout", "${app.kafka-queue.defaults.timeout}")),
				Queue::id))
			.isEmpty();
	}

	@Test
	void switchThatIsSetAfterItsConditionFailsStartup() {
		this.runner
			.withInitializer((context) -> context.addBeanFactoryPostProcessor((beans) -> context.getEnvironment()
				.getPropertySources()
				.addFirst(new MapPropertySource("late", Map.of("kafka-queue.enabled", "false")))))
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("kafka-queue.enabled", "'false'", "too late"));
	}

	@Test
	void quotesAroundAListAreRemoved() {
		run(this.runner.withPropertyValues(OWN + "retry.dlq-for=\"java.io.IOException,java.lang.Error\"",
				OWN + "lanes.header=lane", OWN + "lanes.named.test.values='load, soak'", OWN + "lanes.serve=\"test\""),
				(queue) -> {
					assertThat(queue.settings().properties().retry().dlqFor()).containsExactly("java.io.IOException",
							"java.lang.Error");
					assertThat(queue.settings().properties().lanes().named().get("test").values())
						.containsExactly("load", "soak");
					assertThat(queue.settings().lanes().served()).containsOnlyKeys("test");
				});
	}

	@Test
	void wovenAsyncMethodFailsStartup() {
		this.runner.withBean(TaskManagementConfigUtils.ASYNC_EXECUTION_ASPECT_BEAN_NAME, Object.class)
			.withBean(Detached.class)
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("Detached.charge has @Async"));
	}

	@ParameterizedTest
	@CsvSource({ "'120s ', 2mb", "120 s, 2 MiB", "2min, 2048kb", "2 Minutes, 2M", "120sec, 2 MB" })
	void unitMayBeWrittenAsPeopleDo(String duration, String size) {
		run(with(this.runner, Map.of(), Map.of("timeout", duration, OWN + "delay", duration, OWN + "buffer.max-size",
				size, OWN + "dlq", "none")), (queue) -> {
					assertThat(queue.settings().properties().timeout()).hasMinutes(2);
					assertThat(queue.settings().properties().delay()).hasMinutes(2);
					assertThat(queue.settings().properties().buffer().maxSize().toKilobytes()).isEqualTo(2048);
					assertThat(queue.settings().properties().dlq().enabled()).isFalse();
				});
	}

	@ParameterizedTest
	@ValueSource(strings = { "1 0s", "2 months", "1,5s" })
	void durationThatIsNotClearFailsStartup(String duration) {
		this.runner.withPropertyValues(OWN + "delay=" + duration)
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining(duration));
	}

	@Test
	void variablesMaySpellOneNameInSeveralWays() {
		Map<String, Object> variables = Map.of("KAFKA_QUEUE_LISTENERS_TRIP_BILLING_LANES_HEADER", "lane",
				"KAFKA_QUEUE_LISTENERS_TRIPBILLING_TIMEOUT", "4s", "KAFKAQUEUE_LISTENERS_TRIPBILLING_DELAY", "1s");

		run(with(this.runner, variables, Map.of()), (queue) -> {
			assertThat(queue.settings().properties().lanes().header()).isEqualTo("lane");
			assertThat(queue.settings().properties().timeout()).hasSeconds(4);
			assertThat(queue.settings().properties().delay()).hasSeconds(1);
		});
		run(with(this.runner, Map.of("KAFKA_QUEUE_LISTENERS_TRIP_BILLING_LANES_NAMED_LOAD_TEST_TIMEOUT", "3s"),
				Map.of(OWN + "lanes.header", "lane", OWN + "lanes.named.loadTest.values", "test")),
				(queue) -> assertThat(queue.settings().lanes().served().get("loadTest").properties().timeout())
					.hasSeconds(3));
	}

	@Test
	void idMayBeSpelledLikeAKey() {
		run(this.runner.withPropertyValues("id=tripBilling", OWN + "timeout=7s"),
				(queue) -> assertThat(queue.settings().properties().timeout()).hasSeconds(7));
	}

	@ParameterizedTest
	@ValueSource(strings = { "a, b", "a,b", "a b", "[a, b]", "a,b,", "\"a\", \"b\", a" })
	@Variant(of = "switchThatIsSetAfterItsConditionFailsStartup")
	void placeholderMayListSeveralTopics(String topics) {
		run(this.runner.withPropertyValues("topics=" + topics),
				(queue) -> assertThat(queue.topics().subscription()).containsExactly("a", "b"));
	}

	@ParameterizedTest
	@CsvSource({ "trips.*, topicPattern", "',', names no topic", "a/b, is not the name of a topic" })
	void impossibleTopicFailsStartup(String topics, String cause) {
		this.runner.withPropertyValues("topics=" + topics)
			.run((context) -> assertThat(context).getFailure()
				.hasStackTraceContaining(cause)
				.hasStackTraceContaining("Billing.charge"));
	}

	@ParameterizedTest
	@CsvSource({ "none, , , , false", ", , none, , false", ", , NONE, , false", ", , false, , false",
			", none, , , false", "none, graves, , , true", "none, , graves, , true", ", none, , true, true",
			", graves, none, , false" })
	void deadLetterTopicNoneSwitchesDeadLettersOff(String defaults, String annotation, String own, String enabled,
			boolean hasLetters) {
		Map<String, Object> file = new HashMap<>();
		file.put("kafka-queue.defaults.dlq.topic", defaults);
		file.put("dlq", annotation);
		file.put(OWN + "dlq.topic", own);
		file.put(OWN + "dlq.enabled", enabled);
		file.values().removeIf(Objects::isNull);

		run(with(this.runner, Map.of(), file), (queue) -> {
			assertThat(queue.settings().properties().dlq().enabled()).isEqualTo(hasLetters);
			assertThat(queue.topics().deadLetters()).hasSize(hasLetters ? 1 : 0).doesNotContain("none");
		});
	}

	@Test
	void emptyValuesAndTrailingSpacesDoNoHarm() {
		run(with(this.runner, Map.of(),
				Map.of("kafka-queue.defaults.dispatch.tenant-header", "tenant", OWN + "dispatch.tenant-header", "",
						OWN + "ordering", "key", OWN + "lanes.header", "lane ", OWN + "timeout", "")),
				(queue) -> {
					assertThat(queue.settings().properties().dispatch().tenantHeader()).isNull();
					assertThat(queue.settings().properties().lanes().header()).isEqualTo("lane");
					assertThat(queue.settings().properties().timeout()).hasSeconds(20);
				});
	}

	private static ApplicationContextRunner with(ApplicationContextRunner runner, Map<String, Object> variables,
			Map<String, Object> file) {
		return runner.withInitializer((context) -> {
			context.getEnvironment()
				.getPropertySources()
				.addLast(new SystemEnvironmentPropertySource("systemEnvironment", variables));
			context.getEnvironment().getPropertySources().addLast(new MapPropertySource("file", file));
		});
	}

	private static void run(ApplicationContextRunner runner, Consumer<Queue> check) {
		runner.run((context) -> check.accept(context.getBean(Queues.class).all().iterator().next()));
	}

	private static List<String> warnings(ApplicationContextRunner runner, Consumer<Queue> check) {
		try (LogLines lines = LogLines.of("io.queuestarter", Level.WARN)) {
			run(runner, check);
			return lines.texts(Level.WARN);
		}
	}

	static class Detached {

		@Async
		@QueueListener(topics = "others", groupId = "others", autoStartup = "false")
		void charge(String trip) {
		}

	}

	static class Billing {

		@QueueListener(id = "${id:trip-billing}", topics = "${topics:trips}", groupId = "billing",
				timeout = "${timeout:20s}", dlq = "${dlq:}", autoStartup = "false")
		void charge(String trip) {
		}

	}

}
