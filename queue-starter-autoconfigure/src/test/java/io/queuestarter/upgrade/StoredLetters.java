package io.queuestarter.upgrade;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

/**
 * Three dead letters in a topic with a name of its own, as a release left them: one from
 * before the queue had a dead-letter listener, one that the listener has seen, and one
 * that it has not.
 */
record StoredLetters(Release release) {

	private static final String FILES = "listener-";

	private String topic() {
		return "letters." + this.release.name();
	}

	void record() throws IOException {
		Broker.createTopic(topic(), 1, Map.of());
		try (QueueApp app = app(topic()).start()) {
			Billing.send(topic(), "bad-old", 1);
			DeadLetter.awaitIn(topic() + "-failed", 1);
		}
		try (QueueApp app = app(topic(), Listener.class).start()) {
			Billing.send(topic(), "bad-seen", 1);
			Billing.send(topic(), "bad-unseen", 1);
			DeadLetter.awaitIn(topic() + "-failed", 3);
			RigService.patiently().until(() -> !app.bean(Listener.class).seen.isEmpty());
		}
		StoredData.save(this.release, FILES, topic());
	}

	StoredData under(String topic) {
		return StoredData.of(this.release, FILES, topic(), topic);
	}

	/** Runs the listener on restored letters, and returns those that it gets. */
	static List<String> listen(String topic) {
		try (QueueApp app = app(topic, Listener.class).with("repaired", true).start()) {
			RigService.patiently().until(() -> Broker.committedOffset(topic + ".letters", topic + "-failed", 0) == 3);
			return List.copyOf(app.bean(Listener.class).seen);
		}
	}

	private static QueueApp.Builder app(String topic, Class<?>... beans) {
		return Billing.app(topic, beans).with("kafka-queue.defaults.dlq.topic", "{topic}-failed");
	}

	static class Listener {

		final List<String> seen = new CopyOnWriteArrayList<>();

		private final Billing billing;

		Listener(Billing billing) {
			this.billing = billing;
		}

		@QueueDeadLetterListener(queue = Billing.ID)
		void failed(QueueDeadLetter letter, @Nullable String value) {
			if (value.contains("unseen") && !this.billing.isRepaired) {
				throw new IllegalStateException("Not now");
			}
			this.seen.add(value + " " + letter.reason());
		}

	}

}
