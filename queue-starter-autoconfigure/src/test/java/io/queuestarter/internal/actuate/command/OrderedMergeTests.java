package io.queuestarter.internal.actuate.command;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A bad release rejects version 1 of each row. The operator pauses, merges the letters in
 * three ways, resumes, and later rebuilds the table.
 */
@Tag("broker")
class OrderedMergeTests {

	private static final int ROWS = 12;

	private final String topic = Broker.newTopic("rows", 1);

	@Test
	void newestVersionWinsUnlessTheOperatorIsWarned() {
		try (QueueApp app = Checkout.exposed(QueueApp.of(Table.class)).with("topic", this.topic).start()) {
			Table table = app.bean(Table.class);
			Http http = Http.actuator(app);
			send("1");
			RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic) == ROWS);
			table.isRepaired = true;
			assertThat(http.post("queues/table", Map.of("action", "pause", "reason", "INC-7")).status()).isEqualTo(200);
			send("2");

			assertThat(plan(http, "target", "handler").body()).startsWith("{\"warning\":\"This queue is ordered")
				.contains("beforeWaiting");
			assertThat(plan(http, "target", "source").at("/warning")).contains("compacted topic");
			assertThat(http.post("queuedlq/table", Map.of("action", "purge")).at("/warning")).isEmpty();
			assertThat(http.runJob("table", Map.of("action", "merge", "offsets", "0@0-9", "beforeWaiting", "true")))
				.isEqualTo(10);
			http.runJob("table", Map.of("action", "replay", "offsets", "0@10", "value", "1b", "beforeWaiting", "true"));
			http.runJob("table", Map.of("action", "merge", "offsets", "0@11", "target", "source"));
			assertThat(table.versions).isEmpty();
			http.post("queues/table", Map.of("action", "resume", "reason", "INC-7"));
			awaitEnd();

			assertThat(table.versions.remove("row-10")).containsExactly("1b", "2");
			assertThat(table.versions.remove("row-11")).containsExactly("2", "1");
			assertThat(table.versions.values()).hasSize(10).containsOnly(List.of("1", "2"));

			table.versions.clear();
			rebuild(app);

			assertThat(table.versions.remove("row-10")).containsExactlyInAnyOrder("1b", "1", "2");
			assertThat(table.versions.values()).hasSize(11).containsOnly(List.of("1", "2"));
			assertThat(app.queue("table").findings().all())
				.filteredOn((finding) -> finding.kind() == Finding.Kind.MERGES_REPEATED)
				.singleElement()
				.matches((finding) -> finding.text().startsWith("1 merged"));
		}
	}

	private static Http.Answer plan(Http http, String name, String value) {
		return http.post("queuedlq/table", Map.of("action", "merge", name, value));
	}

	private void send(String version) {
		IntStream.range(0, ROWS).forEach((row) -> Broker.send(this.topic, "row-" + row, version));
	}

	private void rebuild(QueueApp app) {
		MessageListenerContainer container = app.bean(KafkaListenerEndpointRegistry.class)
			.getListenerContainer("table");
		container.stop();
		Map<TopicPartition, OffsetAndMetadata> earliest = new HashMap<>();
		Broker.await(Broker.admin().listConsumerGroupOffsets(this.topic).partitionsToOffsetAndMetadata())
			.keySet()
			.forEach((partition) -> earliest.put(partition, new OffsetAndMetadata(0)));
		RigService.patiently()
			.ignoreExceptions()
			.untilAsserted(() -> Broker.await(Broker.admin().alterConsumerGroupOffsets(this.topic, earliest).all()));
		container.start();
		awaitEnd();
	}

	private void awaitEnd() {
		RigService.patiently()
			.until(() -> Broker.committedSum(this.topic, this.topic) == 2 * ROWS + 1
					&& Broker.committedSum(this.topic, this.topic + "-table-retry") == 11);
	}

	static class Table {

		final Map<String, List<String>> versions = new ConcurrentHashMap<>();

		volatile boolean isRepaired;

		/** One slot, so that the letters have the order of their rows. */
		@QueueListener(id = "table", topics = "${topic}", groupId = "${topic}", ordering = "key", maxInFlight = "1")
		void store(ConsumerRecord<String, String> change) {
			if (!this.isRepaired) {
				throw new QueueRejectException("Bad release");
			}
			this.versions.computeIfAbsent(change.key(), (row) -> new CopyOnWriteArrayList<>()).add(change.value());
		}

	}

}
