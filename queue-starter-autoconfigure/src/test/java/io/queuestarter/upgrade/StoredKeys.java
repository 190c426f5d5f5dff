package io.queuestarter.upgrade;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.springframework.core.env.Environment;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.upgrade.StoredData.StoredRecord;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A paused queue with key order, as a release left it. The values of each key count from
 * 1, and its name says what has happened to it:
 * <ul>
 * <li>{@code merged}: its first record was dead-lettered, and merged with
 * {@code beforeWaiting}. The second waits for the end of the pause.</li>
 * <li>{@code doomed}: its first record fails, and a command to dead-letter its three
 * records is not carried out yet.</li>
 * <li>{@code deferred}: its first record fails, and the commit names the key.</li>
 * <li>{@code healthy}: its records lie between those of {@code deferred}, and are
 * finished.</li>
 * </ul>
 * It takes 30,000 records of the last two keys to fill the window. These are not saved,
 * but made again.
 */
record StoredKeys(Release release) {

	static final String ID = "accounts";

	static final String FILES = "keys-";

	static final int DEFERRED = 1_500;

	private static final int HEALTHY_PER_DEFERRED = 19;

	/** Number of records before those of the deferred and the healthy key. */
	private static final int BEFORE_BACKLOG = 4;

	String topic() {
		return "keys." + this.release.name();
	}

	void record() throws IOException {
		Broker.createTopic(topic(), 1, Map.of());
		send("merged", 1);
		IntStream.rangeClosed(1, 3).forEach((value) -> send("doomed", value));
		Broker.sendAll(backlog(System.currentTimeMillis()).map(StoredRecord::toSend));
		// The failing records must not be dead-lettered.
		try (QueueApp app = app().with("kafka-queue.defaults.retry.max-attempts", 1_000).start()) {
			Http http = Http.actuator(app);
			DeadLetter.await(topic(), 1);
			RigService.patiently()
				.until(() -> app.bean(Accounts.class).booked.get("healthy").size() == DEFERRED * HEALTHY_PER_DEFERRED);
			RigService.patiently()
				.until(() -> StoredData.isReported(topic(), "STATUS", "keys.failing=2")
						&& StoredData.isReported(topic(), "SAMPLE", "starts=1"));
			http.post("queues/" + ID, Map.of("action", "pause", "reason", "INC-7"));
			send("merged", 2);
			assertThat(http.runJob(ID, Map.of("action", "merge", "offsets", "0@0", "beforeWaiting", "true"))).isOne();
			leaveCommandUnfinished(http);
		}
		OffsetAndMetadata commit = Broker.committed(topic(), topic(), 0);
		assertThat(AckedSetCodec.decode(commit.offset(), commit.metadata()).orElseThrow().deferred()).isNotEmpty();
		StoredData.saveWithReports(this.release, FILES, topic());
		StoredData.write(this.release.file(FILES + StoredData.RECORDS),
				saved().records().stream().filter((record) -> !Set.of("deferred", "healthy").contains(record.key())));
	}

	private Stream<StoredRecord> backlog(long timestamp) {
		return IntStream.range(0, DEFERRED)
			.boxed()
			.flatMap((round) -> IntStream.rangeClosed(0, HEALTHY_PER_DEFERRED)
				.mapToObj((index) -> new StoredRecord(topic(), 0, timestamp, (index == 0) ? "deferred" : "healthy",
						Integer.toString((index == 0) ? round + 1 : round * HEALTHY_PER_DEFERRED + index), List.of())));
	}

	/** The dead-letter topic takes no more letters. */
	private void leaveCommandUnfinished(Http http) {
		Broker.await(Broker.admin()
			.incrementalAlterConfigs(Broker.topicConfig(topic() + "-dlq", Map.of("max.message.bytes", "100")))
			.all());
		String plan = http
			.post("queues/" + ID, Map.of("action", "dead-letter-key", "target", topic() + "-0@1", "reason", "INC-8"))
			.at("/command/plan/planId");
		assertThat(http.post("queues/" + ID, Map.of("action", "dead-letter-key", "planId", plan, "reason", "INC-8"))
			.at("/command/carriedOut")).isEqualTo("false");
	}

	private void send(String key, int value) {
		Broker.send(new ProducerRecord<>(topic(), 0, Broker.bytes(key), Broker.bytes(Integer.toString(value))));
	}

	StoredData saved() {
		return StoredData.of(this.release, FILES, topic(), topic());
	}

	void restore() {
		List<StoredRecord> records = new ArrayList<>(saved().records());
		records.addAll(BEFORE_BACKLOG, backlog(records.get(BEFORE_BACKLOG - 1).timestamp()).toList());
		new StoredData(records, saved().commits()).restoreFor(topic());
	}

	QueueApp.Builder app() {
		return Billing.exposed(QueueApp.of(Accounts.class)).with("topic", topic());
	}

	static class Accounts {

		/** The processed values of each key, in their order. */
		final Map<String, List<Integer>> booked = new ConcurrentHashMap<>();

		private final boolean isRepaired;

		Accounts(Environment environment) {
			this.isRepaired = environment.getProperty("repaired", Boolean.class, false);
		}

		@QueueListener(id = ID, topics = "${topic}", groupId = "${topic}", ordering = "key")
		void book(ConsumerRecord<String, String> entry) {
			if (!this.isRepaired && entry.key().equals("merged")) {
				throw new QueueRejectException("Declined");
			}
			if (!this.isRepaired && !entry.key().equals("healthy")) {
				throw new IllegalStateException("Account " + entry.key() + " is locked");
			}
			this.booked.computeIfAbsent(entry.key(), (key) -> Collections.synchronizedList(new ArrayList<>()))
				.add(Integer.valueOf(entry.value()));
		}

	}

}
