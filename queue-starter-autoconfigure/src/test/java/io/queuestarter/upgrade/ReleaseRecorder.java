package io.queuestarter.upgrade;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Writes the files of the release that {@code -Drelease} names, with the version on the
 * class path. It runs only by name; see CONTRIBUTING.md.
 */
class ReleaseRecorder {

	private static final String KEYS = "kafka-queue.defaults.";

	private final Release release = new Release(Objects.requireNonNull(System.getProperty("release"), "Set -Drelease"));

	private final String topic = this.release.topic();

	private final boolean hasRetryTopics = this.release.equals(Release.FIRST);

	@Test
	void recordsApiAndStoredData() throws IOException {
		Files.createDirectory(this.release.file(""));
		Set<String> api = CompiledApi.lines();
		api.addAll(RunningApi.lines(Map.of()));
		Files.write(this.release.file("api.txt"), api);

		Broker.createTopic(this.topic, 1, Map.of());
		resolveSomeDeadLetters();
		if (this.hasRetryTopics) {
			fillTopicWithOwnName();
		}
		leaveRecordsWaiting();
		StoredData.save(this.release);
		Files.write(this.release.file("unfinished.txt"), finish());
	}

	private void resolveSomeDeadLetters() {
		Billing.send(this.topic, "bad", 9);
		try (QueueApp app = Billing.web(this.topic).start()) {
			DeadLetter.await(this.topic, 9);
			app.bean(Billing.class).isRepaired = true;
			Billing.runJob(app, "merge", "0@0-2");
			Billing.runJob(app, "purge", "0@5-6");
		}
	}

	private void fillTopicWithOwnName() {
		try (QueueApp app = blocked().with(KEYS + "retry.topics[0].topic", "{topic}.later").start()) {
			Billing.send(this.topic, "failing-later", 10);
			DeadLetter.awaitIn(this.topic + ".later", 10);
			block("stuck-cancelled", 1);
		}
	}

	private void leaveRecordsWaiting() {
		try (QueueApp app = (this.hasRetryTopics ? blocked().with(KEYS + "blocking.action", "park") : blocked())
			.start()) {
			if (this.hasRetryTopics) {
				Billing.send(this.topic, "failing", 10);
			}
			else {
				Billing.send(this.topic, "scheduled", 10, "kafka_queue-deliver-at",
						Instant.now().plusSeconds(50).toString());
			}
			block("stuck-aside", 3);
			Billing.send(this.topic, "stuck-head", 1);
			Billing.send(this.topic, "settled", 9);
			QueueApp.eventually()
				.until(() -> Billing.values(app).stream().filter((value) -> value.startsWith("settled")).count() == 9);
			if (!this.hasRetryTopics) {
				Http.actuator(app).post("queues/billing", Map.of("action", "pause", "reason", "INC-7: call & wait"));
				Http.actuator(app)
					.post("queuedlq/billing",
							Map.of("action", "merge", "target", "source", "offsets", "0@8", "dryRun", "false"));
				QueueApp.eventually()
					.until(() -> !Http.actuator(app).get("queuejobs").body().contains("\"ended\":null"));
			}
		}
	}

	private QueueApp.Builder blocked() {
		QueueApp.Builder app = Billing.web(this.topic).with("timeout", "20s").with(KEYS + "ledger.capacity", 30);
		return this.hasRetryTopics ? app.with(KEYS + "retry.topics[0].delay", "1h")
			.with(KEYS + "dlq.budget.free", 100)
			.with(KEYS + "dlq.budget.patience", "0s")
			.with(KEYS + "circuit-breaker.enabled", false) : app;
	}

	/** Fills the ledger behind stuck records, until the queue has moved them. */
	private void block(String prefix, int count) {
		Billing.send(this.topic, prefix, count);
		Billing.send(this.topic, "behind", 30);
		RigService.patiently()
			.until(() -> Broker.committedOffset(this.topic, this.topic, 0) == Broker
				.end(new TopicPartition(this.topic, 0)));
	}

	/** The values and ids that the release itself processes when it opens its data. */
	private List<String> finish() {
		QueueApp.Builder builder = Billing.web(this.topic).with("repaired", true);
		if (this.hasRetryTopics) {
			builder.with(KEYS + "blocking.action", "park")
				.with(KEYS + "retry.topics[0].delay", "0s")
				.with(KEYS + "retry.topics[1].delay", "0s")
				.with(KEYS + "retry.topics[1].topic", "{topic}.later");
		}
		try (QueueApp app = builder.start()) {
			Http.actuator(app).post("queues/billing", Map.of("action", "resume"));
			Billing.runJob(app, "merge", "0@0-99");
			RigService.patiently()
				.untilAsserted(() -> assertThat(Billing.values(app)).hasSize(this.hasRetryTopics ? 29 : 18));
			return app.bean(Billing.class).processed.stream()
				.map((record) -> (record.getKey() + " " + record.getValue()).trim())
				.sorted()
				.toList();
		}
	}

}
