package io.queuestarter.internal.control.jobs;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.count.SourceOverview;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.search.LetterFilters;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobStatus;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which letters a queue deletes by itself. Each test purges the letters with the key
 * "done", which only marks them as resolved.
 */
@Tag("broker")
class LetterCleanupTests {

	private static final Map<String, String> WEEK = Map.of("retention.ms", "604800000");

	private String topic;

	@Test
	void oldResolvedBeginningIsDeletedUpToTheFirstLetterThatSomebodyNeeds() {
		this.topic = Broker.newTopic("cleanup", 5, WEEK);
		try (QueueApp app = start()) {
			QueueApp.eventually().until(() -> app.queue(Charges.ID).topics().isPrepared(this.topic));
			Broker.awaitLeaders(this.topic + "-dlq", 5);
			List<ProducerRecord<byte[], byte[]>> middles = List.of(letter(0, "done", 8), letter(1, "open", 8),
					letter(2, "done", 6), letter(3, "done", 8), letter(4, "done", 8));
			middles.get(3).headers().add(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, Broker.bytes("other"));
			middles.get(4).headers().add(DeadLetterHeaders.NOTIFY, Broker.bytes(this.topic + ".letters"));
			for (ProducerRecord<byte[], byte[]> middle : middles) {
				ProducerRecord<byte[], byte[]> last = letter(middle.partition(), "done", 8);
				// Otherwise each further cleanup could delete it.
				middle.headers().headers(DeadLetterHeaders.NOTIFY).forEach(last.headers()::add);
				Broker.sendAll(Stream.of(letter(middle.partition(), "done", 9), middle, last));
			}
			commitAsListener(1);

			purgeDone(app);

			QueueApp.eventually().untilAsserted(() -> assertThat(starts()).containsExactly(3L, 1L, 1L, 1L, 1L));
			cleanUp(app);
			assertThat(starts()).containsExactly(3L, 1L, 1L, 1L, 1L);
			commitAsListener(2);
			cleanUp(app);
			assertThat(starts()).containsExactly(3L, 1L, 1L, 1L, 2L);
			assertThat(Charges.findings(app)).isEmpty();
		}
	}

	@Test
	void archiveOfAnOperatorKeepsItsLetters() {
		this.topic = Broker.newTopic("archive", 1, WEEK);
		Broker.createTopic(this.topic + "-dlq", 1, Map.of("retention.ms", "-1", "retention.bytes", "-1"));
		Broker.send(letter(0, "done", 400));
		try (QueueApp app = start()) {
			purgeDone(app);

			cleanUp(app);

			assertThat(starts()).containsExactly(0L);
		}
	}

	@Test
	@Variant(of = "archiveOfAnOperatorKeepsItsLetters")
	void withoutThePermissionNothingIsRequestedUntilItIsGranted() {
		CompanyRig rig = CompanyRig.standard();
		RigService service = RigService.on(rig).grant((resource, operation) -> operation != AclOperation.DELETE);
		service.send("bad", 2);
		try (QueueApp app = service.app().start()) {
			service.awaitCommitted(2);
			assertThat(rig.config(service.deadLetters(), "delete.retention.ms")).isEqualTo("604800451");
			rig.ask((admin) -> admin
				.incrementalAlterConfigs(
						Broker.topicConfig(service.deadLetters(), Map.of("delete.retention.ms", "451")))
				.all());
			Charges.repair(app);
			Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER);

			cleanUp(app);
			assertThat(rig.records(service.deadLetters())).as("both letters, and the note of their merge").isEqualTo(3);
			assertThat(rig.denials(service.name())).isEmpty();
			assertThat(Charges.findings(app)).isEmpty();

			service.grantAll();
			RigService.patiently().untilAsserted(() -> {
				cleanUp(app);
				assertThat(rig.records(service.deadLetters())).isZero();
			});
		}
	}

	private QueueApp start() {
		// The cleanup follows each count.
		return QueueApp.of(Charges.class)
			.with("topic", this.topic)
			.with("kafka-queue.metrics.dlq-depth-interval", "1s")
			.start();
	}

	private ProducerRecord<byte[], byte[]> letter(int partition, String key, int days) {
		ProducerRecord<byte[], byte[]> letter = new ProducerRecord<>(this.topic + "-dlq", partition,
				Instant.now().minus(Duration.ofDays(days)).toEpochMilli(), Broker.bytes(key), Broker.bytes("bad"));
		letter.headers()
			.add(KafkaHeaders.DLT_ORIGINAL_TOPIC, Broker.bytes(this.topic))
			.add(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, Broker.bytes(this.topic));
		return letter;
	}

	/** The listener has finished all partitions, but the last only up to an offset. */
	private void commitAsListener(long offset) {
		for (int partition = 0; partition < 5; partition++) {
			Broker.await(Broker.admin()
				.alterConsumerGroupOffsets(this.topic + ".letters",
						Map.of(new TopicPartition(this.topic + "-dlq", partition),
								new OffsetAndMetadata((partition < 4) ? 3 : offset)))
				.all());
		}
	}

	private static void purgeDone(QueueApp app) {
		DeadLetterJobs jobs = app.bean(DeadLetterJobs.class);
		String id = jobs
			.start(app.queue(Charges.ID),
					new JobRequest(JobAction.PURGE, LetterFilters.parse(Map.of("key", "done")), JobTarget.HANDLER, 0,
							Long.MAX_VALUE, null, null, "ops", "INC-7"))
			.id();
		QueueApp.eventually().until(() -> jobs.find(id).orElseThrow().status() == JobStatus.COMPLETED);
	}

	/** Runs a cleanup to its end, as another instance would after its start. */
	private static void cleanUp(QueueApp app) {
		Queue queue = app.queue(Charges.ID);
		DeadLetterBrowser browser = app.bean(DeadLetterBrowser.class);
		SourceOverview letters = browser.overview(List.of(LetterSource.of(queue)), false).get(0);
		assertThat(letters.partitions()).isNotEmpty();
		new LetterCleanup(browser).run(queue, letters);
	}

	private List<Long> starts() {
		List<TopicPartition> partitions = IntStream.range(0, Broker.partitionsOf(this.topic + "-dlq"))
			.mapToObj((number) -> new TopicPartition(this.topic + "-dlq", number))
			.toList();
		return partitions.stream()
			.map((partition) -> Broker
				.await(Broker.admin().listOffsets(Map.of(partition, OffsetSpec.earliest())).partitionResult(partition))
				.offset())
			.toList();
	}

}
