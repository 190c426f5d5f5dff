package io.queuestarter;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A handler whose service asks to slow down.
 */
@Tag("slow")
class BusyServiceTests {

	@Test
	void recordWaitsWithoutUsingUpAnAttemptAndTheQueueSlowsDown() {
		String topic = Broker.newTopic("busy", 1);
		Broker.send(topic, null, "late");
		try (QueueApp app = QueueApp.of(Handler.class).with("topic", topic).start()) {
			Handler handler = app.bean(Handler.class);
			QueueApp.eventually().until(() -> handler.attempts.size() == 6);
			assertThat(handler.attempts).containsOnly(1);
			assertThat(app.queue("busy").figures().limit()).isLessThan(250);
			assertThat(DeadLetter.count(topic + "-dlq")).isZero();

			Broker.sendNumbers(topic, 1, 40_000);
			QueueApp.eventually().until(() -> app.queue("busy").figures().limit() == 250);
		}
	}

	static class Handler {

		final List<Integer> attempts = new CopyOnWriteArrayList<>();

		@QueueListener(id = "busy", topics = "${topic}", groupId = "${topic}")
		void handle(String value, QueueContext context) {
			if (value.equals("late")) {
				this.attempts.add(context.attempt());
				if (this.attempts.size() <= 5) {
					throw new QueueBusyException(Duration.ofMillis(10), null);
				}
			}
		}

	}

}
