package io.queuestarter;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/**
 * A queue of two topics, of which one goes first.
 */
@Tag("broker")
class PriorityTests {

	@Test
	void waitingRecordsOfTheHigherTopicRunFirst() {
		String high = Broker.newTopic("high", 1);
		String low = Broker.newTopic("low", 2);
		try (QueueApp app = app(high, low).start()) {
			Handler handler = app.bean(Handler.class);
			for (int number = 0; number < 20; number++) {
				Broker.send(low, "key-" + number, "low");
			}
			QueueApp.eventually().until(() -> app.queue("ranked").figures().buffered() == 19);
			for (int number = 0; number < 5; number++) {
				Broker.send(high, null, "high");
			}
			QueueApp.eventually().until(() -> app.queue("ranked").figures().buffered() == 24);

			handler.start.countDown();

			QueueApp.eventually().until(() -> handler.handled.size() == 25);
			assertThat(handler.handled.subList(0, 6)).containsExactly("low", "high", "high", "high", "high", "high");
		}
	}

	@Test
	void lowerTopicsLeaveRoomInTheBuffer() {
		String high = Broker.newTopic("high", 1);
		String low = Broker.newTopic("low", 4);
		Broker.sendNumbers(low, 4, 200);
		try (QueueApp app = app(high, low).with("kafka-queue.defaults.buffer.max-records", 20).start()) {
			QueueApp.eventually().until(() -> app.queue("ranked").figures().buffered() == 5);
			Broker.send(high, null, "high");

			QueueApp.eventually().until(() -> app.queue("ranked").figures().buffered() == 6);
			app.bean(Handler.class).start.countDown();
			QueueApp.eventually().until(() -> app.bean(Handler.class).handled.indexOf("high") == 1);
		}
	}

	@Test
	void priorityOfATopicThatIsNotConsumedFailsStartup() {
		assertThatThrownBy(
				() -> app("orders", "previews").with("kafka-queue.listeners.ranked.priority.topics.order", 1).start())
			.hasStackTraceContaining("Queue 'ranked' has a priority for [order]");
	}

	private static QueueApp.Builder app(String high, String low) {
		return QueueApp.of(Handler.class)
			.with("high", high)
			.with("low", low)
			.with("kafka-queue.listeners.ranked.priority.topics." + high, 10)
			.with("kafka-queue.defaults.dispatch.max-in-flight", 1);
	}

	static class Handler {

		final CountDownLatch start = new CountDownLatch(1);

		final List<String> handled = new CopyOnWriteArrayList<>();

		@QueueListener(id = "ranked", topics = { "${high}", "${low}" }, groupId = "${high}")
		void handle(ConsumerRecord<String, String> record) throws InterruptedException {
			this.start.await();
			this.handled.add(record.value());
		}

	}

}
