package io.queuestarter.upgrade;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Records that wait in topics which the queue no longer writes to.
 */
@Tag("slow")
class FormerTopicsTests {

	private final String topic = "former" + UUID.randomUUID();

	@ParameterizedTest
	@Cases(value = "classic", variants = "consumer")
	@Variant(of = "queueWithAPatternKeepsTheIdsOfRecordsThatItsEarlierIdScheduled")
	void scheduledRecordsRunOnTimeOnTwoInstancesAfterARename(String protocol) {
		int count = Effort.of(1_000, 50_000);
		Broker.createTopic(this.topic, 2, Map.of());
		Instant due;
		try (QueueApp before = Billing.app(this.topic).with("id", "billing-charge").start()) {
			QueueApp.eventually().until(() -> !before.queue("billing-charge").partitions().isEmpty());
			due = Instant.now().plusSeconds(Effort.of(25, 60));
			Billing.send(this.topic, "scheduled", count, QueueSchedule.HEADER, due.toString());
			QueueApp.eventually().until(() -> Broker.committedOffset(this.topic, this.topic, 0) == count);
		}
		Supplier<QueueApp> renamed = () -> Billing.app(this.topic)
			.with("id", "billing-collect")
			.with("spring.kafka.consumer.properties.group.protocol", protocol)
			.start();

		try (QueueApp first = renamed.get(); QueueApp second = renamed.get()) {
			RigService.patiently().until(() -> !Billing.values(first, second).isEmpty());
			assertThat(Instant.now()).isAfterOrEqualTo(due);
			RigService.patiently().until(() -> Set.copyOf(Billing.values(first, second)).size() == count);
			Billing.awaitFinding(second, "TOPIC_DRAINED " + this.topic + "-billing-charge-retry-scheduled");
		}
	}

	@Test
	void queueWithAPatternKeepsTheIdsOfRecordsThatItsEarlierIdScheduled() {
		Release release = Release.SECOND;
		Broker.createTopic(release.topic(), 1, Map.of());
		StoredData.of(release, release.topic()).only((name) -> name.endsWith("-scheduled")).withoutCommits().restore();

		try (QueueApp app = QueueApp.of(ByPattern.class).with("topic", release.topic()).start()) {
			RigService.patiently()
				.untilAsserted(() -> assertThat(app.bean(ByPattern.class).processed).hasSize(10)
					.isSubsetOf(release.lines("unfinished.txt")));
		}
	}

	@Test
	void topicIsReportedOnlyOnceDrainedAndUntilItIsDeleted() {
		String park = this.topic + "-billing-park";
		Broker.createTopic(this.topic, 1, Map.of());
		Broker.createTopic(this.topic + "-billing-retry-2", 1, Map.of());
		StoredData.of(Release.FIRST, this.topic).only(park::equals).restore();

		try (QueueApp app = Billing.app(this.topic).start()) {
			Billing.awaitFinding(app, "TOPIC_DRAINED " + this.topic + "-billing-retry-2");
			app.bean(Billing.class).hold.awaitArrived(3);
			QueueApp.eventually()
				.until(() -> app.queue(Billing.ID).partitions().stream().mapToLong(PartitionView::backlog).sum() == 3);
			assertThat(Billing.findings(app)).noneMatch((finding) -> finding.contains(park));

			app.bean(Billing.class).hold.release();
			Billing.awaitFinding(app, "TOPIC_DRAINED " + park, "--delete --topic " + park);

			Broker.deleteTopic(park);
			Billing.send(this.topic, "ok", 1);
			RigService.patiently()
				.until(() -> Billing.findings(app).size() == 1
						&& Broker.committedOffset(this.topic, this.topic, 0) == 1);
		}
	}

	/**
	 * As the guide describes for copies that a release wrote to the application's
	 * cluster.
	 */
	@Test
	void secondQueueProcessesCopiesWhoseSourceIsOnAnotherCluster() {
		StoredData.of(Release.SECOND, this.topic).only((name) -> !name.equals(this.topic)).withoutCommits().restore();
		Billing.send(this.topic + "-billing-retry-scheduled", "not-due", 1, QueueSchedule.HEADER,
				Instant.now().plusSeconds(25).toString());

		try (QueueApp app = QueueApp.of(Charges.class, OnAnotherCluster.class).with("topic", this.topic).start()) {
			Charges.awaitHandled(3 + 10 + 1, app);
			Charges.repair(app);

			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER)).isEqualTo(9);
		}
	}

	@Test
	void onlyTheQueuesOwnWaitingRecordsAreTaken() {
		Broker.createTopic(this.topic, 1, Map.of());
		String any = "unrelated" + UUID.randomUUID();
		copy("-billing-retry-1", any + "-committed", Map.of(), true);
		copy("-billing-park", any + "-parked", Map.of(), true);
		copy(".later", this.topic + "-mail-retry-1", Map.of(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, "mail"), false);
		copy(".later", this.topic + "-eu-billing-retry-1", Map.of(KafkaHeaders.DLT_ORIGINAL_TOPIC, this.topic + "-eu"),
				true);
		copy(".later", this.topic + "-audited-retry", Map.of(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, "mail"), true);
		copy("-dlq", this.topic + "-old-dlq", Map.of(), true);
		copy("", this.topic + "-billing-retry-7", Map.of(), true);
		copy(".later", this.topic + "-mixed", Map.of(), true);
		Billing.send(this.topic + "-mixed", "plain", 1);

		try (QueueApp app = Billing.app(this.topic).with("repaired", true).start()) {
			Billing.awaitFinding(app, "TOPIC_DRAINED " + any + "-committed");
			Billing.awaitFinding(app, "TOPIC_DRAINED " + any + "-parked");
			Billing.awaitFinding(app, "SOURCE_REMOVED " + this.topic + "-eu-billing-retry-1");

			assertThat(Billing.values(app)).hasSize(13);
			assertThat(Billing.findings(app)).hasSize(3);
		}
	}

	@ParameterizedTest
	@CsvSource({ "-earlier-retry, true", ".parked, true", "-billing-retry-1, false" })
	@Variant(of = "onlyTheQueuesOwnWaitingRecordsAreTaken")
	void recordsAmongThoseOfAnotherGroupAreFound(String suffix, boolean isCommitted) {
		String shared = this.topic + suffix;
		Broker.createTopic(this.topic, 1, Map.of());
		Broker.createTopic(shared, 1, Map.of());
		if (isCommitted) {
			Broker.await(new StoredData.StoredCommit(this.topic, shared, 0, 0, null, "").restore(Broker.admin()));
		}
		for (String group : List.of("mail", this.topic, "mail")) {
			Billing.send(shared, "ok", 20, KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, group,
					KafkaHeaders.DLT_ORIGINAL_TOPIC, this.topic, DeadLetterHeaders.LISTENER, "earlier",
					DeadLetterHeaders.RETRIES, "1", DeadLetterHeaders.TIMEOUTS, "0");
		}

		try (QueueApp app = Billing.app(this.topic).start()) {
			Billing.awaitFinding(app, "TOPIC_DRAINED " + shared);

			assertThat(Billing.values(app)).hasSize(20);
		}
	}

	/** Fills a topic with samples of the first release, and changes some headers. */
	private void copy(String sample, String name, Map<String, String> headers, boolean isCommitted) {
		List<StoredData.StoredRecord> records = StoredData.of(Release.FIRST, this.topic)
			.only((this.topic + sample)::equals)
			.records()
			.stream()
			.map((record) -> new StoredData.StoredRecord(name, 0, record.timestamp(), record.key(), record.value(),
					record.headers()
						.stream()
						.map((header) -> List.of(header.get(0), headers.getOrDefault(header.get(0), header.get(1))))
						.toList()))
			.toList();
		new StoredData(records,
				isCommitted ? List.of(new StoredData.StoredCommit(this.topic, name, 0, 0, null, "")) : List.of())
			.restore();
	}

	static class OnAnotherCluster {

		@QueueListener(id = Billing.ID, topics = "${topic}", groupId = "${topic}",
				properties = "bootstrap.servers=localhost:1", autoStartup = "false")
		void charge(String value) {
		}

	}

	static class ByPattern {

		final List<String> processed = new CopyOnWriteArrayList<>();

		@QueueListener(topicPattern = "${topic}.*", groupId = "${topic}")
		void charge(String value, QueueContext context) {
			this.processed.add(value + " " + context.id());
		}

	}

}
