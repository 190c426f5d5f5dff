package io.queuestarter.internal.spring.compat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.QueueListener;
import io.queuestarter.autoconfigure.KafkaQueueAutoConfiguration;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.outage.CircuitState;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

class DeprecatedKeysTests {

	private static final String OWN = "kafka-queue.listeners.billing.";

	private static final String DEFAULTS = "kafka-queue.defaults.";

	private static final List<String> ALL = List.of("timeout.initial=7s", "timeout.grace=2s", "timeout.multiplier=3",
			"timeout.max=1m", "timeout.max-count=4", "retry.local.max-attempts=2", "retry.local.initial-interval=1s",
			"retry.local.multiplier=3", "retry.local.max-interval=9s", "retry.topics[0].delay=30s",
			"retry.topics[0].attempts=2", "retry.topics[1].delay=10m", "retry.topics[1].topic={topic}-{id}-slow",
			"retry.retry-for=java.io.IOException", "dlq.budget.window=1m", "dlq.budget.free=5",
			"dlq.budget.patience=1m", "circuit-breaker.enabled=false", "circuit-breaker.instance=visa-{id}",
			"blocking.enabled=true", "blocking.action=park", "blocking.park-topic=parked",
			"blocking.load-threshold=0.8", "blocking.acked-threshold=0.9", "blocking.max-holders=3",
			"blocking.max-head-age=9m", "blocking.max-victims=2");

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(KafkaQueueAutoConfiguration.class))
		.withUserConfiguration(Application.class)
		.withBean(ConsumerFactory.class,
				() -> new DefaultKafkaConsumerFactory<>(Map.of("bootstrap.servers", "localhost:1"),
						new StringDeserializer(), new StringDeserializer()));

	@ParameterizedTest
	@CsvSource({ "billing, kafka-queue.defaults.", "tripBilling, kafka-queue.listeners.tripBilling.",
			"orders.v1, kafka-queue.listeners[orders.v1]." })
	void allKeysApplyFromProperties(String id, String prefix) {
		assertAllApply(this.runner.withPropertyValues("id=" + id)
			.withPropertyValues(ALL.stream().map(prefix::concat).toArray(String[]::new)), id);
	}

	@ParameterizedTest
	@CsvSource({ "kafka-queue.defaults., _", "kafka-queue.defaults., ''", "kafka-queue.listeners.billing., ''" })
	void allKeysApplyFromEnvironmentVariables(String prefix, String dash) {
		Map<String, Object> variables = ALL.stream()
			.map((pair) -> pair.split("="))
			.collect(Collectors.toMap((pair) -> (prefix + pair[0]).replace("-", dash)
				.replaceAll("[.\\[\\]]+", "_")
				.toUpperCase(Locale.ROOT), (pair) -> pair[1]));

		assertAllApply(with(variables), "billing");
	}

	private ApplicationContextRunner with(Map<String, Object> variables) {
		return this.runner.withInitializer((context) -> context.getEnvironment()
			.getPropertySources()
			.addFirst(new SystemEnvironmentPropertySource("systemEnvironment", variables)));
	}

	private static void assertAllApply(ApplicationContextRunner runner, String id) {
		try (LogLines lines = LogLines.of("io.queuestarter.internal.spring.compat", Level.WARN)) {
			Queue queue = queue(runner);
			QueueSettings settings = queue.settings();

			assertThat(settings.properties().timeout()).hasSeconds(7);
			assertThat(settings.properties().dispatch().grace()).hasSeconds(2);
			assertThat(Stream.of("initial-interval", "multiplier", "max-interval"))
				.map((key) -> settings.origins().get("retry." + key).value())
				.containsExactly("PT1S", "3.0", "PT9S");
			assertThat(settings.retry().rule().maxAttempts()).isEqualTo(2 + 2 + 1);
			assertThat(settings.retry().backoff().after(1)).isLessThanOrEqualTo(Duration.ofSeconds(1));
			assertThat(Stream.of(2, 3, 4, 5)).map((failed) -> settings.retry().backoff().after(failed).toSeconds())
				.containsExactly(30L, 30L, 600L, 600L);
			assertThat(settings.retry().formerTopics()).containsExactly("{topic}-" + id + "-slow", "parked");
			assertThat(queue.figures().circuitStates()).map((circuit) -> circuit.name() + " " + circuit.state())
				.containsExactly("visa-" + id + " DISABLED");
			assertThat(lines.texts(Level.WARN)).singleElement()
				.asString()
				.hasLineCount(1 + 24)
				.contains("rename it to retry.max-attempts");
		}
	}

	@Test
	void oldKeyOverridesWeakerSourcesButNotTheNewKeyBesideIt() {
		QueueSettings settings = queue(
				with(Map.of("KAFKA_QUEUE_LISTENERS_BILLING_TIMEOUT_INITIAL", "${slow}")).withPropertyValues("slow=9s",
						OWN + "timeout=1s", OWN + "retry.local.maxAttempts=5", OWN + "retry.max-attempts=6"))
			.settings();

		assertThat(settings.properties().timeout()).hasSeconds(9);
		assertThat(settings.origins().get("timeout").source()).contains("TIMEOUT_INITIAL");
		assertThat(settings.retry().rule().maxAttempts()).isEqualTo(6);
	}

	@Test
	void lanesWithNothingButOldKeysExist() {
		Queue queue = queue(
				this.runner.withPropertyValues(OWN + "lanes.header=tenancy", OWN + "circuit-breaker.instance=visa",
						OWN + "lanes.named.test.timeout.max=1m", OWN + "lanes.named.beta.circuit-breaker.instance=own",
						OWN + "lanes.named.slow.timeout.initial=2m", OWN + "lanes.named.slow.values[0]=bulk"));

		assertThat(queue.figures().circuitStates()).map(CircuitState::name)
			.containsExactlyInAnyOrder("visa", "visa-test", "own", "visa-slow");
		assertThat(queue.settings().lanes().served().get("slow").properties().timeout()).hasMinutes(2);
		assertThat(Stream.of("test", "bulk"))
			.map((value) -> queue.settings()
				.lanes()
				.rules()
				.of(new RecordHeaders().add("tenancy", value.getBytes(StandardCharsets.UTF_8)))
				.lane())
			.containsExactly("test", "slow");
	}

	@Test
	void blockingRecordsAreDeadLetteredUnlessASideTopicIsSet() {
		ApplicationContextRunner old = this.runner.withPropertyValues(DEFAULTS + "blocking.action=dlq");

		assertThat(queue(old).settings().retry().sideTopic()).isNull();
		assertThat(queue(old.withPropertyValues(OWN + "retry.topics[0].delay=10m")).settings().retry().sideTopic())
			.isNotNull();
		assertThat(queue(old.withPropertyValues(OWN + "retry.side-topic={topic}-aside")).settings().retry().sideTopic())
			.isEqualTo("{topic}-aside");
	}

	@ParameterizedTest
	@CsvSource({ "retry.local.max-atempts=2, max-atempts", "retry.local.max-attempts=0, retry.local.max-attempts",
			"timeout.initial=soon, soon", "blocking.action=drop, drop", "retry.retry-for=com.acme.Gone, com.acme.Gone",
			"retry.topics[0].delay=-1s, PT-1S" })
	void mistakesStillFailStartup(String setting, String named) {
		this.runner.withPropertyValues(DEFAULTS + "timeout.max=1m", DEFAULTS + setting)
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining(named));
	}

	@Test
	void editorsAndTheGuideKnowEachKey() throws IOException {
		Map<String, String> shown = new HashMap<>();
		try (InputStream metadata = Files.newInputStream(Path
			.of("../queue-starter-autoconfigure/src/main/resources/META-INF/additional-spring-configuration-metadata.json"))) {
			for (JsonNode key : JsonMapper.shared().readTree(metadata).get("properties")) {
				if (key.has("deprecation")) {
					shown.put(key.get("name").asString(), key.at("/deprecation/replacement").asString("")
							+ key.at("/deprecation/reason").asString(""));
				}
			}
		}

		assertThat(shown).isEqualTo(DeprecatedKey.ALL.stream()
			.collect(Collectors.toMap((key) -> DEFAULTS + key.name(),
					(key) -> (key.replacement() != null) ? DEFAULTS + key.replacement() : key.advice())));
		assertThat(Path.of("../src/docs/maintainers/older-upgrades.md")).content()
			.contains(DeprecatedKey.ALL.stream().map((key) -> "`" + key.name() + "`").toList());
	}

	private static Queue queue(ApplicationContextRunner runner) {
		List<Queue> queues = new ArrayList<>();
		runner.run((context) -> queues.addAll(context.getBean(Queues.class).all()));
		return queues.get(0);
	}

	@EnableKafka
	static class Application {

		@QueueListener(id = "${id:billing}", topics = "trips", groupId = "billing", autoStartup = "false")
		void charge(String trip) {
		}

	}

}
