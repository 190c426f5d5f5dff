package io.queuestarter.upgrade;

import java.time.Instant;
import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A deployment removes something for which records or commands are stored.
 */
@Tag("slow")
class ChangedSettingsTests {

	private final String topic = Broker.newTopic("changed", 1);

	@ParameterizedTest
	@Cases(value = "earlier-id", variants = "charges")
	void scheduledRecordsOfARemovedTopicAreCounted(String id) {
		String removed = Broker.newTopic("removed", 1);
		Billing.send(removed, "scheduled", 50, QueueSchedule.HEADER, Instant.now().plusSeconds(3_600).toString());
		try (QueueApp app = QueueApp.of(TwoTopics.class)
			.with("id", id)
			.with("topic", this.topic)
			.with("removed", removed)
			.start()) {
			QueueApp.eventually().until(() -> Broker.committedSum(this.topic, removed) == 50);
		}

		try (QueueApp app = QueueApp.of(Charges.class).with("topic", this.topic).start()) {
			Charges.awaitFinding(app, "SOURCE_REMOVED", "50 records", "Add '" + removed + "'");

			Broker.deleteTopic(removed + "-" + id + "-retry-scheduled");
			RigService.patiently()
				.until(() -> Charges.findings(app)
					.stream()
					.noneMatch((finding) -> finding.startsWith("SOURCE_REMOVED")));
		}
	}

	@Test
	@Variant(of = "scheduledRecordsOfARemovedTopicAreCounted")
	void queueWithAPatternReportsADeletedSourceAndADeletedScheduleTopic() {
		String removed = Broker.newTopic("removed", 1);
		List<String> sources = List.of(this.topic, removed);
		sources.forEach((source) -> Billing.send(source, "scheduled", 5, QueueSchedule.HEADER,
				Instant.now().plusSeconds(3_600).toString()));
		try (QueueApp app = QueueApp.of(ByPattern.class)
			.with("topic", this.topic)
			.with("pattern", String.join("|", sources))
			.start()) {
			QueueApp.eventually()
				.until(() -> sources.stream().allMatch((source) -> Broker.committedSum(this.topic, source) == 5));
		}
		Broker.deleteTopic(removed);
		Broker.deleteTopic(this.topic + "-charges-retry-scheduled");

		try (QueueApp app = QueueApp.of(ByPattern.class)
			.with("topic", this.topic)
			.with("pattern", this.topic)
			.start()) {
			Charges.awaitFinding(app, "SOURCE_REMOVED", "5 records", "Add '" + removed + "'");
			Charges.awaitFinding(app, "COPIES_MISSING " + this.topic + "-charges-retry-scheduled");
		}
	}

	@Test
	void pauseAndLimitOfARemovedLaneCanBeEnded() {
		try (QueueApp app = Billing.web(this.topic)
			.with("kafka-queue.defaults.lanes.header", "lane")
			.with("kafka-queue.defaults.lanes.named.test.values", "test")
			.start()) {
			post(app, "", Map.of("action", "pause", "target", "test", "reason", "INC-7"));
			post(app, "/max-in-flight", Map.of("value", "5", "target", "test", "reason", "INC-7"));
		}

		try (QueueApp app = Billing.web(this.topic).start()) {
			Billing.awaitFinding(app, "test paused");
			post(app, "", Map.of("action", "resume", "target", "test"));
			post(app, "/max-in-flight", Map.of("value", "configured", "target", "test"));

			assertThat(QueueControl.of(app.queue(Billing.ID)).commands().followed()).isEmpty();
		}
	}

	private static void post(QueueApp app, String path, Map<String, String> body) {
		Http.Answer answer = Http.actuator(app).post("queues/billing" + path, body);
		assertThat(answer.status()).as(answer.body()).isEqualTo(200);
	}

	static class ByPattern {

		@QueueListener(id = Charges.ID, topicPattern = "${pattern}", groupId = "${topic}")
		void charge(String value) {
		}

	}

	static class TwoTopics {

		@QueueListener(id = "${id}", topics = { "${topic}", "${removed}" }, groupId = "${topic}")
		void charge(String value) {
		}

	}

}
