package io.queuestarter.upgrade;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.springframework.core.io.ClassPathResource;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.resolved.Resolved;
import io.queuestarter.internal.control.browse.resolved.ResolvedCommit;
import io.queuestarter.internal.control.browse.resolved.ResolvedNotes;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.CopyMark;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.internal.view.report.transport.ReportSamples;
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

	@Test
	void recordsApiAndStoredData() throws IOException {
		Files.createDirectory(this.release.file(""));
		Set<String> api = CompiledApi.lines();
		api.addAll(RunningApi.lines());
		Files.write(this.release.file("api.txt"), api);

		Broker.createTopic(this.topic, 1, Map.of());
		resolveSomeDeadLetters();

		leaveRecordsWaiting();
		moveResolvedOffsetsToANote();
		StoredData.saveWithReports(this.release, "", this.topic);
		Files.write(this.release.file("report-constants.txt"), ReportSamples.constantNames());
		Files.write(this.release.file("commit-texts.txt"), ReleasedFormatsTests.COMMITS.stream()
			.map((text) -> new AckedSetCodec().encode(10, text.set(), text.stamp(), text.mark(), CopyMark.NONE).text())
			.toList());
		Files.write(this.release.file("handover.txt"), ReleasedFormatsTests.handover());
		Files.write(this.release.file("unfinished.txt"), finish());
		Files.writeString(this.release.file("inbox.sql"),
				new ClassPathResource("io/queuestarter/inbox/schema-h2.sql").getContentAsString(StandardCharsets.UTF_8)
						+ "INSERT INTO kafka_queue_inbox (id) VALUES ('" + ReleasedDataTests.INBOX_ID + "');\n");
		new StoredOutbox(this.release).record();
		new StoredLetters(this.release).record();
		new StoredKeys(this.release).record();
		new StoredAges(this.release).record();
		new StoredTenants(this.release).record();
		new StoredTexts(this.release).record();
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

	/** A job would need thousands of letters for that. */
	private void moveResolvedOffsetsToANote() {
		TopicPartition letters = new TopicPartition(this.topic + "-dlq", 0);
		String group = Resolved.group(this.topic);
		ResolvedCommit before = ResolvedCommit.read(Broker.committed(group, letters.topic(), 0)).orElseThrow();
		long note = Broker.send(ResolvedNotes.of(this.topic, letters, before.listed()).get(0)).offset();
		OffsetAndMetadata after = new ResolvedCommit(before.watermark(), OffsetRanges.EMPTY,
				new LogSpan(note, note + 1), PartitionStamp.NONE)
			.write(new AckedSetCodec(), AckedSetCodec.MAX_LENGTH)
			.orElseThrow();
		Broker.await(Broker.admin().alterConsumerGroupOffsets(group, Map.of(letters, after)).all());
	}

	private void leaveRecordsWaiting() {
		try (QueueApp app = Billing.web(this.topic)
			.with("timeout", "20s")
			.with(KEYS + "ledger.capacity", 30)
			.with(KEYS + "retry.initial-interval", "40s")
			.start()) {
			Billing.send(this.topic, "scheduled", 10, "kafka_queue-deliver-at",
					Instant.now().plusSeconds(50).toString());
			Billing.send(this.topic, "failing", 2);
			block("stuck-aside", 3);
			Billing.send(this.topic, "stuck-head", 1);
			Billing.send(this.topic, "settled", 9);
			QueueApp.eventually()
				.until(() -> Billing.values(app).stream().filter((value) -> value.startsWith("settled")).count() == 9);
			Http.actuator(app).post("queues/billing/max-in-flight", Map.of("value", 77, "reason", "INC-7"));
			Http.actuator(app).post("queues/billing", Map.of("action", "pause", "reason", "INC-7: call & wait"));
			Http.actuator(app)
				.post("queuedlq/billing",
						Map.of("action", "merge", "target", "source", "offsets", "0@8", "dryRun", "false"));
			QueueApp.eventually().until(() -> !Http.actuator(app).get("queuejobs").body().contains("\"ended\":null"));
		}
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
	private List<String> finish() throws IOException {
		QueueApp.Builder builder = Billing.web(this.topic).with("repaired", true);
		try (QueueApp app = builder.start()) {
			Files.write(this.release.file("outcomes.txt"), Billing.outcomes(app));
			Http.actuator(app).post("queues/billing", Map.of("action", "resume"));
			Billing.runJob(app, "merge", "0@0-99");
			RigService.patiently().untilAsserted(() -> assertThat(Billing.values(app)).hasSize(20));
			return app.bean(Billing.class).processed.stream()
				.map((record) -> (record.getKey() + " " + record.getValue()).trim())
				.sorted()
				.toList();
		}
	}

}
