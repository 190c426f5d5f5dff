package io.queuestarter.internal.engine.consumer;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.env.OriginTrackedMapPropertySource;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/**
 * The group of a real application is deleted, or gets another name.
 */
@Tag("broker")
class GroupChangeTests {

	private final String topic = Broker.newTopic("group", 1);

	@Test
	@Variant(of = "LostOffsetsTests#findingCountsTheScheduledRecordsOfARenamedGroup")
	void deletedGroupRepeatsNoCopyUnderLatestAndARenamedOneCountsWhatWaits() {
		try (QueueApp app = app(this.topic).start()) {
			QueueApp.eventually().until(() -> Broker.committed(this.topic, this.topic, 0) != null);
			schedule("later", 3_600);
			schedule("soon", 2);
			Charges.awaitHandled(1, app);
		}
		Broker.await(Broker.admin().deleteConsumerGroups(List.of(this.topic)).all());

		try (QueueApp app = app(this.topic).start()) {
			QueueApp.eventually().until(() -> Broker.committed(this.topic, this.topic, 0) != null);
			schedule("new", 2);
			QueueApp.eventually().until(() -> Charges.handled(app).contains("new"));
			assertThat(Charges.handled(app)).containsExactly("new");
		}
		try (QueueApp app = app(this.topic + "-renamed").start()) {
			Charges.awaitFinding(app, "GROUP_STOPPED", "1 records wait for group '" + this.topic + "'");
		}
	}

	@Test
	void newGroupMayHaveQuotes() {
		String group = "\"" + this.topic + "\"";
		try (QueueApp app = app(group)
			.logging("io.queuestarter.internal.spring.listener.definition.GroupNames", Level.WARN)
			.start()) {
			assertThat(app.queue(Charges.ID).group()).isEqualTo(group);
			assertThat(app.log().texts(Level.WARN)).singleElement().asString().contains("quotes are part of its name");
		}
	}

	@Test
	void nameInQuotesIsRefusedIfOnlyTheGroupWithoutThemHasCommits() {
		Broker.cluster(Map.of())
			.groups()
			.commit(this.topic, Map.of(new TopicPartition(this.topic, 0), new OffsetAndMetadata(0)));
		String group = "\u201C" + this.topic + "\u201D";
		assertThatThrownBy(() -> app(group).start()).hasStackTraceContaining("The quotes are part of its name")
			.hasStackTraceContaining("kafka-queue.listeners.charges.group");

		Broker.cluster(Map.of())
			.groups()
			.commit(group, Map.of(new TopicPartition(this.topic, 0), new OffsetAndMetadata(0)));

		try (QueueApp app = app(group)
			.logging("io.queuestarter.internal.spring.listener.definition.GroupNames", Level.WARN)
			.start()) {
			assertThat(app.queue(Charges.ID).group()).isEqualTo(group);
			assertThat(app.log().texts(Level.WARN)).singleElement().asString().contains("that group has commits");
		}
	}

	@ParameterizedTest
	@CsvSource({ "32,U+0020", "160,U+00A0" })
	void nameWithASpaceRunsOnlyIfThatGroupHasCommits(int space, String code) {
		String group = this.topic + Character.toString(space);
		Stream.of("done", "new").forEach((value) -> Broker.send(this.topic, null, value));
		assertThatThrownBy(() -> withGroupFromFile(group).start()).hasMessageContainingAll(
				"kafka-queue.listeners.charges.group", code, "no commits", "Remove that character");

		// Kafka's consumer trims its group.
		Broker.cluster(Map.of())
			.groups()
			.commit(group.trim(), Map.of(new TopicPartition(this.topic, 0), new OffsetAndMetadata(1)));

		try (QueueApp app = withGroupFromFile(group).start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(group.trim(), this.topic, 0) == 2);
			assertThat(Charges.handled(app)).containsExactly("new");
			awaitReportTopic(app);
		}
		try (QueueApp app = withGroupFromFile(group).start()) {
			assertThat(app.queue(Charges.ID).group()).isEqualTo(group);
		}
	}

	@Test
	void spaceThatIsAddedToAGroupInUseIsRefused() {
		Broker.send(this.topic, null, "done");
		try (QueueApp app = app(this.topic).start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(this.topic, this.topic, 0) == 1);
			awaitReportTopic(app);
		}

		assertThatThrownBy(() -> withGroupFromFile(this.topic + " ").start()).hasMessageContainingAll("U+0020",
				"no commits under that name");
	}

	private static void awaitReportTopic(QueueApp app) {
		Queue queue = app.queue(Charges.ID);
		QueueApp.eventually()
			.until(() -> queue.cluster().topics().state(queue.settings().reportTopicOf(queue.group())).exists());
	}

	private QueueApp.Builder withGroupFromFile(String group) {
		return app(this.topic).prepare((context) -> context.getEnvironment()
			.getPropertySources()
			.addFirst(
					new OriginTrackedMapPropertySource("file", Map.of("kafka-queue.listeners.charges.group", group))));
	}

	private void schedule(String value, int seconds) {
		Broker.send(QueueSchedule.at(Instant.now().plusSeconds(seconds),
				new ProducerRecord<>(this.topic, Broker.bytes(value))));
	}

	private QueueApp.Builder app(String group) {
		return QueueApp.of(Charges.class)
			.with("topic", this.topic)
			.with("kafka-queue.listeners.charges.group", group)
			.with("spring.kafka.consumer.auto-offset-reset", "latest");
	}

}
