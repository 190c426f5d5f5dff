package io.queuestarter.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.mock.env.MockEnvironment;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRegistry;
import io.queuestarter.autoconfigure.settings.ConfigurationReload;
import io.queuestarter.autoconfigure.settings.Preset;
import io.queuestarter.autoconfigure.startup.StartupWarnings;
import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.setting.QueueProperties.Retry;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.SpringCaches;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The rows of {@code kafka-queue.preset}, and what overrides them. No queue starts.
 */
class PresetTests {

	private final ApplicationContextRunner empty = SpringCaches.newRunner()
		.withUserConfiguration(ExistingBeansTests.Application.class, StartupAdviceTests.Stopped.class);

	private final ApplicationContextRunner billing = this.empty.withBean(Billing.class)
		.withPropertyValues("kafka-queue.preset=2027b");

	@Test
	void releasedPresetNeverChanges() {
		assertThat(Preset.of("2027", new MockEnvironment()).rows()).isEqualTo(Map.of("defaults.retry.max-attempts",
				"10", "defaults.retry.initial-interval", "200ms", "defaults.retry.multiplier", "1.5",
				"defaults.retry.jitter", "0.3", "defaults.startup.ready-timeout", "1m", "endpoints.standard-json",
				"true", "defaults.follow-type-header", "true", "defaults.takeover-time", "8s", "send.type-mapping",
				"true"));
	}

	@Test
	void secondPresetHasAllRowsOfTheFirst() {
		assertThat(Preset.of("2027b", new MockEnvironment()).rows())
			.containsAllEntriesOf(Preset.of("2027", new MockEnvironment()).rows());
	}

	@ParameterizedTest
	@ValueSource(strings = { "kafka-queue.defaults.timeout", "kafka-queue.listeners.billing.retry.give-up-after",
			"kafka-queue.defaults.lanes.named.test.timeout", "kafka-queue.doctor.interval", "delay" })
	void durationWithoutAUnitIsRefused(String key) {
		ApplicationContextRunner bare = this.billing.withPropertyValues(key + "=3000",
				"kafka-queue.defaults.lanes.header=lane");

		bare.run((context) -> assertThat(NestedExceptionUtils.getMostSpecificCause(context.getStartupFailure()))
			.isInstanceOf(QueueConfigurationException.class)
			.hasMessageContainingAll(key, "is 3000 without a unit", "3000s"));
		Stream.of("kafka-queue.preset=2027", "kafka-queue.require-units=false")
			.forEach((other) -> bare.withPropertyValues(other).run((context) -> assertThat(context).hasNotFailed()));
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

	@Test
	void eachRowAppliesAndNamesItsOrigin() {
		this.billing.run((context) -> {
			assertThat(fromPreset(settings(context, "billing"))).map((key) -> "defaults." + key)
				.containsExactlyInAnyOrderElementsOf(rowsOfQueues());
			assertThat(fromPreset(settings(context, "billing-letters"))).containsExactlyInAnyOrder(
					"retry.initial-interval", "retry.multiplier", "retry.jitter", "ledger.defer-keys",
					"startup.ready-timeout", "takeover-time");
		});
	}

	@ParameterizedTest
	@CsvSource({ "0,10484", "1,14977" })
	void delaysSpanTenSecondsWithAnyJitter(double random, long millis) {
		Retry retry = Settings.of(Map.of("preset", 2027), false).properties().retry();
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
	void explicitValueWinsEvenIfItIsTheBuiltInOne(String key, int ofQueue) {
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

	@ParameterizedTest
	@CsvSource({ "'','',false", "none,true,true", "2027,'',true", "2027,false,false" })
	void globalFlagFollowsThePresetUnlessItIsSet(String preset, String value, boolean expected) {
		MockEnvironment environment = new MockEnvironment().withProperty("kafka-queue.preset", preset)
			.withProperty("kafka-queue.send.type-mapping", value);
		KafkaQueueProperties properties = Binder.get(environment)
			.bindOrCreate("kafka-queue", KafkaQueueProperties.class);

		assertThat(properties.sendTypeMapping(environment)).isEqualTo(expected);
	}

	@Test
	void smallMaxIntervalCapsEachDelay() {
		Backoff backoff = Settings.of(Map.of("preset", 2027, "retry.max-interval", "100ms"), false).retry().backoff();

		assertThat(IntStream.range(1, 100))
			.allSatisfy((failed) -> assertThat(backoff.after(failed).toMillis()).isBetween(69L, 100L));
	}

	@ParameterizedTest
	@CsvSource({ "queue", "error-handler" })
	void adoptedListenerGetsNoRow(String rule) {
		this.billing.withBean(Plain.class)
			.withPropertyValues("kafka-queue.adopt=plain", "kafka-queue.listeners.plain.retry.rule=" + rule)
			.run((context) -> assertThat(fromPreset(settings(context, "plain"))).isEmpty());
	}

	@Test
	void reloadedPushQueueGetsEachRow() {
		ConfigurationReload reload = new ConfigurationReload(
				new MockEnvironment().withProperty("kafka-queue.preset", "2027b")
					.withProperty("kafka-queue.listeners.pushed.push.topics", "trips")
					.withProperty("kafka-queue.listeners.pushed.push.url", "http://localhost/trips"));

		assertThat(fromPreset(reload.settings(List.of("pushed"), null)
			.settingsOf(reload.configuration().definitions().get("pushed")))).hasSameSizeAs(rowsOfQueues());
	}

	@Test
	void unknownPresetFailsStartupEvenWithoutQueues() {
		this.empty.withPropertyValues("kafka-queue.preset=2028")
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("kafka-queue.preset (", "is '2028'", "Set it to 2027b, 2027 or none"));
	}

	@ParameterizedTest
	@CsvSource({ "'',1,3", "none,0,3", "\"2027\",0,10" })
	void oneLineMentionsThePresetUntilOneIsChosen(String value, int count, int attempts) {
		try (LogLines lines = LogLines.of(StartupWarnings.class.getName(), Level.INFO)) {
			this.billing.withPropertyValues("kafka-queue.preset=" + value)
				.run((context) -> assertThat(settings(context, "billing").retry().rule().maxAttempts())
					.isEqualTo(attempts));

			assertThat(lines.texts(Level.INFO)).filteredOn((line) -> line.contains("kafka-queue.preset"))
				.hasSize(count);
		}
	}

	private static List<String> rowsOfQueues() {
		return Preset.LATEST.rows()
			.keySet()
			.stream()
			.filter((key) -> key.startsWith("defaults.") && !key.startsWith("defaults.batch."))
			.toList();
	}

	private static QueueSettings settings(ApplicationContext context, String id) {
		return context.getBean(Queues.class).find(id).orElseThrow().settings();
	}

	private static List<String> fromPreset(QueueSettings settings) {
		return settings.origins()
			.keySet()
			.stream()
			.filter((key) -> settings.origins().get(key).source().equals("preset 2027b"))
			.toList();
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
