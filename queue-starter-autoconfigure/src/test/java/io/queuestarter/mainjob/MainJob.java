package io.queuestarter.mainjob;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.assertj.core.api.Assertions;

import io.queuestarter.QueueSchedule;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What the product is for, seen from outside two instances of {@link PaymentService}:
 * dead letter, process, retry, lanes, schedule, pause, purge and merge.
 */
final class MainJob {

	private static final int PARTITIONS = 2;

	private final String topic = Broker.newTopic("payments", PARTITIONS);

	private final Path folder;

	private final List<String> toCharge = new ArrayList<>();

	private int sent;

	MainJob(Path folder) {
		this.folder = folder;
	}

	/** Apart from its lane, the queue has its defaults. */
	Map<String, String> properties() {
		return Map.of("topic", this.topic, "folder", this.folder.toString(), "spring.kafka.bootstrap-servers",
				Broker.bootstrap(), "kafka-queue.listeners.billing.lanes.header", "tenancy",
				"kafka-queue.listeners.billing.lanes.named.test.values", "test",
				"management.endpoints.web.exposure.include", "queues,queuedlq,queuejobs",
				"management.endpoints.access.default", "unrestricted", "kafka-queue.security.write-roles", "*",
				"server.port", "0", "server.address", "localhost");
	}

	void run(Http first, Http second) throws IOException {
		RigService.patiently()
			.until(() -> Stream.of(first, second)
				.allMatch((instance) -> instance.get("queues/billing").json().at("/partitionList").size() == 1));
		// First, so that a failure on the common pool starts the thread that writes
		// copies.
		List<String> toMerge = send("bad-card", 4);
		awaitLetters(toMerge, send("bad-amount", 4));
		processAndRetry();
		keepLanesApart();
		schedule();
		pause(first, second);

		Files.createFile(this.folder.resolve("repaired"));
		assertThat(runJob(first, "purge", Map.of("offsets", offsetsOf("bad-amount")))).as("purged").isEqualTo(4);
		assertThat(runJob(second, "merge", Map.of())).as("merged").isEqualTo(4);
		assertThat(runJob(first, "merge", Map.of())).as("merged again").isZero();
		awaitCharged(toMerge);
	}

	private void awaitLetters(List<String> cards, List<String> amounts) {
		awaitCommitted();
		assertThat(List.of("bad-card", "bad-amount")).allSatisfy((kind) -> assertThat(letters(kind)).hasSize(4));
		assertThat(Stream.concat(cards.stream(), amounts.stream()))
			.allSatisfy((id) -> assertThat(ids("failed")).filteredOn(id::equals).hasSize(10));
	}

	private void processAndRetry() {
		this.toCharge.addAll(send("flaky", 4));
		awaitCharged(send("good", Effort.of(200, 2_000)));
	}

	private void keepLanesApart() {
		List<String> tests = send("test", 4, "tenancy", "test");
		awaitCharged(send("real", 4));
		assertThat(ids("pretended")).containsExactlyInAnyOrderElementsOf(tests);
	}

	private void schedule() {
		long due = System.currentTimeMillis() + 4_000;
		awaitCharged(send("later", 4, QueueSchedule.HEADER, Long.toString(due)));
		requireChargedAfter("later", due);
	}

	private void pause(Http pausing, Http resuming) {
		assertThat(pausing.post("queues/billing", Map.of("action", "pause", "reason", "INC-7")).status())
			.isEqualTo(200);
		RigService.patiently().until(() -> resuming.get("queues/billing").at("/summary/state").equals("PAUSED"));
		List<String> held = send("held", 4);
		RigService.patiently().until(() -> resuming.get("queues/billing").at("/summary/all/load/backlog").equals("4"));
		long resumed = System.currentTimeMillis();
		assertThat(resuming.post("queues/billing", Map.of("action", "resume")).status()).isEqualTo(200);
		awaitCharged(held);
		requireChargedAfter("held", resumed);
	}

	private int runJob(Http instance, String action, Map<String, String> filter) {
		Map<String, String> request = new HashMap<>(filter);
		request.putAll(Map.of("action", action, "confirm", this.topic + "-dlq"));
		return instance.runJob("billing", request);
	}

	private Stream<ConsumerRecord<byte[], byte[]>> letters(String kind) {
		return Broker.letters(this.topic + "-dlq")
			.stream()
			.filter((letter) -> new String(letter.value(), StandardCharsets.UTF_8).contains(kind));
	}

	private String offsetsOf(String kind) {
		return letters(kind).map((letter) -> letter.partition() + "@" + letter.offset())
			.collect(Collectors.joining(","));
	}

	private List<String> send(String kind, int count, String... header) {
		List<String> ids = IntStream.range(0, count).mapToObj((number) -> kind + "-" + number).toList();
		Broker.sendAll(ids.stream().map((id) -> {
			ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(this.topic, this.sent++ % PARTITIONS, null,
					Broker.bytes("{\"id\":\"" + id + "\"}"));
			if (header.length > 0) {
				record.headers().add(header[0], Broker.bytes(header[1]));
			}
			return record;
		}));
		return ids;
	}

	/** Also requires that nothing else was charged, and nothing twice. */
	private void awaitCharged(List<String> ids) {
		this.toCharge.addAll(ids);
		awaitCommitted();
		RigService.patiently().until(() -> ids("charged").size() >= this.toCharge.size());
		assertThat(ids("charged")).containsExactlyInAnyOrderElementsOf(this.toCharge);
	}

	private void awaitCommitted() {
		RigService.patiently()
			.untilAsserted(
					() -> assertThat(Broker.committedSum(this.topic, this.topic)).as("committed").isEqualTo(this.sent));
	}

	private void requireChargedAfter(String kind, long millis) {
		assertThat(lines("charged")).filteredOn((line) -> line.startsWith(kind))
			.isNotEmpty()
			.allSatisfy((line) -> assertThat(Long.parseLong(line.split(" ")[1])).isGreaterThanOrEqualTo(millis));
	}

	private List<String> ids(String outcome) {
		return lines(outcome).stream().map((line) -> line.split(" ")[0]).toList();
	}

	private List<String> lines(String outcome) {
		Path file = this.folder.resolve(outcome);
		return Files.exists(file) ? Assertions.linesOf(file) : List.of();
	}

}
