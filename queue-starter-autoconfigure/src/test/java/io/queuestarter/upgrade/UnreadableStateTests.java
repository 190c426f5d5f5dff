package io.queuestarter.upgrade;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.engine.delivery.headers.CopyFormat;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * State of a later version, damaged state, and state of another topic is neither used nor
 * overwritten.
 */
@Tag("broker")
class UnreadableStateTests {

	private final String topic = "unreadable" + UUID.randomUUID();

	private final String letters = this.topic + "-dlq";

	@Test
	void jobIsRefusedIfALaterVersionResolvedLetters() {
		StoredData.of(Release.SECOND, this.topic).only(this.letters::equals).restore();
		Broker.createTopic(this.topic, 1, Map.of());
		OffsetAndMetadata later = new OffsetAndMetadata(3, "qs9bdEH1EAEs");
		commit(this.topic + ".dlq", this.letters, later);

		try (QueueApp app = Billing.web(this.topic).with("repaired", true).start()) {
			Http http = Http.actuator(app);
			List<Http.Answer> answers = List.of(http.get("queuedlq/billing"),
					http.post("queuedlq/billing", Map.of("action", "merge")),
					http.post("queuedlq/billing",
							Map.of("action", "merge", "dryRun", "false", "confirm", this.letters)),
					http.post("queuedlq/billing",
							Map.of("action", "purge", "dryRun", "false", "confirm", "delete " + this.letters)));
			Billing.send(this.topic, "new", 1);

			assertThat(answers).map(Http.Answer::status).containsOnly(409);
			assertThat(answers).map((answer) -> answer.at("/type")).containsOnly("queue/unreadable-state");
			assertThat(http.get("queuedlq").at("/queues/0/problem")).contains("a newer version");
			Billing.awaitFinding(app, "STATE_UNREADABLE " + this.letters, "a newer version");
			QueueApp.eventually().untilAsserted(() -> assertThat(Billing.values(app)).containsExactly("new-0"));
			assertThat(Broker.committed(this.topic + ".dlq", this.letters, 0)).isEqualTo(later);
		}
	}

	/** The topics are created again under their names, as on the target of a mirror. */
	@Test
	@Tag("slow")
	void commitsOfAnotherTopicHideNoRecord() {
		Broker.createTopic(this.topic, 1, Map.of());
		Billing.send(this.topic, "stuck", 1);
		Billing.send(this.topic, "bad", 9);
		try (QueueApp app = Billing.web(this.topic).start()) {
			DeadLetter.await(this.topic, 9);
			Billing.runJob(app, "purge", "0@3-5");
		}
		OffsetAndMetadata settled = Broker.committed(this.topic, this.topic, 0);
		OffsetAndMetadata resolved = Broker.committed(this.topic + ".dlq", this.letters, 0);
		assertThat(AckedSetCodec.decode(0, settled.metadata()).orElseThrow().settled().count()).isEqualTo(9);
		mirror(this.topic, this.topic, settled);
		mirror(this.topic + ".dlq", this.letters, resolved);

		try (QueueApp app = Billing.web(this.topic).start()) {
			QueueApp.eventually().untilAsserted(() -> assertThat(Billing.values(app)).hasSize(30));
			Billing.awaitFinding(app, "STATE_UNREADABLE", "copied from another topic", "--delete-offsets");

			deleteCommit(this.topic + ".dlq", this.letters);
			assertThat(Http.actuator(app).get("queuedlq/billing?limit=50").at("/matched")).isEqualTo("30");
		}
	}

	private static void mirror(String group, String name, OffsetAndMetadata commit) {
		Broker.deleteTopic(name);
		QueueApp.eventually().until(() -> Broker.committed(group, name, 0) == null);
		Broker.createTopic(name, 1, Map.of());
		Billing.send(name, "mirrored", 30);
		commit(group, name, commit);
	}

	@Test
	@Tag("slow")
	void queueWaitsWhileAnUnreadableCommandMayBeAPause() {
		Broker.createTopic(this.topic, 1, Map.of());
		Billing.send(this.topic, "ok", 5);
		commit(this.topic + ".control", this.topic, new OffsetAndMetadata(0, "PAUSE until Monday"));

		try (QueueApp app = Billing.app(this.topic).start()) {
			Billing.awaitFinding(app, "STATE_UNREADABLE", "may be a pause");
			QueueApp.eventually().until(() -> app.queue(Billing.ID).figures().buffered() == 5);
			assertThat(Billing.values(app)).isEmpty();

			// A renewal that has read the commit may write it once more.
			QueueApp.eventually().until(() -> {
				deleteCommit(this.topic + ".control", this.topic);
				return Billing.values(app).size() == 5 && Billing.findings(app).isEmpty();
			});
		}
	}

	@Test
	@Tag("slow")
	void copiesOfALaterFormatStayWhereTheyAre() {
		String side = this.topic + "-billing-retry";
		Broker.createTopic(this.topic, 1, Map.of());
		for (String copies : List.of(side, this.letters)) {
			Broker.createTopic(copies, 1, Map.of());
			if (copies.equals(side)) {
				Billing.send(side, "of-mail", 1, CopyFormat.HEADER, "4", KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP,
						"mail");
			}
			Billing.send(copies, "later", 1, CopyFormat.HEADER, "4");
		}
		Billing.send(side, "current", 1, CopyFormat.HEADER, "3");
		Billing.send(this.topic, "bad-forged", 1, CopyFormat.HEADER, "4");

		try (QueueApp app = Billing.web(this.topic).start()) {
			Billing.awaitFinding(app, "STATE_UNREADABLE " + side + "-0@1");
			DeadLetter.await(this.topic, 2);
			app.bean(Billing.class).isRepaired = true;

			assertThat(Billing.runJob(app, "merge", "0@0-1").at("/skipped/unreadable")).isEqualTo("1");
			assertThat(Billing.values(app)).containsExactlyInAnyOrder("current-0", "bad-forged-0");
		}
		assertThat(Broker.committedOffset(this.topic, side, 0)).isOne();
	}

	private static void commit(String group, String name, OffsetAndMetadata commit) {
		Broker
			.await(Broker.admin().alterConsumerGroupOffsets(group, Map.of(new TopicPartition(name, 0), commit)).all());
	}

	private static void deleteCommit(String group, String name) {
		Broker.await(Broker.admin().deleteConsumerGroupOffsets(group, Set.of(new TopicPartition(name, 0))).all());
	}

}
