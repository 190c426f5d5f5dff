package io.queuestarter.autoconfigure;

import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.util.unit.DataSize;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.autoconfigure.settings.ConfigurationReload;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.testkit.SpringCaches;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;

/** A number means what was written, or is refused with the cause. */
class WrittenNumbersTests {

	private static final String QUEUE = "kafka-queue.listeners.billing.";

	private static final String SLOTS = "dispatch.max-in-flight";

	private static final String RATE = "dispatch.rate.records";

	private final ApplicationContextRunner runner = SpringCaches.newRunner()
		.withUserConfiguration(ExistingBeansTests.Application.class, StartupAdviceTests.Stopped.class);

	@Test
	void fractionFailsTheStart() {
		this.runner
			.withInitializer((context) -> context.getEnvironment()
				.getPropertySources()
				.addLast(WrongKeysTests.yaml("kafka-queue.dlq.merge-rate: 1.500")))
			.run((context) -> assertThat(NestedExceptionUtils.getMostSpecificCause(context.getStartupFailure()))
				.isInstanceOf(QueueConfigurationException.class)
				.hasMessageContainingAll("kafka-queue.dlq.merge-rate", "1:29", "is 1.500", "1500"));
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			dispatch.max-in-flight              | 1.500       | write 1500
			dispatch.max-in-flight              | 1.000       | write 1000
			dispatch.max-in-flight              | 1,500       | write 1500
			dispatch.max-in-flight              | 1.000.000   | write 1000000
			dispatch.max-in-flight              | 0.500       | whole number
			dispatch.max-in-flight              | 15e-1       | whole number
			dispatch.max-in-flight              | .nan        | whole number
			dispatch.max-in-flight              | 3000000000  | too large
			dispatch.max-in-flight              | 1e30        | too large
			dispatch.max-in-flight              | 010         | octal
			dispatch.max-in-flight              | 1:30        | base 60
			retry.max-attempts                  | 2.5         | whole number
			retry.multiplier                    | 010         | octal
			lanes.named.test.retry.max-attempts | 2.5         | whole number
			priority.topics.trips               | 1.5         | whole number
			timeout                             | 1:30        | base 60
			timeout                             | 1.5s        | smaller unit
			buffer.max-size                     | 1.5MB       | smaller unit
			lanes.named.test.values             | 1.10        | quotes
			zone.own                            | 01          | quotes
			zone.own                            | no          | quotes
			lanes.named.test.values             | NO          | quotes
			""")
	void numberInYamlIsRefusedWithTheCause(String key, String value, String cause) {
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> yaml(key, value))
			.withMessageContainingAll(QUEUE + key, "is " + value, "4:", cause);
	}

	/** In braces, the comma ends the value, and the rest is a key without a value. */
	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			dispatch.rate   | {records: 1,500}         | 500
			dispatch.rate   | {records: 1,5}           | 5
			dispatch        | {max-in-flight: 1,000}   | 0
			priority.topics | {trips: 1,500}           | 500
			lanes.named     | {test: {max-in-flight: 1,500}} | 500
			""")
	void restOfANumberInBracesIsRefused(String key, String value, String rest) {
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> yaml(key, value))
			.withMessageContainingAll(rest, "comma");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			dispatch.rate | {records: 1,000/h}   | no such setting
			dispatch.rate | {records: 1,500.5}   | comma
			buffer        | {max-size: 1,5MB}    | no such setting
			ordering      | [key]                | is no list
			dispatch      | [{max-in-flight: 5}] | is no list
			""")
	void otherKeysThatYamlMakesUpAreRefused(String key, String value, String cause) {
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> yaml(key, value))
			.withMessageContaining(cause);
	}

	@Test
	void restOfANumberInBracesFailsTheStart() {
		this.runner
			.withInitializer((context) -> context.getEnvironment()
				.getPropertySources()
				.addLast(WrongKeysTests.yaml("kafka-queue.defaults.dispatch.rate: {records: 1,500}")))
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("comma"));
	}

	@ParameterizedTest
	@CsvSource({ "1500, 1500", "1_500, 1500", "1 500, 1500", "2.0, 2", "1500.00 # a comment, 1500", "1e3, 1000",
			"1.5e+03, 1500", "07, 7", "'\"010\"', 10", "&rate 2.0, 2" })
	void wholeNumberInYamlIsRead(String value, int expected) {
		assertThat(yaml(SLOTS, value).properties().dispatch().maxInFlight()).isEqualTo(expected);
	}

	@ParameterizedTest
	@CsvSource({ "50, 50", "0.50, 0.5", "1.5 # a comment, 1.5", "0.0001, 0.0001", "1_500, 1500", "1e3, 1000",
			"30 / minute, 30/m", "1000/h, 1000/h", "'${UNSET:}', ", "'${UNSET:30/m}', 30/m" })
	void rateInYamlIsRead(String value, String expected) {
		assertThat(yaml(RATE, value).properties().dispatch().rate().records()).isEqualTo(expected);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			dispatch.rate.records | 1.500   | write 1500
			dispatch.rate.records | 1,000/h | write 1000
			dispatch.rate.records | 010     | octal
			dispatch.rate.records | 1:30    | base 60
			dispatch.rate.records | 0       | above 0
			dispatch.rate.records | -1      | such as 50
			dispatch.rate.cost    | 60000m  | such as 50
			""")
	void rateInYamlIsRefusedWithTheCause(String key, String value, String cause) {
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> yaml(key, value))
			.withMessageContainingAll(QUEUE + key, "is " + value, "4:", cause);
	}

	@Test
	void rateFromAnotherSourceIsRefusedUnlessItIsClear() {
		assertThat(settings(new MapPropertySource("json", Map.of(QUEUE + RATE, 0.5))).properties()
			.dispatch()
			.rate()
			.records()).isEqualTo("0.5");
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> settings(new MapPropertySource("json", Map.of(QUEUE + RATE, 1.5))))
			.withMessageContainingAll(RATE, "is 1.5", "thousands", "1.5/s");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			dispatch.tenant-rate   | Write a rate such as 50, 0.5, 30/m or 1000/h.
			dispatch.max-in-flight | Write a plain number.
			timeout                | Write a duration such as 90s.
			buffer.max-size        | Write a size such as 10MB.
			""")
	void adviceForANumberInBase60FitsItsSetting(String key, String advice) {
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> yaml(key, "1:30"))
			.satisfies((error) -> assertThat(error.getAction()).isEqualTo(advice));
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			dispatch.rate             | 30/m   | billing.dispatch.rate.records
			lanes.named.test.dispatch | 5      | max-in-flight
			lanes.named.test          | 5      | test.values
			retry                     | 3      | max-attempts
			lanes.named               | test   | lanes.named.<name>
			priority.topics           | trips  | priority.topics.<name>
			dispatch.rate.size        | 60MB/m | 1MB/s
			""")
	void valueOfAnotherKindIsRefusedWithOriginAndFix(String key, String value, String fix) {
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> yaml(key, value))
			.withMessageContainingAll(QUEUE + key, "is " + value, "4:")
			.satisfies((error) -> assertThat(error.getAction()).contains(fix));
	}

	@ParameterizedTest
	@CsvSource({ "1MB", "1MB/s", "1 mb / sec", "1024KB per second" })
	void sizePerSecondIsRead(String value) {
		assertThat(yaml("dispatch.rate.size", value).properties().dispatch().rate().size())
			.isEqualTo(DataSize.ofMegabytes(1));
	}

	@Test
	void mergeRateIsPerSecond() {
		assertThatNoException().isThrownBy(() -> settings(WrongKeysTests.yaml("kafka-queue.dlq.merge-rate: 50/s")));
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> settings(WrongKeysTests.yaml("kafka-queue.dlq.merge-rate: 30/m")))
			.withMessageContainingAll("is 30/m", "1:29", "50/s");
	}

	@Test
	void costHeaderNeedsACostInTheQueueOrInALane() {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> yaml("dispatch.rate.cost-header", "tokens"))
			.withMessageContainingAll("cost-header is tokens", "4:", "no dispatch.rate.cost is set");
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> yaml("lanes", "{header: lane, named.test.dispatch.rate.cost-header: tokens}"))
			.withMessageContainingAll("lane 'test'", "no dispatch.rate.cost is set");
		assertThatNoException().isThrownBy(() -> Settings.of(Map.of("dispatch.rate.cost-header", "tokens",
				"lanes.header", "lane", "lanes.serve", "default", "lanes.named.test.dispatch.rate.cost", "5"), false));
		assertThatNoException()
			.isThrownBy(() -> settings(WrongKeysTests.yaml("kafka-queue.defaults.dispatch.rate.cost-header: tokens")));
	}

	@Test
	void costNeedsItsHeader() {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> yaml("dispatch.rate.cost", "60000/m"))
			.withMessageContaining("dispatch.rate.cost-header is not set");
	}

	@Test
	void fractionsAndTextsStayWhereTheyAreAllowed() {
		assertThat(yaml("retry.multiplier", "1.500").properties().retry().multiplier()).isEqualTo(1.5);
		assertThat(yaml("timeout", "PT1.5S").properties().timeout()).hasMillis(1500);
		assertThat(yaml("group", "1.5").properties().group()).isEqualTo("1.5");
	}

	@Test
	void wordThatYamlReadsAsABooleanIsRefusedOnlyAsTheValueOfAHeader() {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> yaml("lanes.named.nordic.values", "[SE, NO, DK]"))
			.withMessageContainingAll("values[1]", "is NO, which YAML reads as false", "quotes");
		assertThat(yaml("lanes", "{header: country, named.nordic.values: ['NO', true]}").properties()
			.lanes()
			.named()
			.get("nordic")
			.values()).containsExactly("NO", "true");
		assertThat(yaml("dlq.topic", "off").properties().dlq()).isEqualTo(yaml("dlq.topic", "none").properties().dlq());
		assertThat(yaml("dlq.create", "no").properties().dlq().create()).isFalse();
	}

	/** As in a properties file, in SPRING_APPLICATION_JSON, and from a server. */
	@Test
	void numberFromAnotherSourceIsRefusedUnlessItIsClear() {
		for (Object value : List.of("1.500", "2.5", "1,5", 1.5, 1.0)) {
			assertThatExceptionOfType(QueueConfigurationException.class)
				.isThrownBy(() -> settings(new MapPropertySource("json", Map.of(QUEUE + SLOTS, value))))
				.withMessageContainingAll(SLOTS, "json", "is " + value, "whole number");
		}
		assertThat(settings(new MapPropertySource("json", Map.of(QUEUE + SLOTS, 1e4))).properties()
			.dispatch()
			.maxInFlight()).isEqualTo(10_000);
	}

	@Test
	void fractionFromCodeIsRefused() {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> ConfigurationReload.bindQueue("billing", Map.of(SLOTS, 2.5)))
			.withMessageContainingAll("Queue 'billing'", SLOTS, "is 2.5", "whole number");
	}

	@ParameterizedTest
	@CsvSource({ "concurrency", "maxAttempts" })
	@Variant(of = "fractionFailsTheStart")
	void fractionInTheAnnotationIsRefused(String attribute) {
		this.runner.withBean(Computed.class)
			.withPropertyValues(attribute + "=#{5 / 2.0}")
			.run((context) -> assertThat(NestedExceptionUtils.getMostSpecificCause(context.getStartupFailure()))
				.hasMessageContainingAll("'" + attribute + "'", "2.5", "whole number"));
	}

	private static QueueSettings yaml(String key, String value) {
		return settings(
				WrongKeysTests.yaml("kafka-queue:\r\n  listeners:\r\n    billing:\r\n      " + key + ": " + value));
	}

	private static QueueSettings settings(PropertySource<?> source) {
		MockEnvironment environment = new MockEnvironment().withProperty(QUEUE + "push.topics", "trips")
			.withProperty(QUEUE + "push.url", "http://localhost/trips");
		environment.getPropertySources().addFirst(source);
		ConfigurationReload reload = new ConfigurationReload(environment);
		return reload.settings(List.of("billing"), null)
			.settingsOf(reload.configuration().definitions().get("billing"));
	}

	static class Computed {

		@QueueListener(topics = "trips", groupId = "billing", concurrency = "${concurrency:1}",
				maxAttempts = "${maxAttempts:3}")
		void charge(String trip) {
		}

	}

}
