package io.queuestarter.docs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Splits an ordered queue as its recipe says, with the code that it prints. Then Visa is
 * down for more records than a window holds.
 */
@Tag("slow")
class QueuePerProviderTests {

	private static final int BEFORE = 100;

	private static final int RECORDS = 40_000;

	private static final int ACCOUNTS = 20;

	private String topic;

	private final Map<String, List<Integer>> charged = new ConcurrentHashMap<>();

	private volatile boolean isVisaDown;

	@TempDir
	Path folder;

	@Test
	@Variant(of = "SlowProviderTests#slowLaneOfAnOrderedQueueWaitsInItsLog")
	void otherProvidersPassTheWindowAndEachRecordRunsOnceInOrder() throws IOException {
		Recipe recipe = new Recipe("queue-per-provider", this.folder, "trips").answering("charge", (arguments) -> {
			charge(JsonMapper.shared().convertValue(arguments[0], Shop.Trip.class));
			return null;
		});
		// One key that cannot be deferred stands for the thousands that are too many.
		recipe.with("kafka-queue.defaults.ledger.capacity", 1_000_000);
		this.topic = recipe.named("trips");
		String group = recipe.named("billing-svc");
		String visaGroup = recipe.named("billing-svc-visa");
		send(0, BEFORE);
		try (QueueApp app = QueueApp.of()
			.with("topic", this.topic)
			.with("group", group)
			.prepare((context) -> context.registerBean(SingleQueue.class, () -> new SingleQueue(this::charge)))
			.start()) {
			awaitCommit(group, BEFORE);
		}
		TopicPartition partition = new TopicPartition(this.topic, 0);
		Broker.await(Broker.admin()
			.alterConsumerGroupOffsets(visaGroup, Map.of(partition, new OffsetAndMetadata(Broker.end(partition))))
			.all());
		this.isVisaDown = true;
		send(BEFORE, RECORDS);

		try (QueueApp app = recipe.start().app()) {
			awaitCommit(group, RECORDS);
			QueueApp.eventually()
				.until(() -> app.queue("billing-visa")
					.partitions()
					.stream()
					.anyMatch((view) -> view.paused() && view.fill() > 0.9 && view.next() < RECORDS));
			assertThat(Broker.committedOffset(visaGroup, this.topic, 0)).isEqualTo(BEFORE);
			this.isVisaDown = false;
			awaitCommit(visaGroup, RECORDS);
		}

		assertThat(this.charged).isEqualTo(
				IntStream.range(0, RECORDS).boxed().collect(Collectors.groupingBy(QueuePerProviderTests::account)));
		assertThat(Broker.letters(this.topic + "-dlq")).isEmpty();
	}

	/** Account 0 is with Visa, 1 has no header, and 2 has a header without a value. */
	private void send(int from, int to) {
		Broker.sendAll(IntStream.range(from, to).mapToObj((number) -> {
			ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(this.topic, Broker.bytes(account(number)),
					Broker.bytes("{\"card\":\"%s\",\"cents\":%d}".formatted(account(number), number)));
			int account = number % ACCOUNTS;
			if (account != 1) {
				record.headers()
					.add("provider", (account != 2) ? Broker.bytes((account == 0) ? "visa" : "amex") : null);
			}
			return record;
		}));
	}

	private static String account(int number) {
		return "account" + number % ACCOUNTS;
	}

	private void awaitCommit(String group, long offset) {
		QueueApp.eventually()
			.atMost(Duration.ofMinutes(3))
			.until(() -> Broker.committedOffset(group, this.topic, 0) == offset);
	}

	private void charge(Shop.Trip trip) {
		if (this.isVisaDown && trip.card().equals(account(0))) {
			throw new UncheckedIOException(new ConnectException("Connection refused"));
		}
		this.charged.computeIfAbsent(trip.card(), (card) -> Collections.synchronizedList(new ArrayList<>()))
			.add(trip.cents());
	}

	/** The queue before it is split. */
	record SingleQueue(Consumer<Shop.Trip> provider) {

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${group}", ordering = "key")
		void charge(Shop.Trip trip) {
			this.provider.accept(trip);
		}

	}

}
