package io.queuestarter.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.mock.env.MockEnvironment;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRegistry;
import io.queuestarter.internal.autoconfigure.settings.ConfigurationReload;
import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.queue.settings.QueueSettings.Origin;
import io.queuestarter.setting.QueueProperties.Retry;
import io.queuestarter.testkit.SpringCaches;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The built-in defaults, and what overrides them. No queue starts.
 */
class DefaultsTests {

	private final ApplicationContextRunner empty = SpringCaches.newRunner()
		.withUserConfiguration(ExistingBeansTests.Application.class, StartupAdviceTests.Stopped.class);

	private final ApplicationContextRunner billing = this.empty.withBean(Billing.class);

	@ParameterizedTest
	@ValueSource(strings = { "kafka-queue.defaults.timeout", "kafka-queue.listeners.billing.retry.give-up-after",
			"kafka-queue.defaults.lanes.named.test.timeout", "kafka-queue.doctor.interval",
			"kafka-queue.inbox.retention", "delay" })
	void durationWithoutAUnitIsRefused(String key) {
		ApplicationContextRunner bare = this.billing.withPropertyValues(key + "=3000",
				"kafka-queue.defaults.lanes.header=lane");

		bare.run((context) -> assertThat(NestedExceptionUtils.getMostSpecificCause(context.getStartupFailure()))
			.isInstanceOf(QueueConfigurationException.class)
			.hasMessageContainingAll(key, "is 3000 without a unit", "3000s"));
	}

	@Test
	void zeroAndSizesNeedNoUnitButQueuesInCodeDo() {
		this.billing
			.withPropertyValues("kafka-queue.defaults.max-age=0", "kafka-queue.defaults.buffer.max-size=1000000")
			.run((context) -> assertThatExceptionOfType(QueueConfigurationException.class)
				.isThrownBy(() -> context.getBean(QueueRegistry.class).put("coded", String.class, (trip) -> {
				}, (options) -> options.topics("trips").groupId("coded").set("timeout", 30)))
				.withMessageContainingAll("Queue 'coded'", "timeout", "is 30 without a unit"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "billing", "billing-letters" })
	void queueGetsTheSafeValuesWithoutAnySetting(String id) {
		this.billing.run((context) -> assertHasTheSafeValues(settings(context, id)));
	}

	@ParameterizedTest
	@CsvSource({ "0,10484", "1,14977" })
	void delaysSpanTenSecondsWithAnyJitter(double random, long millis) {
		Retry retry = Settings.of(Map.of(), false).properties().retry();
		Backoff backoff = new Backoff(retry.initialInterval(), retry.multiplier(), retry.maxInterval(), retry.jitter(),
				() -> random);

		assertThat(IntStream.range(1, retry.maxAttempts())
			.mapToObj(backoff::after)
			.reduce(Duration.ZERO, Duration::plus)
			.toMillis()).isEqualTo(millis);
	}

	@ParameterizedTest
	@CsvSource({ "kafka-queue.defaults.retry.max-attempts,3", "kafka-queue.listeners.billing.retry.max-attempts,3",
			"attempts,3", "kafka-queue.defaults.lanes.named.test.retry.max-attempts,10" })
	void explicitValueWins(String key, int ofQueue) {
		this.billing
			.withPropertyValues(key + "=3", "kafka-queue.defaults.lanes.header=lane",
					"kafka-queue.defaults.lanes.named.test.values=test")
			.run((context) -> {
				QueueSettings queue = settings(context, "billing");
				QueueSettings lane = queue.lanes().served().get("test");
				assertThat(queue.retry().rule().maxAttempts()).isEqualTo(ofQueue);
				assertThat(lane.retry().rule().maxAttempts()).isEqualTo(3);
				assertThat(lane.properties().retry().initialInterval()).hasMillis(200);
			});
	}

	@Test
	void smallMaxIntervalCapsEachDelay() {
		Backoff backoff = Settings.of(Map.of("retry.max-interval", "100ms"), false).retry().backoff();

		assertThat(IntStream.range(1, 100))
			.allSatisfy((failed) -> assertThat(backoff.after(failed).toMillis()).isBetween(69L, 100L));
	}

	@ParameterizedTest
	@CsvSource({ "queue,true", "error-handler,false" })
	void adoptedListenerKeepsItsSessionItsStartAndItsErrorHandler(String rule, boolean pauses) {
		this.billing.withBean(Plain.class)
			.withPropertyValues("kafka-queue.adopt=plain", "kafka-queue.listeners.plain.retry.rule=" + rule,
					"kafka-queue.defaults.takeover-time=6s", "kafka-queue.defaults.startup.ready-timeout=5m")
			.run((context) -> {
				QueueSettings plain = settings(context, "plain");
				assertThat(plain.properties().takeoverTime()).isNull();
				assertThat(plain.origins()).doesNotContainKey("takeover-time");
				assertThat(plain.properties().startup().readyTimeout()).isZero();
				assertThat(plain.outage().pausesForKeys()).isEqualTo(pauses);
			});
	}

	@ParameterizedTest
	@ValueSource(strings = { "defaults.reports.exception-messages", "defaults.dlq.exception-details",
			"listeners.billing.reports.exception-messages", "listeners.billing.dlq.exception-details",
			"defaults.lanes.named.test.dlq.exception-details" })
	void deadLetterListenerReportsNoMessagesIfItsQueueDoesNot(String key) {
		this.billing
			.withPropertyValues("kafka-queue." + key + "=false", "kafka-queue.defaults.lanes.header=lane",
					"kafka-queue.defaults.lanes.named.test.values=test")
			.run((context) -> assertThat(
					settings(context, "billing-letters").properties().reports().exceptionMessages())
				.isFalse());
	}

	@Test
	void oneDefaultReportsAllSuccessesOfEachKindOfQueue() {
		this.billing.withBean(Plain.class)
			.withPropertyValues("kafka-queue.adopt=plain",
					"kafka-queue.defaults.circuit-breaker.report-all-successes=true")
			.run((context) -> assertThat(List.of("billing", "billing-letters", "plain"))
				.allMatch((id) -> settings(context, id).outage().reportsAllSuccesses()));
	}

	@Test
	void adoptedListenerCanAskForATakeoverTimeAndAWait() {
		this.billing.withBean(Plain.class)
			.withPropertyValues("kafka-queue.adopt=plain", "kafka-queue.listeners.plain.takeover-time=6s",
					"kafka-queue.listeners.plain.startup.ready-timeout=5m")
			.run((context) -> {
				assertThat(settings(context, "plain").properties().takeoverTime()).hasSeconds(6);
				assertThat(settings(context, "plain").properties().startup().readyTimeout()).hasMinutes(5);
			});
	}

	@Test
	void reloadedPushQueueGetsTheSafeValues() {
		ConfigurationReload reload = new ConfigurationReload(
				new MockEnvironment().withProperty("kafka-queue.listeners.pushed.push.topics", "trips")
					.withProperty("kafka-queue.listeners.pushed.push.url", "http://localhost/trips"));

		assertHasTheSafeValues(reload.settings(List.of("pushed"), null)
			.settingsOf(reload.configuration().definitions().get("pushed")));
	}

	@ParameterizedTest
	@ValueSource(strings = { "kafka-queue.preset", "kafkaQueue.preset" })
	void presetIsNoSetting(String key) {
		with(this.empty, key, "2027b")
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("preset"));
	}

	/** A key in upper case is an environment variable. */
	private static ApplicationContextRunner with(ApplicationContextRunner runner, String key, String value) {
		String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
		return runner.withInitializer((context) -> context.getEnvironment()
			.getPropertySources()
			.addFirst(key.startsWith("KAFKA") ? new SystemEnvironmentPropertySource(name, Map.of(key, value))
					: new MapPropertySource("file", Map.of(key, value))));
	}

	private static void assertHasTheSafeValues(QueueSettings queue) {
		Map.of("retry.max-attempts", "10", "retry.initial-interval", "PT0.2S", "retry.multiplier", "1.5",
				"retry.jitter", "0.3", "startup.ready-timeout", "PT1M", "takeover-time", "PT8S",
				"circuit-breaker.report-all-successes", "false")
			.forEach(
					(key, value) -> assertThat(queue.origins()).containsEntry(key, new Origin(value, Origin.BUILT_IN)));
		assertThat(queue.properties().reports().exceptionMessages()).isNull();
	}

	private static QueueSettings settings(ApplicationContext context, String id) {
		return context.getBean(Queues.class).find(id).orElseThrow().settings();
	}

	static class Billing {

		@QueueListener(id = "billing", topics = "trips", groupId = "billing", maxAttempts = "${attempts:}",
				delay = "${delay:}")
		void charge(String trip) {
		}

		@QueueDeadLetterListener(queue = "billing")
		void failed(QueueDeadLetter letter) {
		}

	}

	static class Plain {

		@KafkaListener(id = "plain", topics = "fares", autoStartup = "false")
		void read(String fare) {
		}

	}

}
