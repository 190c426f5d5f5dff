package io.queuestarter;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A lane without records costs no thread and no periodic work.
 */
@Tag("broker")
@Tag("slow")
class ManyLanesTests {

	private static final int LANES = Integer.getInteger("test.lanes", 200);

	@Test
	void onlyLanesWithRecordsHaveATimer() {
		String topic = Broker.newTopic("many-lanes", 1);
		QueueApp.Builder app = QueueApp.of(Handler.class)
			.with("topic", topic)
			.with("kafka-queue.defaults.lanes.header", "lane")
			.with("kafka-queue.defaults.dispatch.rate.records", 100)
			.with("kafka-queue.defaults.delay", "1s");
		IntStream.range(0, LANES)
			.forEach((lane) -> app.with("kafka-queue.defaults.lanes.named.shop" + lane + ".values", "shop" + lane));

		try (QueueApp started = app.start()) {
			for (String lane : List.of("shop7", "shop70")) {
				ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, Broker.bytes(lane));
				record.headers().add("lane", Broker.bytes(lane));
				Broker.send(record);
			}

			QueueApp.eventually()
				.untilAsserted(() -> assertThat(started.bean(Handler.class).calls).containsExactlyInAnyOrder("shop7",
						"shop70"));
			assertThat(Thread.getAllStackTraces().keySet()).map(Thread::getName)
				.filteredOn((name) -> name.startsWith("queue-many-lanes") && name.contains("timeouts"))
				.hasSizeBetween(2, 3);
		}
	}

	static class Handler {

		final List<String> calls = new CopyOnWriteArrayList<>();

		@QueueListener(id = "many-lanes", topics = "${topic}", groupId = "${topic}")
		void handle(String value) {
			this.calls.add(value);
		}

	}

}
