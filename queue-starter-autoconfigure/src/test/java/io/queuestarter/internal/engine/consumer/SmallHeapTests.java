package io.queuestarter.internal.engine.consumer;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.SmallHeapWorker;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Backlogs are processed with default settings in a small heap.
 */
@Tag("slow")
class SmallHeapTests {

	@ParameterizedTest
	@MethodSource
	@Variant(of = "HeapSharesTests#shareFollowsTheNumberOfQueuesAndConsumers")
	void memoryDoesNotGrowWithThePartitions(int partitions, int records, int randomBytes, boolean merges,
			@TempDir Path folder) {
		int width = partitions * Effort.of(1, 10);
		int count = records * Effort.of(1, (randomBytes > 100 || merges) ? 2 : 10);
		String topic = Broker.newTopic("heap", width);
		send(topic, width, count, randomBytes);

		try (ChildJvm worker = ChildJvm.start(SmallHeapWorker.class, folder.resolve("output"),
				List.of(Broker.bootstrap(), topic, Integer.toString(count), Boolean.toString(merges)))) {
			Awaitility.await().atMost(Duration.ofMinutes(Effort.of(12, 30))).until(() -> !worker.isAlive());

			assertThat(worker.output().lines().filter((line) -> !line.contains(" INFO ") && !line.contains(" = ")))
				.noneMatch((line) -> line.contains("OutOfMemoryError"))
				.contains(SmallHeapWorker.DONE);
			assertThat(Broker.committedSum(topic, topic)).isEqualTo(count);
		}
	}

	@Test
	@Variant(of = "HeapSharesTests#shareFollowsTheNumberOfQueuesAndConsumers")
	void latestRunsLargeDocumentsThatCompressWell(@TempDir Path folder) {
		String topic = Broker.newTopic("heap", 1);
		try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
				Map.of("bootstrap.servers", Broker.bootstrap(), "compression.type", "zstd"), new ByteArraySerializer(),
				new ByteArraySerializer())) {
			IntStream.range(0, 3_000)
				.forEach((number) -> producer
					.send(new ProducerRecord<>(topic, Broker.bytes("key" + number), new byte[250_000])));
		}

		try (ChildJvm worker = ChildJvm.start(List.of("-Xmx512m", "-XX:+ExitOnOutOfMemoryError",
				"-Dkafka-queue.defaults.ordering=latest", "-cp", System.getProperty("java.class.path"),
				SmallHeapWorker.class.getName(), Broker.bootstrap(), topic, "3000", "false"),
				folder.resolve("output"))) {
			Awaitility.await().atMost(Duration.ofMinutes(12)).until(() -> !worker.isAlive());

			assertThat(worker.output()).contains(SmallHeapWorker.DONE);
		}
	}

	/** A JVM with 256 MB of memory takes half of it for its heap. */
	@Test
	@Variant(of = "HeapSharesTests#shareFollowsTheNumberOfQueuesAndConsumers")
	void eightQueuesShareTheHeap(@TempDir Path folder) {
		String topic = Broker.newTopic("heap", 8);
		int count = Effort.of(1_500, 4_000, 4_000);
		Broker.sendAll(IntStream.range(0, count)
			.mapToObj((number) -> new ProducerRecord<>(topic, number % 8, null, new byte[10_000])));

		try (ChildJvm worker = ChildJvm.start(
				List.of("-Xmx126m", "-XX:+ExitOnOutOfMemoryError", "-cp", System.getProperty("java.class.path"),
						EightQueuesWorker.class.getName(), Broker.bootstrap(), topic, Integer.toString(count)),
				folder.resolve("output"))) {
			Awaitility.await().atMost(Duration.ofMinutes(12)).until(() -> !worker.isAlive());

			assertThat(worker.output().lines().filter((line) -> !line.contains(" INFO ") && !line.contains(" = ")))
				.contains(SmallHeapWorker.DONE);
		}
	}

	static Stream<Object[]> memoryDoesNotGrowWithThePartitions() {
		// The first case takes all ways: from the source, to dead letters, and back.
		Object[][] all = { { 60, 3000, 100, true }, { 120, 6000, 100, false }, { 120, 6000, 30000, false },
				{ 12, 6000, 100, false } };
		return Stream.of(all).limit(Effort.of(1, 3, 4));
	}

	private static void send(String topic, int partitions, int count, int randomBytes) {
		SplittableRandom random = new SplittableRandom(1);
		byte[] value = new byte[100_000];
		byte[] drawn = new byte[randomBytes];
		try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
				Map.of("bootstrap.servers", Broker.bootstrap(), "compression.type", "zstd"), new ByteArraySerializer(),
				new ByteArraySerializer())) {
			for (int number = 0; number < count; number++) {
				random.nextBytes(drawn);
				for (int index = 0; index < randomBytes; index++) {
					value[index] = (byte) (drawn[index] & 127);
				}
				producer.send(new ProducerRecord<>(topic, number % partitions, Broker.bytes("key" + number), value));
			}
		}
	}

}
