package io.queuestarter.internal.engine.consumer;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Inputs that would each fill a heap of 128 MB if a queue kept them.
 */
@Tag("slow")
class LargeInputTests {

	private static final String LONG = "x".repeat(8_000);

	private static final int WAITING = 20_000;

	private final String topic = Broker.newTopic("large", 1);

	@TempDir
	private Path folder;

	@ParameterizedTest
	@Cases(value = "ordering=key lanes.header=lane lanes.named.test.values=test",
			variants = "dispatch.tenant-header=tenant")
	@Variant(of = "KeyMemoryTests#keysThatFillTheMemoryAreDeferredInsteadOfDropped")
	void recordsWithLongKeysAndTenantsWaitInTheirLog(String setting) {
		boolean isOrdered = setting.startsWith("ordering");
		send(25_000, (number) -> new ProducerRecord<>(this.topic, 0, isOrdered ? LONG + number : null, "waits",
				new RecordHeaders().add("tenant", Broker.bytes(isOrdered ? "" : LONG))));

		try (ChildJvm worker = start(
				Stream.of(setting.split(" ")).map("kafka-queue.defaults."::concat).toArray(String[]::new))) {
			await(worker, "WAITING");
		}
	}

	@Test
	@Variant(of = "DeadLetterBrowserTests#searchThatHasReadEnoughSaysSoAndGoesOnThere")
	void distinctCausesAreCountedAndLargeRecordsAreSearchedAtOnce() throws Exception {
		Broker.createTopic(this.topic + "-dlq", 1, Map.of());
		send(60, (number) -> new ProducerRecord<>(this.topic, "4711", "x".repeat(900_000)));
		ExecutorService callers = Executors.newCachedThreadPool();
		try (ChildJvm worker = start("kafka-queue.dlq.show-payloads=always")) {
			Http http = Http.actuator(await(worker, "PORT"));
			List<Integer> statuses = callers
				.invokeAll(Collections.<Callable<Integer>>nCopies(50,
						() -> http.get("queuesearch/charges?key=4711").status()))
				.stream()
				.map(Broker::await)
				.toList();
			assertThat(statuses).contains(200).isSubsetOf(200, 503);

			send(70_000, (number) -> {
				byte[] cause = Broker.bytes(number + LONG.substring(0, 1_000));
				return new ProducerRecord<>(this.topic + "-dlq", 0, (String) null, "bad",
						new RecordHeaders().add(KafkaHeaders.DLT_EXCEPTION_FQCN, cause)
							.add(DeadLetterHeaders.REASON, cause));
			});

			RigService.patiently()
				.failFast(() -> !worker.isAlive())
				.until(() -> http.get("queuedlq").body().contains("\"(others)\":69800"));
		}
		finally {
			callers.shutdownNow();
		}
	}

	private ChildJvm start(String... properties) {
		List<String> arguments = new ArrayList<>(List.of("-Xmx128m", "-XX:+ExitOnOutOfMemoryError"));
		Stream.of(properties).map("-D"::concat).forEach(arguments::add);
		arguments.addAll(List.of("-cp", System.getProperty("java.class.path")));
		arguments.addAll(List.of(Service.class.getName(), Broker.bootstrap(), this.topic));
		return ChildJvm.start(arguments, this.folder.resolve("output"));
	}

	/** Returns the number after a word in the output. */
	private static String await(ChildJvm worker, String word) {
		Pattern line = Pattern.compile(word + " (\\d+)\\n");
		RigService.patiently()
			.atMost(Duration.ofMinutes(6))
			.until(() -> !worker.isAlive() || line.matcher(worker.output()).find());
		assertThat(worker.output()).doesNotContain("OutOfMemoryError").containsPattern(line);
		return line.matcher(worker.output()).results().findFirst().orElseThrow().group(1);
	}

	private static void send(int count, IntFunction<ProducerRecord<String, String>> records) {
		try (KafkaProducer<String, String> producer = new KafkaProducer<>(
				Map.of("bootstrap.servers", Broker.bootstrap(), "batch.size", 500_000), new StringSerializer(),
				new StringSerializer())) {
			IntStream.range(0, count).mapToObj(records).map(producer::send).toList().forEach(Broker::await);
		}
	}

	/** Prints when many records wait in their log. */
	public static class Service {

		public static void main(String[] args) {
			ChildJvm.endWithParent();
			QueueApp app = QueueApp.of(Service.class)
				.web()
				.with("spring.kafka.bootstrap-servers", args[0])
				.with("topic", args[1])
				.with("management.endpoints.web.exposure.include", "*")
				.start();
			System.out.println("PORT " + app.context().getEnvironment().getProperty("local.server.port"));
			System.out.println("WAITING " + Awaitility.await()
				.forever()
				.pollInterval(Duration.ofSeconds(1))
				.until(() -> dropped(app), (count) -> count >= WAITING));
		}

		private static long dropped(QueueApp app) {
			LongAdder count = new LongAdder();
			app.queue(Charges.ID)
				.records()
				.forEach((records) -> records.forEach((record) -> count.add(record.polled().isDropped() ? 1 : 0)));
			return count.sum();
		}

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
		void charge(String value) {
			if (value.equals("waits")) {
				LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(20));
			}
		}

	}

}
