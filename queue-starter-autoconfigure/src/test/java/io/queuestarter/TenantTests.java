package io.queuestarter;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.messaging.handler.annotation.Header;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tenants share a queue. One of them has sent much more than the other.
 */
@Tag("broker")
class TenantTests {

	private static final int BACKLOG = 20_000;

	@Test
	void recordOfASmallTenantDoesNotWaitForTheBacklogOfALargeOne() {
		String topic = Broker.newTopic("tenants", 1);
		Broker.sendAll(IntStream.range(0, BACKLOG).mapToObj((number) -> record(topic, "large")));
		try (QueueApp app = QueueApp.of(Handler.class)
			.with("topic", topic)
			.with("kafka-queue.defaults.dispatch.max-in-flight", "20")
			.with("kafka-queue.defaults.dispatch.tenant-header", "tenant")
			.start()) {
			Handler handler = app.bean(Handler.class);
			TopicPartition source = new TopicPartition(topic, 0);
			QueueApp.eventually()
				.until(() -> app.queue("billing")
					.partitions()
					.stream()
					.anyMatch((view) -> view.partition().equals(source) && view.next() == BACKLOG));

			for (int number = 1; number <= 3; number++) {
				int before = handler.large.get();
				Broker.send(record(topic, "small"));
				int sent = number;
				QueueApp.eventually().until(() -> handler.small.get() == sent);
				assertThat(handler.large.get() - before).as("records that went first").isLessThan(2_000);
			}
			assertThat(handler.large.get()).isLessThan(BACKLOG);
		}
	}

	private static ProducerRecord<byte[], byte[]> record(String topic, String tenant) {
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, Broker.bytes("trip"));
		record.headers().add("tenant", Broker.bytes(tenant));
		return record;
	}

	static class Handler {

		final AtomicInteger large = new AtomicInteger();

		final AtomicInteger small = new AtomicInteger();

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}")
		void charge(String trip, @Header("tenant") String tenant) throws InterruptedException {
			Thread.sleep(50);
			(tenant.equals("large") ? this.large : this.small).incrementAndGet();
		}

	}

}
