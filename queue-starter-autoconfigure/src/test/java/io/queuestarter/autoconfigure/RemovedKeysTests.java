package io.queuestarter.autoconfigure;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.autoconfigure.settings.ConfigurationReload;
import io.queuestarter.internal.autoconfigure.settings.EnvironmentVariables;
import io.queuestarter.internal.autoconfigure.settings.LenientValueBinding;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A key that is no setting is refused, wherever it is set. The proxy binds a changed file
 * with {@link ConfigurationReload}, and so does {@code QueueRegistry} with its settings.
 */
class RemovedKeysTests {

	/** Below a value, in a list, in an unknown group, in a known group, and alone. */
	private static final List<String> OF_QUEUE = List.of("timeout.initial", "retry.topics[0].delay", "blocking.enabled",
			"retry.local.max-attempts", "ledger.defer-keys", "follow-type-header");

	private static final List<String> OF_APPLICATION = List.of("metrics.legacy-names", "send.type-mapping");

	static Stream<String> ofQueue() {
		return OF_QUEUE.stream();
	}

	static Stream<String> keys() {
		return Stream
			.concat(OF_APPLICATION.stream(),
					Stream.of("defaults.", "listeners.trip-billing.", "listeners.billing.lanes.named.test.")
						.flatMap((scope) -> ofQueue().map(scope::concat)))
			.map("kafka-queue."::concat);
	}

	@ParameterizedTest
	@MethodSource("keys")
	@Variant(of = "keyIsRefusedFromCode")
	void keyIsRefusedFromEachSource(String key) {
		String variable = key.replaceAll("[.\\[\\]]+", "_").toUpperCase(Locale.ROOT);
		// A value for 'timeout' must not hide the keys below it.
		Map<String, Object> keys = Map.of(key, "1s", "kafka-queue.defaults.timeout", "9s");

		assertRefused(new MapPropertySource("file", keys), key);
		assertRefused(new MapPropertySource("systemProperties", keys), key);
		for (String spelling : List.of(variable.replace('-', '_'), variable.replace("-", ""),
				variable.replaceFirst("-", "_").replace("-", ""),
				variable.replace('-', '_').toLowerCase(Locale.ROOT))) {
			assertRefused(variable(spelling), spelling);
		}
	}

	@ParameterizedTest
	@MethodSource("ofQueue")
	void keyIsRefusedFromCode(String key) {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> ConfigurationReload.bindQueue("billing", Map.of(key, "1s")))
			.withMessageContainingAll(key, "there is no such setting");
	}

	@Test
	void startFails() {
		String key = "kafka-queue.defaults.timeout.initial";

		assertStartFails(new MapPropertySource("file", Map.of(key, "1s")), key);
		assertStartFails(new MapPropertySource("systemProperties", Map.of(key, "1s")), key);
	}

	@Test
	void validSystemPropertiesApply() {
		runner(new MapPropertySource("systemProperties", Map.of("kafka-queue.listeners[a.b].dispatch.maxInFlight", "4",
				"kafka-queue.adopt[0]", "a", "kafka-queue.defaults.dlq", "graves", "kafka-queue.defaults.timeout", "")))
			.run((context) -> {
				KafkaQueueProperties properties = context.getBean(KafkaQueueProperties.class);
				assertThat(properties.listeners().get("a.b").dispatch().maxInFlight()).isEqualTo(4);
				assertThat(properties.defaults().dlq().topic()).isEqualTo("graves");
			});
	}

	private static void assertRefused(PropertySource<?> source, String name) {
		StandardEnvironment environment = new StandardEnvironment();
		environment.getPropertySources().addFirst(source);

		assertThatExceptionOfType(QueueConfigurationException.class).as("%s in %s", name, source.getName())
			.isThrownBy(() -> new ConfigurationReload(environment).settings(List.of("billing", "trip-billing"), null))
			.withMessageContainingAll(name, "there is no such setting");
	}

	private static void assertStartFails(PropertySource<?> source, String name) {
		runner(source).run((context) -> assertThat(context).getFailure().hasStackTraceContaining(name));
	}

	private static PropertySource<?> variable(String name) {
		return new SystemEnvironmentPropertySource("systemEnvironment", Map.of(name, "1s"));
	}

	private static ApplicationContextRunner runner(PropertySource<?> source) {
		return new ApplicationContextRunner().withUserConfiguration(Binding.class)
			.withInitializer((context) -> context.getEnvironment().getPropertySources().addFirst(source));
	}

	@EnableConfigurationProperties(KafkaQueueProperties.class)
	static class Binding {

		@Bean
		static EnvironmentVariables variables(ConfigurableEnvironment environment) {
			return KafkaQueueAutoConfiguration.queueStarterEnvironmentVariables(environment);
		}

		@Bean
		static LenientValueBinding values() {
			return KafkaQueueAutoConfiguration.queueStarterTypedValues();
		}

	}

}
