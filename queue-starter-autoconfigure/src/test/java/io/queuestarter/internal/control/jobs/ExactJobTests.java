package io.queuestarter.internal.control.jobs;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.resolved.ResolvedCommit;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.browse.search.SearchSettings;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.model.PlanEnds;
import io.queuestarter.internal.control.jobs.plan.Plan;
import io.queuestarter.internal.control.jobs.plan.Planner;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Cluster;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.LetterDesk;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Counts, plans and jobs agree, however many letters there are and whoever else uses the
 * topic.
 */
@Tag("slow")
class ExactJobTests {

	private static final Map<String, Object> PURGE_ALL = Map.of("action", "purge");

	private final String topic = Broker.newTopic("exact", 1);

	@Test
	@Variant(of = "jobOfAPartialPlanCoversTheCountedLettersAndTheNextPlanCountsOn")
	void servicesThatShareATopicSeeOnlyTheirOwnLetters() {
		IntStream.range(0, 30).forEach((number) -> Broker.send(this.topic, null, "bad" + number));
		try (LetterDesk billing = LetterDesk.of(app())) {
			DeadLetter.await(this.topic, 30);
			try (LetterDesk mail = LetterDesk.of(QueueApp.of(Mail.class)
				.with("topic", this.topic)
				.with("kafka-queue.metrics.dlq-depth-interval", "1s"))) {
				DeadLetter.await(this.topic, 32);

				assertThat(mail.causes().values()).containsExactly(2);
				QueueApp.eventually()
					.until(() -> Http.actuator(mail.app()).get("queues").at("/queues/0/dlqDepth").equals("2"));
				assertThat(mail.run(Map.of("action", "merge"))).isEqualTo(2);
				assertThat(mail.run(PURGE_ALL)).isEqualTo(2);
				assertThat(mail.causes()).isEmpty();
			}
			Charges.repair(billing.app());
			assertThat(billing.run(Map.of("action", "merge"))).isEqualTo(30);
			assertThat(Charges.handled(billing.app())).hasSize(30);
		}
	}

	@Test
	@Variant(of = "jobOfAPartialPlanCoversTheCountedLettersAndTheNextPlanCountsOn")
	void scatteredJobsThroughTwoInstancesOnTheCompanysCluster() {
		RigService service = RigService.on(CompanyRig.standard()).grantAll();
		int half = Effort.of(10_000, 100_000, 1_000_000);
		List<String> causes = new ArrayList<>(Collections.nCopies(half, "Expired"));
		causes.addAll(Collections.nCopies(half - 300, "Declined"));
		Collections.shuffle(causes, new Random(7));
		causes.addAll(Collections.nCopies(300, "Newest"));
		try (LetterDesk first = LetterDesk.of(service.app()); LetterDesk second = LetterDesk.of(service.app())) {
			RigService.patiently().until(() -> service.rig().exists(service.deadLetters()));
			LetterDesk.write(service.rig().administrator(), service.name(), causes.size(), causes::get);
			assertThat(second.causes()).isEqualTo(Map.of("Expired", half, "Declined", half - 300, "Newest", 300));

			assertThat(first.run(Map.of("action", "purge", "exception", "Expired"))).isEqualTo(half);
			assertThat(second.causes()).isEqualTo(Map.of("Declined", half - 300, "Newest", 300));
			assertThat(second.run(Map.of("action", "merge", "exception", "Newest", "rate", 0))).isEqualTo(300);
			assertThat(first.run(PURGE_ALL)).isEqualTo(half - 300);

			assertThat(second.causes()).isEmpty();
			assertThat(Charges.handled(first.app(), second.app())).hasSize(300);
			assertThat(Charges.findings(first.app())).isEmpty();
		}
	}

	@Test
	void jobOfAPartialPlanCoversTheCountedLettersAndTheNextPlanCountsOn() {
		write(3, 60_000);
		AtomicLong clock = new AtomicLong();
		// Each look at the clock takes 10 ms.
		try (LetterDesk desk = LetterDesk.of(app());
				DeadLetterBrowser hurried = new DeadLetterBrowser(
						(cluster) -> LetterScanner.open(cluster, () -> clock.addAndGet(10_000_000)),
						new SearchSettings(10, Duration.ofSeconds(10), 10), clock::get)) {
			Queue queue = desk.app().queue(Charges.ID);
			DeadLetterJobs jobs = desk.app().bean(DeadLetterJobs.class);
			Planner planner = new Planner(hurried, jobs.rules());
			JobRequest purge = new JobRequest(JobAction.PURGE, LetterFilter.NONE, JobTarget.HANDLER, 0, Long.MAX_VALUE,
					null, null, "ops", null);
			assertThat(hurried.overview(List.of(LetterSource.of(queue)), false).get(0).isCounting()).isTrue();

			Plan first = planner.plan(queue, purge);
			Plan second = planner.plan(queue, purge);
			String job = jobs.start(queue, first.request()).id();
			QueueApp.eventually().until(() -> jobs.find(job).orElseThrow().status().isEnded());

			assertThat(List.of(first.complete(), second.complete())).containsOnly(false);
			assertThat(second.toScan()).isEqualTo(60_000);
			assertThat(jobs.find(job).orElseThrow().moved()).isPositive()
				.isEqualTo(first.toMove())
				.isLessThan(second.toMove());
			long rest = 60_000 - first.toMove();
			assertThat(RigService.patiently().until(() -> planner.plan(queue, purge), Plan::complete).toMove())
				.isEqualTo(rest);
			assertThat(desk.run(PURGE_ALL)).isEqualTo(rest);
			assertThat(Broker.letters(this.topic + "-dlq")).isEmpty();
		}
	}

	@Test
	@Variant(of = "jobOfAPartialPlanCoversTheCountedLettersAndTheNextPlanCountsOn")
	void brokerWithShortCommitMetadataRunsEachLetterOnce() {
		try (Cluster cluster = Cluster.of(1, Map.of("offset.metadata.max.bytes", "1024"))) {
			String name = cluster.newTopic("short", 1);
			LetterDesk.write(Map.of("bootstrap.servers", cluster.bootstrap()), name, 8_000,
					(number) -> (number % 16 == 7) ? "Rare" : "Common");
			try (LetterDesk desk = LetterDesk
				.of(app().with("topic", name).with("spring.kafka.bootstrap-servers", cluster.bootstrap()))) {
				Map<String, Object> merge = Map.of("action", "merge", "exception", "Rare", "rate", 0);

				assertThat(List.of(desk.run(merge), desk.run(merge))).containsExactly(500, 0);
				assertThat(Charges.handled(desk.app())).hasSize(500);
				assertThat(desk.causes()).isEqualTo(Map.of("Common", 7_500));
			}
		}
	}

	@Test
	void missingNoteIsNotTakenForNone() {
		write(1, 10);
		OffsetAndMetadata commit = new ResolvedCommit(0, OffsetRanges.EMPTY, new LogSpan(9, 11), PartitionStamp.NONE)
			.write(new AckedSetCodec(), 256)
			.orElseThrow();
		Broker.cluster(Map.of())
			.groups()
			.commit(this.topic + ".dlq", Map.of(new TopicPartition(this.topic + "-dlq", 0), commit));

		try (LetterDesk desk = LetterDesk.of(app())) {
			Http.Answer plan = Http.actuator(desk.app()).post("queuedlq/" + Charges.ID, PURGE_ALL);

			assertThat(plan.status()).isEqualTo(409);
			assertThat(plan.at("/detail")).contains("-dlq-0@10", "--delete-offsets");
		}
	}

	@Test
	void letterThatWasNotDueForThePlanStays() {
		write(1, 1);
		Instant due = Instant.now().minusSeconds(10);
		ProducerRecord<byte[], byte[]> letter = new ProducerRecord<>(this.topic + "-dlq", Broker.bytes("scheduled"));
		letter.headers()
			.add(KafkaHeaders.DLT_ORIGINAL_TOPIC, Broker.bytes(this.topic))
			.add(QueueSchedule.HEADER, Broker.bytes(due.toString()));
		Broker.send(letter);
		PlanEnds ends = new PlanEnds(Map.of(new TopicPartition(this.topic + "-dlq", 0), 2L), Map.of(),
				due.minusSeconds(10));

		try (QueueApp app = app().start()) {
			DeadLetterJobs jobs = app.bean(DeadLetterJobs.class);
			String job = jobs
				.start(app.queue(Charges.ID),
						new JobRequest(JobAction.MERGE, LetterFilter.NONE, JobTarget.HANDLER, 0, Long.MAX_VALUE, null,
								ends, "ops", null))
				.id();
			QueueApp.eventually().until(() -> jobs.find(job).orElseThrow().status().isEnded());

			assertThat(Charges.handled(app)).containsExactly("0");
		}
	}

	@Test
	@Variant(of = "DeadLetterBrowserTests#newestComeFirstAcrossPartitionsAndPages")
	void searchPagesThroughManyPartitions() {
		write(1_200, 3_000);
		try (LetterDesk desk = LetterDesk.of(app())) {
			List<String> found = new ArrayList<>();
			String cursor = "";
			do {
				Http.Answer page = Http.actuator(desk.app())
					.get("queuedlq/charges?limit=" + Effort.of(487, 97, 97) + "&cursor="
							+ URLEncoder.encode(cursor, StandardCharsets.UTF_8));
				assertThat(page.status()).as(page.body()).isEqualTo(200);
				page.json().get("records").forEach((letter) -> found.add(letter.get("dlq").asString()));
				cursor = page.at("/nextCursor");
			}
			while (!cursor.isEmpty());

			assertThat(found).hasSize(3_000).doesNotHaveDuplicates();
			assertThat(desk.run(Map.of("action", "merge", "rate", 0, "max", 2_000))).isEqualTo(2_000);
			assertThat(desk.causes()).isEqualTo(Map.of("Declined", 1_000));
		}
		finally {
			Broker.deleteTopic(this.topic + "-dlq");
		}
	}

	@Test
	void overviewAnswersForAHundredQueues() {
		List<String> names = IntStream.range(0, 100).mapToObj((number) -> this.topic + "-" + number).toList();
		Broker.await(Broker.admin()
			.createTopics(names.stream().map((name) -> new NewTopic(name, 1, (short) 1)).toList())
			.all());
		names.forEach((name) -> {
			Broker.awaitLeaders(name, 1);
			Broker.sendNumbers(name, 1, 3);
		});
		KafkaCluster cluster = Broker.cluster(Map.of());

		try (QueueApp app = app().start()) {
			assertThat(app.bean(DeadLetterBrowser.class)
				.overview(names.stream()
					.map((name) -> new LetterSource(ReadAccess.toOwnTopics(cluster), Set.of(name), name, name,
							name::equals))
					.toList(), false))
				.hasSize(100)
				.allMatch((queue) -> queue.depth() == 3 && !queue.isCounting());
		}
	}

	private QueueApp.Builder app() {
		return QueueApp.of(Charges.class).with("topic", this.topic);
	}

	private void write(int partitions, int count) {
		Broker.createTopic(this.topic + "-dlq", partitions, Map.of());
		LetterDesk.write(Map.of("bootstrap.servers", Broker.bootstrap()), this.topic, count, (number) -> "Declined");
	}

	static class Mail {

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}-mail")
		void send(String value) {
			if (value.matches("bad[12]")) {
				throw new QueueRejectException("No address");
			}
		}

	}

}
