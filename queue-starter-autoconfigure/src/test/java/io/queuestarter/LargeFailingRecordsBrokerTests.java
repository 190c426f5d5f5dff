package io.queuestarter;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * The first records of failing keys wait in the log of a real broker. The rules are
 * tested in the simulation.
 */
@Tag("slow")
class LargeFailingRecordsBrokerTests {

	private static final int KEYS = 40;

	private static final int LARGE = 150_000;

	private static final int HEALTHY = 22_500;

	private final String topic = Broker.newTopic("large-failing", 1);

	@Test
	@Variant(of = "LargeFailingRecordsTests#fetchedRetriesFailNoBatchOfHealthyRecords")
	void healthyKeysRunAndTheOthersFollowInOrder() {
		send("failing-", KEYS, 2 * KEYS, LARGE);
		send("healthy-", 1_200, HEALTHY, 8);

		try (QueueApp app = QueueApp.of(Accounts.class).with("topic", this.topic).start()) {
			Accounts accounts = app.bean(Accounts.class);
			QueueApp.eventually().untilAsserted(() -> assertThat(accounts.healthy).hasValue(HEALTHY));
			QueueApp.eventually().until(() -> droppedFirstRecords(app) >= KEYS / 2);
			assertThat(accounts.booked).isEmpty();

			accounts.isLocked = false;
			awaitCommit(2 * KEYS + HEALTHY);
			assertThat(accounts.healthy).hasValue(HEALTHY);
			for (long key = 0; key < KEYS; key++) {
				assertThat(accounts.booked.get("failing-" + key)).containsExactly(key, key + KEYS);
			}
		}
	}

	/** Kafka's client does not report the deletion, but continues at the log start. */
	@ParameterizedTest
	@ValueSource(strings = { "classic", "consumer" })
	@Variant(of = "RereaderTests#retentionIsReportedOnceAndOnlyUpToTheLogStart")
	void onlyDeletedRecordsAreGivenUp(String protocol) {
		assumeTrue(protocol.equals("classic") || Broker.hasConsumerProtocol());
		send("failing-", KEYS, 2 * KEYS, LARGE);

		try (QueueApp app = QueueApp.of(Accounts.class)
			.with("topic", this.topic)
			.with("spring.kafka.consumer.properties.group.protocol", protocol)
			.start()) {
			Accounts accounts = app.bean(Accounts.class);
			QueueApp.eventually().until(() -> droppedFirstRecords(app) >= KEYS / 2);
			Broker.await(Broker.admin()
				.deleteRecords(Map.of(new TopicPartition(this.topic, 0), RecordsToDelete.beforeOffset(10)))
				.all());
			QueueApp.eventually().until(() -> Broker.committedSum(this.topic, this.topic) == 10);

			accounts.isLocked = false;
			awaitCommit(2 * KEYS);
			for (long key = 0; key < KEYS; key++) {
				assertThat(accounts.booked.get("failing-" + key))
					.isEqualTo((key < 10) ? List.of(key + KEYS) : List.of(key, key + KEYS));
			}
			assertThat(app.queue(Charges.ID).lanes().intakeCounts().lost().total()).isEqualTo(10);
		}
	}

	private void send(String prefix, int keys, int records, int bytes) {
		Broker.sendAll(IntStream.range(0, records)
			.mapToObj((number) -> new ProducerRecord<>(this.topic, Broker.bytes(prefix + number % keys),
					new byte[bytes])));
	}

	private void awaitCommit(long offset) {
		QueueApp.eventually()
			.atMost(Duration.ofMinutes(2))
			.until(() -> Broker.committedSum(this.topic, this.topic) == offset);
	}

	private static int droppedFirstRecords(QueueApp app) {
		AtomicInteger count = new AtomicInteger();
		app.queue(Charges.ID)
			.records()
			.forEach((open) -> open.forEach((record) -> count.addAndGet(isDroppedFirst(record) ? 1 : 0)));
		return count.get();
	}

	private static boolean isDroppedFirst(Delivery record) {
		return record.polled().isDropped() && record.hasFailed();
	}

	static class Accounts {

		final AtomicInteger healthy = new AtomicInteger();

		final Map<String, List<Long>> booked = new ConcurrentHashMap<>();

		volatile boolean isLocked = true;

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}", ordering = "key")
		void book(ConsumerRecord<String, String> entry) {
			if (entry.key().startsWith("healthy-")) {
				this.healthy.incrementAndGet();
			}
			else if (this.isLocked) {
				throw new IllegalStateException("Locked");
			}
			else if (entry.value().length() == LARGE) {
				this.booked.computeIfAbsent(entry.key(), (key) -> new CopyOnWriteArrayList<>()).add(entry.offset());
			}
		}

	}

}
