package io.queuestarter.internal.view.observe;

import java.util.Objects;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("broker")
class FailedQueueHealthTests {

	@Test
	void healthOfAQueueThatStoppedByItselfSaysWhy() {
		try (QueueApp app = QueueApp.of(Billing.class).with("topic", Broker.newTopic("stopped", 1)).start()) {
			Objects.requireNonNull(app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer("billing"))
				.stopAbnormally(() -> {
				});

			QueueApp.eventually().until(() -> app.health("billing").details().containsKey("failure"));
			assertThat(app.health("billing").details().get("failure")).asString().contains("Restart the queue");
		}
	}

	static class Billing {

		@QueueListener(id = "billing", topics = "${topic}", groupId = "stopped")
		void handle(String trip) {
		}

	}

}
