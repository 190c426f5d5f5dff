package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Relay;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

/**
 * Settings of companies that need no secured broker: compression, size limits,
 * transactions and long names.
 */
@Tag("slow")
class CompanySettingsTests {

	private final String topic = Broker.newTopic("company", 1);

	@ParameterizedTest
	@Cases(value = "zstd", variants = "gzip")
	void recordThatFitsOnlyCompressedIsScheduledDeadLetteredAndMerged(String compression) {
		// Repeats too far apart for gzip, if the source did not use that.
		byte[] block = new byte[compression.equals("zstd") ? 150_000 : 1_500];
		new Random(1).nextBytes(block);
		String value = "bad" + Base64.getEncoder().encodeToString(block).repeat(1_500_000 / block.length);
		try (QueueApp app = app().start();
				KafkaProducer<String, String> producer = producer(
						Map.of("compression.type", compression, "max.request.size", 5_000_000))) {
			QueueApp.eventually().until(() -> app.queue(Charges.ID).partitions().size() == 1);
			Broker.await(producer
				.send(QueueSchedule.at(Instant.now().plusSeconds(4), new ProducerRecord<>(this.topic, value))));
			DeadLetter letter = DeadLetter.awaitOne(this.topic);
			assertThat(letter.reason()).isEqualTo("nack");
			assertThat(letter.find(KafkaHeaders.DLT_EXCEPTION_STACKTRACE)).isPresent();
			Charges.repair(app);

			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.SOURCE)).isOne();

			Charges.awaitHandled(1, app);
			assertThat(Charges.handled(app).get(0).equals(value)).isTrue();
		}
	}

	@Test
	void copyAboveTheLimitOfTheApplicationWaitsAndNamesThatLimit() {
		Broker.send(this.topic, null, "bad".repeat(20_000));
		Broker.send(this.topic, null, "bad");
		try (QueueApp app = app().with("spring.kafka.producer.properties.max.request.size", 30_000).start()) {
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(app.queue(Charges.ID).copyWriter().problem())
					.contains("1 record is too large", "raise max.request.size"));

			assertThat(DeadLetter.awaitOne(this.topic).value()).isEqualTo("bad");
		}
		assertThat(Broker.committedOffset(this.topic, this.topic, 0)).isZero();
	}

	@ParameterizedTest
	@CsvSource({ "unrelated, any, 1", "spring.kafka.consumer.isolation-level, read-uncommitted, 2",
			"spring.kafka.consumer.properties[isolation.level], read_uncommitted, 2",
			"spring.kafka.properties.isolation.level, read_uncommitted, 2",
			"listener-properties, isolation.level=read_uncommitted, 2" })
	void abortedRecordsRunOnlyIfTheApplicationSaysSo(String key, String value, int expected) {
		assertThat(runAfterAbort(app().with(key, value))).hasSize(expected).contains("committed");
	}

	@Test
	void isolationLevelInCodeCounts() {
		Map<String, Object> properties = Map.of("bootstrap.servers", Broker.bootstrap(), "isolation.level",
				"read_uncommitted");

		assertThat(
				runAfterAbort(
						app()
							.prepare(
									(context) -> context.registerBean(ConsumerFactory.class,
											() -> new DefaultKafkaConsumerFactory<>(properties,
													new StringDeserializer(), new StringDeserializer())))))
			.contains("aborted");
	}

	private List<String> runAfterAbort(QueueApp.Builder builder) {
		try (KafkaProducer<String, String> producer = producer(Map.of("transactional.id", this.topic))) {
			producer.initTransactions();
			producer.beginTransaction();
			Broker.await(producer.send(new ProducerRecord<>(this.topic, "aborted")));
			producer.abortTransaction();
		}
		long last = Broker.send(this.topic, null, "committed").offset();
		try (QueueApp app = builder.start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(this.topic, this.topic, 0) > last);
			return Charges.handled(app);
		}
	}

	@Test
	void nameTooLongForADeadLetterTopicFailsStartupWithTheFix() {
		assertThatRuntimeException().isThrownBy(() -> app().with("topic", "t".repeat(246)).start())
			.withStackTraceContaining(
					"its name has 250 characters, and Kafka allows 249. Set a shorter name with dlq.topic");
	}

	@Test
	void nameTooLongForASideTopicIsAFinding() {
		String name = Broker.newTopic("t".repeat(238), 1);
		Broker.send(name, null, "bad");
		try (QueueApp app = app().with("topic", name).start()) {
			Charges.awaitFinding(app, "TOPIC_UNUSABLE", "Set a shorter name with retry.side-topic");

			assertThat(DeadLetter.awaitOne(name).value()).isEqualTo("bad");
		}
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	@Variant(of = "queueThatStartsAtTheEndSkipsNothingSentBeforeItsFirstRecord")
	void noRecordRunsAfterARestartDuringAPause(boolean isWholeQueue) {
		try (QueueApp app = app().start()) {
			Charges.pause(app, isWholeQueue ? "" : this.topic + "-0");
		}
		Broker.sendNumbers(this.topic, 1, 30_000);

		try (QueueApp app = app().with("kafka-queue.defaults.dispatch.tenant-header", "tenant").start()) {
			QueueApp.eventually()
				.until(() -> app.queue(Charges.ID).records().stream().anyMatch((records) -> !records.first(1).isEmpty())
						&& !QueueControl.of(app.queue(Charges.ID)).commands().pauses().isEmpty());

			QueueApp.eventually()
				.during(Duration.ofSeconds(1))
				.untilAsserted(() -> assertThat(Charges.handled(app).size()).isZero());
		}
	}

	@Test
	void queueThatStartsAtTheEndSkipsNothingSentBeforeItsFirstRecord() {
		Broker.send(this.topic, null, "old");
		try (QueueApp app = app().with("spring.kafka.consumer.auto-offset-reset", "latest").start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(this.topic, this.topic, 0) == 1);
		}
		Broker.send(this.topic, null, "new");

		try (QueueApp app = app().with("spring.kafka.consumer.auto-offset-reset", "latest").start()) {
			QueueApp.eventually().untilAsserted(() -> assertThat(Charges.handled(app)).containsExactly("new"));
		}
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void withoutABrokerTheQueueLogsNoMoreThanItsConsumer(CapturedOutput output) {
		try (Relay relay = new Relay()) {
			relay.refuse();
			try (QueueApp app = app().with("spring.kafka.bootstrap-servers", relay.bootstrap())
				.with("kafka-queue.doctor.interval", "1h")
				.start(); LogLines kafka = LogLines.of("org.apache.kafka", Level.INFO)) {
				Charges.awaitFinding(app, "STATE_UNKNOWN", "no new record starts");
				Charges.awaitFinding(app, "STATE_UNKNOWN", "topics could not be checked");

				long consumer = output.toString()
					.lines()
					.filter((line) -> line.contains("clientId=consumer-" + this.topic))
					.count();
				assertThat(output.toString().lines().filter((line) -> line.contains("clientId=queue-")).count())
					.isBetween(1L, consumer);
			}
		}
	}

	@Test
	void shortTimeoutOfTheConsumerStopsNoOtherClient() {
		Broker.send(this.topic, null, "bad");
		try (QueueApp app = app().with("spring.kafka.consumer.properties.default.api.timeout.ms", 10_000).start()) {
			assertThat(DeadLetter.awaitOne(this.topic).value()).isEqualTo("bad");
		}
	}

	@Test
	void serversOfTheListenerOverrideSuppliedOnes() {
		Broker.send(this.topic, null, "bad");
		DefaultKafkaConsumerFactory<String, String> factory = new DefaultKafkaConsumerFactory<>(
				Map.of("key.deserializer", StringDeserializer.class, "value.deserializer", StringDeserializer.class));
		try (Relay other = new Relay()) {
			other.refuse();
			factory.setBootstrapServersSupplier(other::bootstrap);
			try (QueueApp app = app().with("listener-properties", "bootstrap.servers=" + Broker.bootstrap())
				.prepare((context) -> context.registerBean(ConsumerFactory.class, () -> factory))
				.start()) {
				assertThat(DeadLetter.awaitOne(this.topic).value()).isEqualTo("bad");
			}
		}
	}

	private QueueApp.Builder app() {
		return QueueApp.of(Charges.class).with("topic", this.topic);
	}

	private static KafkaProducer<String, String> producer(Map<String, Object> settings) {
		Map<String, Object> properties = new HashMap<>(settings);
		properties.put("bootstrap.servers", Broker.bootstrap());
		return new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
	}

}
