package io.queuestarter;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Configuration;
import org.springframework.messaging.handler.annotation.Header;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.KafkaBasics;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Seeds;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Whatever a producer sends, each record is processed or dead-lettered, in an application
 * with a small heap.
 */
@Tag("slow")
class HostileRecordTests {

	private static final int RECORDS = Effort.of(2_500, 10_000, 10_000);

	private static final int PARTITIONS = 3;

	/** Header by which the test knows a record again. */
	private static final String NUMBER = "number";

	private static final byte[] GOOD = { '{', '"', 'a', 'm', 'o', 'u', 'n', 't', '"', ':', '7', '}' };

	private static final List<String> HEADERS = List.of("lane", "zone", "bank", "traceparent", "b3", "baggage",
			"__TypeId__", "contentType", "spring_json_header_types", "kafka_queue-merges", "kafka_queue-reason",
			"kafka_queue-listener", "kafka_queue-attempts", "kafka_queue-dropped-bytes", "kafka_dlt-original-topic",
			"kafka_dlt-original-offset", "kafka_dlt-exception-fqcn", "kafka_dlt-exception-message",
			"kafka_original-offset", "retry_topic-attempts", "retry_topic-backoff-timestamp", "kafka_replyTopic",
			"kafka_correlationId", "kafka_acknowledgment", "kafka_offset", "kafka_receivedPartitionId", "id",
			"timestamp");

	private static final List<String> TEXTS = List.of("", "{}", "{\"amount\":7}", "{\"amount\":1e999999999}",
			"{\"amount\":-0}", "{\"amount\":\"7\"", "null", "[".repeat(5000), "{\"a\":".repeat(2000),
			"\uFEFF{\"amount\":7}", "java.lang.Runtime", "99", "-1", "\r\nWARN forged line", "\u0000", "x".repeat(300));

	@Test
	@Variant(of = "PoisonRecordTests#valueThatDoesNotDecode")
	void eachHostileRecordIsProcessedOrDeadLettered(@TempDir Path folder) {
		String topic = Broker.newTopic("hostile", PARTITIONS);
		SplittableRandom random = Seeds.random("eachHostileRecordIsProcessedOrDeadLettered");
		Broker.sendAll(IntStream.range(0, RECORDS).mapToObj((i) -> hostile(topic, i, random)));

		try (ChildJvm jvm = ChildJvm.start(App.class, folder.resolve("output"), List.of(Broker.bootstrap(), topic))) {
			QueueApp.eventually()
				.atMost(java.time.Duration.ofMinutes(RECORDS / 1_000))
				.until(() -> !jvm.isAlive() || Broker.committedSum(topic, topic) == RECORDS);

			assertThat(Broker.committedSum(topic, topic)).as(jvm.output()).isEqualTo(RECORDS);
			Set<String> handled = jvm.output()
				.lines()
				.filter((line) -> line.startsWith("handled "))
				.map((line) -> line.substring("handled ".length()))
				.collect(Collectors.toCollection(TreeSet::new));
			Map<String, String> deadLettered = Broker.letters(topic + "-dlq")
				.stream()
				.map(DeadLetter::new)
				.collect(Collectors.toMap((letter) -> letter.text(NUMBER),
						(letter) -> letter.reason() + " " + letter.exception()));
			assertThat(handled).isNotEmpty();
			assertThat(deadLettered.entrySet().stream().filter((letter) -> handled.contains(letter.getKey())))
				.as("processed and dead-lettered")
				.isEmpty();
			assertThat(handled.size() + deadLettered.size()).isEqualTo(RECORDS);
			assertThat(jvm.output().lines().filter((line) -> line.contains(" ERROR "))).isEmpty();
			assertThat(jvm.output()).doesNotContain("\nWARN forged line");
		}
	}

	private static ProducerRecord<byte[], byte[]> hostile(String topic, int number, SplittableRandom random) {
		long now = System.currentTimeMillis();
		long timestamp = switch (random.nextInt(10)) {
			case 0 -> 0;
			case 1 -> now + 30 * 60_000;
			default -> now;
		};
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, number % PARTITIONS, timestamp,
				bytes(random), random.nextBoolean() ? GOOD : bytes(random));
		int headers = (random.nextInt(500) == 0) ? 20_000 : random.nextInt(5);
		for (int i = 0; i < headers; i++) {
			boolean empty = headers > 5;
			record.headers()
				.add(empty ? "" : HEADERS.get(random.nextInt(HEADERS.size())), empty ? null : bytes(random));
		}
		record.headers().add(NUMBER, Broker.bytes(Integer.toString(number)));
		return record;
	}

	private static byte @Nullable [] bytes(SplittableRandom random) {
		int kind = random.nextInt(100);
		if (kind == 0) {
			byte[] large = new byte[random.nextInt(400_000)];
			random.nextBytes(large);
			return large;
		}
		if (kind < 10) {
			return null;
		}
		if (kind < 30) {
			byte[] noise = new byte[random.nextInt(9)];
			random.nextBytes(noise);
			return noise;
		}
		return Broker.bytes(TEXTS.get(random.nextInt(TEXTS.size())));
	}

	/** An application that uses whatever depends on headers. */
	@Configuration(proxyBeanMethods = false)
	@KafkaBasics
	public static class App {

		public static void main(String[] args) {
			new SpringApplicationBuilder(App.class).web(WebApplicationType.NONE)
				.properties("spring.kafka.bootstrap-servers=" + args[0], "topic=" + args[1],
						"kafka-queue.defaults.ledger.commit-interval=100ms",
						"kafka-queue.defaults.retry.initial-interval=10ms",
						"kafka-queue.listeners.hostile.lanes.header=lane",
						"kafka-queue.listeners.hostile.lanes.named.test.pattern=.*x.*y.*x.*",
						"kafka-queue.listeners.hostile.zone.header=zone", "kafka-queue.listeners.hostile.zone.own=east",
						"kafka-queue.listeners.hostile.circuit-breaker.key-header=bank")
				.run();
		}

		@QueueListener(id = "hostile", topics = "${topic}", groupId = "${topic}")
		void handle(Charge charge, @Header(NUMBER) byte[] number) {
			System.out.println("handled " + new String(number, StandardCharsets.UTF_8));
		}

	}

	record Charge(int amount) {

	}

}
