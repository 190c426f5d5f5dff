package io.queuestarter.autoconfigure;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.util.function.ThrowingSupplier;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueRegistry;
import io.queuestarter.internal.autoconfigure.settings.ConfigurationReload;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.testkit.SpringCaches;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Keys that are meant for queues but have no effect fail the start, and those of others
 * do not. Most cases use {@link ConfigurationReload}, which has the rules of a start.
 */
class WrongKeysTests {

	private static final String TYPO = "KAFKA_QUEUE_LISTENERS_BILLING_ORDERNG";

	private static final String PUSH = "KAFKA_QUEUE_LISTENERS_SHIP_PARCELS_PUSH_";

	private static final String URL = "http://localhost/parcels";

	private static final List<String> IDS = List.of("billing", "trip_ratings", "orders.v1", "mail-retry", "fares-max");

	private final ApplicationContextRunner billing = SpringCaches.newRunner()
		.withUserConfiguration(ExistingBeansTests.Application.class, StartupAdviceTests.Stopped.class)
		.withBean(ExistingBeansTests.Billing.class);

	@Test
	void blockUnderSpringFailsTheStart() {
		with(this.billing, yaml("spring:\n  kafka-queue:\n    listeners:\n      billing:\n        ordering: key"))
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("spring.kafka-queue.listeners.billing.ordering is set to 'key'", "5:19",
						"The key is kafka-queue.listeners.billing.ordering"));
	}

	@Test
	void variableOfARemovedKeyFailsTheStart() {
		String variable = "KAFKA_QUEUE_DEFAULTS_TIMEOUT_INITIAL";

		with(this.billing, variables(Map.of(variable, "1s")))
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining(variable));
	}

	@Test
	void variableThatOneOfOurKeysReadsIsAccepted() {
		assertThatCode(() -> check(variables(Map.of("KAFKA_QUEUE_DEFAULTS_PATIENCE", "1s")),
				file("kafka-queue.defaults.timeout", "${KAFKA_QUEUE_DEFAULTS_PATIENCE:5s}")))
			.doesNotThrowAnyException();
	}

	@Test
	void mistypedVariableFailsTheStart() {
		with(this.billing, variables(Map.of(TYPO, "key"))).run((context) -> assertThat(context).getFailure()
			.hasMessageContainingAll(TYPO + " is set to 'key'", "systemEnvironment",
					"Did you mean 'KAFKA_QUEUE_LISTENERS_BILLING_ORDERING'?"));
	}

	@Test
	void keysOfOthersStartAndAQueueFromCodeIsCheckedLater() {
		with(this.billing.withUserConfiguration(OwnKeys.class),
				variables(Map.of("KAFKA_QUEUE_DLQ", "a", "KAFKA_QUEUE_DLQ_MERGE_RATE", "7",
						"KAFKA_QUEUE_SECURITY_PROTOCOL", "SSL", "KAFKA_QUEUE_METRICS_ENABLED", "false",
						"KAFKA_QUEUE_LISTENERS_LATE_ORDERNG", "key", PUSH + "URL", URL)))
			.withPropertyValues("app.kafka-queue.defaults.timeout=5s")
			.run((context) -> {
				QueueRegistry registry = context.getBean(QueueRegistry.class);

				assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> put(registry, "late"))
					.withMessageContainingAll("LATE_ORDERNG is set to 'key'", "LATE_ORDERING");
				put(registry, "other");
				assertThat(registry.ids()).containsExactly("other");
				assertThat(context.getBean(KafkaQueueProperties.class).dlq().mergeRate()).isEqualTo(7);
			});
	}

	@Test
	@Variant(of = "blockUnderSpringFailsTheStart")
	void variablesMayHaveThePrefixOfTheApplication() {
		try (ConfigurableApplicationContext context = startWithPrefix(
				Map.of("SHOP_KAFKA_QUEUE_LISTENERS_BILLING_DISPATCH_MAX_IN_FLIGHT", "7",
						"BANK_KAFKA_QUEUE_SECURITY_WRITE_ROLES", "OPS"))) {
			assertThat(context.getBean(Queues.class)
				.find("billing")
				.orElseThrow()
				.settings()
				.properties()
				.dispatch()
				.maxInFlight()).isEqualTo(7);
		}
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> startWithPrefix(Map.of("SHOP_" + TYPO, "key")))
			.withMessageContainingAll("SHOP_" + TYPO, "BILLING_ORDERING");
	}

	@ParameterizedTest
	@CsvSource(textBlock = """
			KAFKA_QUEUE_LISTENERS_BILLING_ORDERNG, KAFKA_QUEUE_LISTENERS_BILLING_ORDERING
			KAFKAQUEUE_LISTENERS_TRIPRATINGS_ORDERNG, _ORDERING
			kafka_queue_listeners_trip_ratings_orderng, TRIP_RATINGS_ORDERING
			KAFKA_QUEUE_LISTENERS_ORDERS_V1_ORDERNG, ORDERS_V1_ORDERING
			KAFKA_QUEUE_LISTENERS_ORDERING, _ORDERING
			KAFKA_QUEUE_LISTENERS_BILLING_RETRY_DLQ_FRO_0, RETRY_DLQ_FOR
			KAFKA_QUEUE_LISTENERS_BILLING_DISPATCH_TIMEOUT, KAFKA_QUEUE_LISTENERS_BILLING_TIMEOUT
			KAFKA_QUEUE_LISTENERS_BILLING_DRAIN_TIMEOUT, BILLING_SHUTDOWN_DRAIN_TIMEOUT
			KAFKA_QUEUE_LISTENERS_BILLING_MXA_TIMEOUT, Correct or remove it
			KAFKA_QUEUE_LISTENERS_BILLING_LANES_TEST_TIMEOUT, LANES_NAMED_TEST_TIMEOUT
			KAFKA_QUEUE_LISTENERS_BILLING_LANES_NAMED_TEST_DISPATCH_TIMEOUT, LANES_NAMED_TEST_TIMEOUT
			KAFKA_QUEUE_LISTENERS_FARES_MAX_TIMEOUT, several words
			KAFKA_QUEUE_LISTENER_BILLING_ORDERING, KAFKA_QUEUE_LISTENERS_BILLING_ORDERING
			KAFKA_QUEUE_DEFAULT_ORDERING, KAFKA_QUEUE_DEFAULTS_ORDERING
			KAFKA_QUEUES_DEFAULTS_ORDERING, KAFKA_QUEUE_DEFAULTS_ORDERING
			KAFKA_QUEUE_OUTBOX_ENABLD, KAFKA_QUEUE_OUTBOX_ENABLED
			KAFKA_QUEUE_DLQ_SHOW_PAYLOAD, KAFKA_QUEUE_DLQ_SHOW_PAYLOADS
			KAFKA_QUEUE_DLQ_TOPIC, KAFKA_QUEUE_DEFAULTS_DLQ_TOPIC
			KAFKA_QUEUE_INBOX, KAFKA_QUEUE_DEFAULTS_INBOX
			KAFKA_QUEUE_ADPOT, Correct its name. The key is KAFKA_QUEUE_ADOPT
			SPRING_KAFKA_QUEUE_LISTENERS_BILLING_ORDERING, KAFKA_QUEUE_LISTENERS_BILLING_ORDERING
			kafka-queue.listeners.billing.orderng, ordering
			""")
	void variableUnderOurSectionsIsRefusedWithItsFix(String variable, String fix) {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> check(variables(Map.of(variable, "5s")),
					file("kafka-queue.listeners.billing.lanes.named.test.values", "test")))
			.withMessageContainingAll(variable, "'5s'", "systemEnvironment")
			.satisfies((error) -> assertThat(error.getAction()).contains(fix));
	}

	@ParameterizedTest
	@ValueSource(strings = { "KAFKA_QUEUE_SERVICE_HOST", "KAFKA_QUEUE_PORT", "KAFKA_QUEUE_DLQ_SERVICE_HOST",
			"KAFKA_QUEUE_DLQ_PORT_9092_TCP", "KAFKA_QUEUE_DLQ_PORT_9092_TCP_PORT", "KAFKA_QUEUE_METRICS_PORT",
			"KAFKA_QUEUE_LISTENERS_BILLING_SERVICE_PORT_HTTP", "KAFKA_QUEUE_NAME", "KAFKA_QUEUE_TIMEOUT",
			"KAFKA_QUEUE_DEFAULT_TOPIC", "KAFKA_QUEUE_SENDER", "KAFKA_QUEUE_IAM_ROLE", "KAFKA_QUEUE_ROLE",
			"KAFKA_QUEUE_WRITE_RETRIES", "KAFKA_QUEUE_READ_ONLY", "KAFKA_QUEUE", "KAFKA_QUEUE_LISTENERS_OTHER_ORDERNG",
			"KAFKA_QUEUE_LISTENERS_OTHER_TIMEOUT", "KAFKA_QUEUE_LISTENERS_BILLINGS_ORDERNG",
			"KAFKA_QUEUE_LISTENERS_BILLING_TAX_TIMEOUT", "KAFKA_QUEUE_LISTENERS_BILLINGRETRY_TIMEOUT",
			"KAFKA_QUEUE_LISTENERS_FARESMAX_TIMEOUT", "KAFKA_QUEUE_LISTENERS_MAIL_RETRY_MAX_INTERVAL",
			"KAFKA_QUEUE_LISTENERS_MAIL_RETRY_TIMEOUT", "OTHER_KAFKA_QUEUE_DEFAULTS_TIMEOUT",
			"SPRING_KAFKA_QUEUE_DLQ_NAME", "kafka-queue.name", "kafka-queue.listeners.billing.timeout" })
	void variableOfOthersIsIgnored(String variable) {
		assertThatCode(() -> check(variables(Map.of(variable, "5s")))).doesNotThrowAnyException();
	}

	@ParameterizedTest
	@CsvSource(textBlock = """
			spring.kafka-queue.listeners.other.push.topics, kafka-queue.listeners.other.push.topics
			spring.kafka-queue.listeners.billing.orderng, kafka-queue.listeners.billing.ordering
			spring.kafka-queue.enabled, kafka-queue.enabled
			spring.kafka.kafka-queue.outbox.enabled, kafka-queue.outbox.enabled
			spring.kafka.queue.adopt[0], kafka-queue.adopt[0]
			server.kafkaQueue.defaults.dispatch.maxInFlight, kafka-queue.defaults.dispatch.max-in-flight
			kafka.queue.listeners.billing.timeout, kafka-queue.listeners.billing.timeout
			kafka-qeue.defaults.ordering, kafka-queue.defaults.ordering
			listeners.billing.ordering, kafka-queue.listeners.billing.ordering
			KAFKA_QUEUE_LISTENERS_BILLING_ORDERING, kafka-queue.listeners.billing.ordering
			""")
	void misplacedKeyIsRefusedWithItsFix(String key, String fix) {
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> check(file(key, "x")))
			.withMessageContainingAll(key + " is set to 'x'", "\"file\"")
			.satisfies((error) -> assertThat(error.getAction()).contains(fix));
	}

	@ParameterizedTest
	@ValueSource(strings = { "app.kafka.queue.name", "app.kafka-queue.security.protocol", "kafka.queue.enabled",
			"app.kafka.queue.outbox.enabled", "spring.kafka.queue.dlq.name", "management.health.kafka-queue.enabled",
			"management.metrics.enable.kafka.queue.outbox", "my-kafka-queue.defaults.timeout",
			"x-base.kafka-queue.defaults.timeout", "spring.security.user.roles", "app.security.write-roles",
			"security.write-roles", "app.kafka.queue.write-retries", "app.kafka.queue.dlq.rules",
			"listeners.other.timeout", "KAFKA_QUEUE_LISTENERS_OTHER_TIMEOUT", "KAFKA_QUEUE_DLQ_SERVICE_HOST" })
	void keyOfOthersIsIgnored(String key) {
		assertThatCode(() -> check(file(key, "5s"))).doesNotThrowAnyException();
	}

	@ParameterizedTest
	@ValueSource(strings = { "spring.kafka-queue.security.write-roles", "spring.kafka.queue.security.read-roles[0]",
			"management.kafkaQueue.security.writeRoles", "kafka-queues.security.write-roles",
			"kafka-queue.security.write-role", "spring.kafka-queue.dlq.roles", "app.kafka.queue.security.write-role",
			"KAFKA_QUEUE_SECURITY_WRITE_ROLE", "KAFKA_QUEUE_SECURTY_WRITE_ROLES", "KAFKA_QUEUE_SECURTY_ROLES",
			"KAFKA_QUEUE_SECURITY_WIRTE_ROLES", "KAFAK_QUEUE_SECURITY_WRITE_ROLES", "KAFKA_QUEUE_WRITE_ROLES",
			"KAFKA_QUEUE_READER_ROLE", "KAFKA_QUEUE_WIRTE_ROELS", "KAFKA_QUEUE_KEY_LOOKUP_ROLES",
			"KAFKA_QUEUE_SECURITY_ROLES", "KAFKA_QUEUE_SECURITY_ADMIN_ROLES", "KAFKA_QUEUE_DQL_ROLES",
			"KAFKA_QUEUE_DEFAULTS_SECURITY_WRITE_ROLES", "SPRING_KAFKA_QUEUE_SECURITY_WRITE_ROLES",
			"APP_KAFKA_QUEUE_SECURITY_WRITERS", "KAFKA_QUEUE_SECURITY_WRITE_RULES", "KAFKA_QUEUE_SECURITY_RAED_ROELS",
			"KAFKA_QUEUE_SECURITY_WRITERS", "KAFKA_QUEUE_DLQ_ROLE", "KAFKA_QUEUE_DLQ_KEY_LOOKUP_ROLE" })
	void rolesUnderAWrongKeyAreRefused(String key) {
		for (PropertySource<?> source : List.of(variables(Map.of(key, "OPS")), file(key, "OPS"),
				new MapPropertySource("systemProperties", Map.of(key, "OPS")))) {
			assertThatExceptionOfType(QueueConfigurationException.class).as(source.getName())
				.isThrownBy(() -> check(source))
				.withMessageContainingAll(key, "'OPS'")
				.satisfies((error) -> assertThat(error.getAction()).containsIgnoringCase("roles"));
		}
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			kafka-queue:/security:/  write-roles: OPS                     | kafka-queue.security.write-roles
			kafka-queue:/spring:/  security:/    write-roles: OPS         | security.write-roles
			kafka-queue:/  security:/write-roles: [OPS]                   | kafka-queue.security.write-roles[0]
			kafka-queue:/defaults:/  ordering: key                        | kafka-queue.defaults.ordering
			kafka-queue:/  listeners:/billing:/  ordering: key            | kafka-queue.listeners.billing.ordering
			kafka-queue:/~~defaults:/~~~~ordering: key                    | U+00A0 (no-break space)
			kafka-queue:/  defaults:/    timeout: 5s/~~~~ordering: key    | U+00A0 (no-break space)
			""")
	void keyThatHasLostItsIndentationIsRefused(String text, String fix) {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> check(yaml(text.replace('/', '\n').replace('~', '\u00A0'))))
			.withMessageContaining(fix);
	}

	@ParameterizedTest
	@ValueSource(strings = { "kafka-queue:/security:/  user:/    roles: OPS", "server:/~~port: 80/kafka-queue:",
			"base:/  kafka-queue: &ours/    adopt: [a]/kafka-queue: *ours",
			"app.kafka-queue.defaults.timeout: 5s/other: ${app.kafka-queue.defaults.timeout}",
			"KAFKA_QUEUE_WRITE_ROLES: [OPS]/kafka-queue.security.write-roles: ADMIN,${KAFKA_QUEUE_WRITE_ROLES[0]}",
			"KAFKA_QUEUE_WRITE_ROLE: arn:aws:iam::1:producer" })
	void keyThatIsUsedOrNotOursIsAccepted(String text) {
		assertThatCode(() -> check(yaml(text.replace('/', '\n').replace('~', '\u00A0')))).doesNotThrowAnyException();
	}

	@Test
	void fileOfVariablesIsAcceptedIfTheyAreAlsoSet() {
		String variable = "KAFKA_QUEUE_LISTENERS_TRIP_RATINGS_ORDERING";

		assertThatCode(() -> check(variables(Map.of(variable, "key")), file(variable, "key")))
			.doesNotThrowAnyException();
	}

	@Test
	void pushVariablesDefineAQueueOnlyWithItsTopics() {
		assertThat(pushQueues(variables(Map.of(PUSH + "URL", URL, PUSH + "FORMAT", "raw")))).isEmpty();
		assertThat(pushQueues(variables(Map.of(PUSH + "URL", URL, PUSH + "TOPICS", "parcels"))))
			.containsExactly("ship-parcels");
	}

	@Test
	void incompletePushQueueOfThisServiceIsRefused() {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> pushQueues(variables(Map.of(PUSH + "TOPICS", "parcels"))))
			.withMessageContaining("push.url is not set");
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> pushQueues(variables(Map.of(PUSH + "URL", URL, PUSH + "TOPIC", "parcels"))))
			.withMessageContaining("push.topics is not set");
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> pushQueues(variables(Map.of(PUSH + "URL", URL)),
					file("kafka-queue.listeners.ship-parcels.group", "shipping")))
			.withMessageContaining("push.topics is not set");
	}

	@Test
	@Variant(of = "incompletePushQueueOfThisServiceIsRefused")
	void pushVariableOfAQueueWithAMethodFailsTheStart() {
		with(this.billing, variables(Map.of("KAFKA_QUEUE_LISTENERS_BILLING_PUSH_URL", URL)))
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("KAFKA_QUEUE_LISTENERS_BILLING_PUSH_URL", "needs no 'push'"));
	}

	@Test
	void valueThatMayBeASecretIsLeftOut() {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> check(variables(Map.of("KAFKA_QUEUE_SECURITY_PASSWORD", "hunter2"))))
			.withMessageContaining("KAFKA_QUEUE_SECURITY_PASSWORD")
			.withMessageNotContaining("hunter2");
	}

	private static void check(PropertySource<?>... sources) {
		reload(sources).settings(IDS, null);
	}

	private static Set<String> pushQueues(PropertySource<?>... sources) {
		return reload(sources).configuration().definitions().keySet();
	}

	private static ConfigurationReload reload(PropertySource<?>... sources) {
		MockEnvironment environment = new MockEnvironment();
		List.of(sources).forEach(environment.getPropertySources()::addLast);
		return new ConfigurationReload(environment);
	}

	private static ConfigurableApplicationContext startWithPrefix(Map<String, Object> variables) {
		ConfigurableEnvironment environment = new StandardEnvironment();
		environment.getPropertySources().replace("systemEnvironment", variables(variables));
		return new SpringApplicationBuilder(ExistingBeansTests.Application.class, StartupAdviceTests.Stopped.class,
				ExistingBeansTests.Billing.class)
			.web(WebApplicationType.NONE)
			.environment(environment)
			.environmentPrefix("shop")
			.run();
	}

	private static void put(QueueRegistry registry, String id) {
		registry.put(id, String.class, new ArrayList<>()::add, (options) -> options.topics(id).groupId(id));
	}

	private static ApplicationContextRunner with(ApplicationContextRunner runner, PropertySource<?> source) {
		return runner.withInitializer((context) -> context.getEnvironment().getPropertySources().addLast(source));
	}

	private static PropertySource<?> variables(Map<String, Object> variables) {
		return new SystemEnvironmentPropertySource("systemEnvironment", variables);
	}

	private static PropertySource<?> file(String key, String value) {
		return new MapPropertySource("file", Map.of(key, value));
	}

	static PropertySource<?> yaml(String text) {
		return ThrowingSupplier
			.of(() -> new YamlPropertySourceLoader().load("yaml",
					new ByteArrayResource(text.getBytes(StandardCharsets.UTF_8))))
			.get()
			.get(0);
	}

	@EnableConfigurationProperties(Own.class)
	static class OwnKeys {

		@Value("${kafka.queue.dlq}")
		String topic;

		@Bean
		Object protocol(@Value("${KAFKA_QUEUE_SECURITY_PROTOCOL:PLAINTEXT}") String protocol) {
			return new Object();
		}

		@Bean
		@ConditionalOnProperty(prefix = "kafka.queue.metrics", name = "enabled")
		Object meters() {
			return new Object();
		}

	}

	@ConfigurationProperties("app.kafka-queue.defaults")
	record Own(String timeout) {
	}

}
