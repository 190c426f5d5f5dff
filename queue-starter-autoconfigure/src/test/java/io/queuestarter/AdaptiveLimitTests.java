package io.queuestarter;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A queue that searches for the best number of records in flight.
 */
@Tag("slow")
class AdaptiveLimitTests {

	@Test
	void limitRisesAsLongAsMoreRecordsAreProcessed() {
		String topic = Broker.newTopic("adaptive", 1);
		Broker.sendNumbers(topic, 1, 100_000);
		try (QueueApp app = QueueApp.of(Handler.class)
			.with("topic", topic)
			.with("kafka-queue.listeners.adaptive.dispatch.adaptive.enabled", "true")
			.start()) {
			QueueApp.eventually().until(() -> isLimited(app, LimitReason.THROUGHPUT));
			QueueApp.eventually().until(() -> isLimited(app, LimitReason.MAX_IN_FLIGHT));
			assertThat(app.queue("adaptive").figures().inFlight()).isGreaterThan(20);
		}
	}

	private static boolean isLimited(QueueApp app, LimitReason reason) {
		return app.queue("adaptive").figures().limitReason() == reason;
	}

	static class Handler {

		@QueueListener(id = "adaptive", topics = "${topic}", groupId = "${topic}")
		void handle(String value) {
			LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
		}

	}

}
