package io.queuestarter.autoconfigure;

import java.util.List;
import java.util.Map;
import java.util.Optional;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.autoconfigure.settings.ConfigurationReload;
import io.queuestarter.internal.autoconfigure.settings.LenientValueBinding;
import io.queuestarter.internal.autoconfigure.settings.SettingKey;
import io.queuestarter.internal.autoconfigure.settings.UnknownQueuePropertyFailureAnalyzer;
import io.queuestarter.internal.autoconfigure.settings.WrongKeys;
import io.queuestarter.setting.QueueProperties;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The setting that is suggested for a key in the wrong group, or on the wrong level.
 */
class KeySuggestionTests {

	@ParameterizedTest
	@CsvSource(textBlock = """
			listeners.billing.max-in-flight, dispatch.max-in-flight
			defaults.maxInFlight, dispatch.max-in-flight
			defaults.max_in_fligth, dispatch.max-in-flight
			defaults.max.in.flight, dispatch.max-in-flight
			defaults.retry.max-in-flight, dispatch.max-in-flight
			defaults.dispatch.timeout, timeout
			defaults.batchSize, batch.size
			defaults.retry.attempts, retry.max-attempts
			defaults.dlq-for[0], retry.dlq-for
			defaults.topic, dlq.topic' or 'reports.topic
			listeners[orders.v1].max-attempts, retry.max-attempts
			listeners.lanes.max-attempts, retry.max-attempts
			listeners.retry.max-attempts, kafka-queue.listeners.<id>.retry.max-attempts
			max-in-flight, kafka-queue.defaults.dispatch.max-in-flight
			dispatch.max-in-flight, kafka-queue.defaults.dispatch.max-in-flight
			timeout, kafka-queue.defaults.timeout
			dlq.enabled, kafka-queue.defaults.dlq.enabled
			default.timeout, kafka-queue.defaults.timeout
			retry.max-in-flight, kafka-queue.defaults.dispatch.max-in-flight
			billing.timeout, kafka-queue.listeners.<id>.timeout
			listener.billing.timeout, kafka-queue.listeners.billing.timeout
			listeners.max-in-flight, kafka-queue.listeners.<id>.dispatch.max-in-flight
			show-payloads, dlq.show-payloads
			listeners.billing.dlq.max-merges, kafka-queue.dlq.max-merges
			defaults.lanes.named.test.max-in-flight, dispatch.max-in-flight
			defaults.lanes.named.test.push.url, push-url
			defaults.lanes.named.timeout, kafka-queue.defaults.lanes.named.<lane>.timeout
			defaults.lanes.test.timeout, kafka-queue.defaults.lanes.named.test.timeout
			defaults.lanes.pattern, kafka-queue.defaults.lanes.named.<lane>.pattern
			listeners[orders.v1].lanes.named.test.ordering, kafka-queue.listeners[orders.v1].ordering
			""")
	void misplacedKeyIsSuggested(String key, String expected) {
		assertThat(actionFor(key)).contains("Did you mean '" + expected + "'?");
	}

	@ParameterizedTest
	@CsvSource({ "defaults.dispatch.tenant-rate.acme, QueueTenantRate",
			"listeners.billing.dispatch.tenantRate[acme.com], QueueTenantRate",
			"defaults.dispatch.tenant-max-in-flight.acme, one value for all tenants" })
	void valueForOneTenantIsExplained(String key, String advice) {
		assertThat(actionFor(key)).contains(advice);
	}

	@Test
	void everySettingIsFoundInAnotherGroup() {
		assertThat(SettingKey.allOf(QueueProperties.class))
			.allSatisfy((key) -> assertThat(actionFor("defaults.other." + key.name().replaceAll(".*\\.", "")))
				.contains("'" + key.name() + "'"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "defaults.ttl", "defaults.concurrency", "colour", "listeners.billing.retry.x" })
	void keyLikeNoSettingGetsTheList(String key) {
		assertThat(actionFor(key)).doesNotContain("Did you mean").contains("Settings of a queue are");
	}

	@Test
	void variableThatMayBeTheApplicationsIsLoggedWithASuggestion() {
		try (LogLines log = LogLines.of(WrongKeys.class.getName(), Level.WARN)) {
			check(new SystemEnvironmentPropertySource("systemEnvironment", Map.of("KAFKA_QUEUE_MAX_ATEMPTS", "4")));

			assertThat(log.texts(Level.WARN)).anyMatch((line) -> line.contains("KAFKA_QUEUE_MAX_ATEMPTS has no effect")
					&& line.contains("Did you mean 'KAFKA_QUEUE_DEFAULTS_RETRY_MAX_ATTEMPTS'?"));
		}
	}

	@ParameterizedTest
	@CsvSource(textBlock = """
			DEFAULTS_MAXATTEMPTS, DEFAULTS_RETRY_MAX_ATTEMPTS
			LISTENERS_BILLING_RETRY_MAX_IN_FLIGHT, LISTENERS_BILLING_DISPATCH_MAX_IN_FLIGHT
			LISTENERS_TRIP_BILLING_MAX_ATEMPTS, LISTENERS_TRIP_BILLING_RETRY_MAX_ATTEMPTS
			LISTENERS_BILLING_RETRY_LOCAL_MAX_ATTEMPTS, LISTENERS_BILLING_RETRY_MAX_ATTEMPTS
			LISTENERS_BILLING_TIMEOUT_GRACE, LISTENERS_BILLING_DISPATCH_GRACE
			DEFAULTS_LANES_NAMED_TEST_JITTER, DEFAULTS_LANES_NAMED_TEST_RETRY_JITTER
			""")
	void variableOfAQueueIsRefusedWithASuggestion(String variable, String expected) {
		assertRefused(new SystemEnvironmentPropertySource("systemEnvironment", Map.of("KAFKA_QUEUE_" + variable, "4")),
				"KAFKA_QUEUE_" + expected);
	}

	@Test
	void systemPropertyIsRefusedWithASuggestion() {
		assertRefused(new MapPropertySource("systemProperties", Map.of("kafka-queue.defaults.max-in-flight", "4")),
				"dispatch.max-in-flight");
	}

	private static void assertRefused(PropertySource<?> source, String suggestion) {
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> check(source))
			.satisfies((error) -> assertThat(error.getAction()).contains("Did you mean '" + suggestion + "'?"));
	}

	private static void check(PropertySource<?> source) {
		StandardEnvironment environment = new StandardEnvironment();
		environment.getPropertySources().addFirst(source);
		new ConfigurationReload(environment).settings(List.of("billing", "trip-billing"), null);
	}

	private static String actionFor(String key) {
		try {
			new Binder(new MapConfigurationPropertySource(Map.of("kafka-queue." + key, "4"))).bind("kafka-queue",
					Bindable.of(KafkaQueueProperties.class),
					new LenientValueBinding().apply(new NoUnboundElementsBindHandler(BindHandler.DEFAULT)));
			return "bound";
		}
		catch (BindException ex) {
			if (ex.getCause() instanceof QueueConfigurationException refusal) {
				return refusal.getAction();
			}
			return Optional.ofNullable(new UnknownQueuePropertyFailureAnalyzer().analyze(ex))
				.orElseThrow(() -> ex)
				.getAction();
		}
	}

}
