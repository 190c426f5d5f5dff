package io.queuestarter.troubles;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.http.HttpStatus;
import org.springframework.web.client.HttpClientErrorException;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/** A handler lets its client's exception for HTTP 429 through. */
@Tag("broker")
class ThrottlingTests {

	@Test
	void limitFallsAndTheAttemptsCountAsInAnOutage() {
		String topic = Broker.newTopic("throttled", 1);
		Broker.send(topic, null, "trip");
		try (QueueApp app = QueueApp.of(Handler.class)
			.with("topic", topic)
			.with("kafka-queue.defaults.retry.give-up-after", "0s")
			.start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);

			assertThat(app.bean(Handler.class).attempts).containsExactly(1, 2, 3, 4, 5, 6, 7, 8, 9, 10);
			assertThat(Broker.letters(topic + "-dlq")).hasSize(1);
			QueueApp.eventually().until(() -> app.queue("throttled").figures().limit() < 250);
		}
	}

	static class Handler {

		final List<Integer> attempts = new CopyOnWriteArrayList<>();

		@QueueListener(id = "throttled", topics = "${topic}", groupId = "${topic}")
		void handle(String trip, QueueContext context) {
			this.attempts.add(context.attempt());
			throw new HttpClientErrorException(HttpStatus.TOO_MANY_REQUESTS);
		}

	}

}
