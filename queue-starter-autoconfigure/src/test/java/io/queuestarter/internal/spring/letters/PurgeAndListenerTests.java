package io.queuestarter.internal.spring.letters;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.audit.listener.AuditApplicationEvent;
import org.springframework.context.Lifecycle;
import org.springframework.context.event.EventListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobStatus;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.control.jobs.model.MergeRules;
import io.queuestarter.internal.spring.letters.DeadLetterListenerTests.Declining;
import io.queuestarter.internal.spring.letters.DeadLetterListenerTests.Failures;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.LetterDesk;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** A purge of all deletes no letter that the dead-letter listener still needs. */
@Tag("slow")
class PurgeAndListenerTests {

	private final String topic = Broker.newTopic("purge", 1);

	private final String letters = this.topic + "-dlq";

	@Test
	void purgeWaitsForTheListenerUnlessItIsToldToIgnoreIt() {
		try (LetterDesk desk = LetterDesk.of(app(Failures.class, Audit.class).logging("io.queuestarter", Level.WARN))) {
			QueueApp app = desk.app();
			Http http = Http.actuator(app);
			listenerOf(app).stop();
			deadLetter(8);
			assertThat(http.post("queuedlq/" + Charges.ID, Map.of("action", "purge")).at("/plan/unseenByListener"))
				.isEqualTo("8");

			DeadLetterJobs jobs = app.bean(DeadLetterJobs.class);
			String cancelled = startWaitingPurge(jobs, app);
			jobs.cancel(cancelled, "ops");
			assertThat(endOf(jobs, cancelled).status()).isEqualTo(JobStatus.CANCELLED);
			assertThat(deleted(app)).isZero();

			String waiting = startWaitingPurge(jobs, app);
			listenerOf(app).start();
			assertThat(endOf(jobs, waiting).status()).isEqualTo(JobStatus.COMPLETED);
			assertThat(app.bean(Failures.class).calls).hasSize(8);
			assertThat(deleted(app)).isEqualTo(8);

			listenerOf(app).stop();
			Broker.send(this.topic, null, "unseen");
			QueueApp.eventually().until(() -> Broker.committedSum(this.topic, this.topic) == 9);
			assertThat(http.post("queuedlq/" + Charges.ID, Map.of("action", "merge", "ignoreListener", true)).status())
				.isEqualTo(400);
			desk.run(Map.of("action", "purge", "ignoreListener", true));
			assertThat(deleted(app)).isEqualTo(9);
			assertThat(app.bean(Audit.class).ignoring).containsExactly("QUEUE_JOB_STARTED");
			assertThat(app.log().texts(Level.WARN)).anyMatch((line) -> line.endsWith("may never get: up to 1"));
		}
	}

	@Test
	void purgeFailsIfTheListenerOfAnotherInstanceStalls() {
		try (QueueApp app = app(Failures.class).start()) {
			listenerOf(app).stop();
			deadLetter(2);
		}
		try (QueueApp app = app().start()) {
			JumpingClock clock = new JumpingClock(new AtomicLong());
			DeadLetterJobs jobs = new DeadLetterJobs(KafkaCluster::newConsumer, "other",
					new MergeRules(3, Duration.ofDays(1)), List.of(), clock);
			jobs.start();
			String id = startWaitingPurge(jobs, app);

			clock.aheadNanos().set(Duration.ofMinutes(1).toNanos());

			JobView job = endOf(jobs, id);
			assertThat(job.status()).isEqualTo(JobStatus.FAILED);
			assertThat(job.lastError()).contains(this.letters + "-0@0", this.topic + ".letters", "ignoreListener");
			assertThat(job.moved()).isZero();
			assertThat(deleted(app)).isZero();
		}
	}

	@Test
	@Variant(of = "purgeWaitsForTheListenerUnlessItIsToldToIgnoreIt")
	void lettersThatStayBehindThoseOfAnotherQueueNeedNoWait() {
		try (QueueApp neighbour = app().with("group", this.topic + "-mail").start()) {
			deadLetter(1);
			assertThat(deleted(neighbour)).isZero();
		}
		try (LetterDesk desk = LetterDesk.of(app(Failures.class))) {
			listenerOf(desk.app()).stop();
			Broker.send(this.topic, null, "unseen");
			DeadLetter.await(this.topic, 3);

			assertThat(desk.run(Map.of("action", "purge"))).isEqualTo(2);
			assertThat(deleted(desk.app())).isZero();
		}
	}

	@Test
	@Variant(of = "purgeFailsIfTheListenerOfAnotherInstanceStalls")
	void purgeFailsIfItMayNotReadTheProgressOfTheListener() {
		RigService service = RigService.on(CompanyRig.standard())
			.grant((resource, operation) -> !resource.endsWith(".letters"));
		QueueApp.Builder builder = app(Failures.class);
		service.properties().forEach(builder::with);
		try (LetterDesk desk = LetterDesk.of(builder)) {
			service.send("trip", 1);
			service.awaitCommitted(1);
			DeadLetterJobs jobs = desk.app().bean(DeadLetterJobs.class);

			assertThat(endOf(jobs, startPurge(jobs, desk.app())).lastError()).contains(service.name() + ".letters",
					"is unknown", "ignoreListener");
			assertThat(desk.run(Map.of("action", "purge", "ignoreListener", true))).isOne();
		}
	}

	private QueueApp.Builder app(Class<?>... beans) {
		return QueueApp.of(Stream.concat(Stream.of(beans), Stream.of(Declining.class)).toArray(Class<?>[]::new))
			.with("topic", this.topic);
	}

	private void deadLetter(int count) {
		Broker.sendNumbers(this.topic, 1, count);
		DeadLetter.await(this.topic, count);
	}

	private long deleted(QueueApp app) {
		TopicPartition partition = new TopicPartition(this.letters, 0);
		return app.queue(Charges.ID)
			.cluster()
			.topics()
			.offsets(List.of(partition), OffsetSpec.earliest())
			.get(partition);
	}

	private static Lifecycle listenerOf(QueueApp app) {
		return app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer(Charges.ID + "-letters");
	}

	private static String startPurge(DeadLetterJobs jobs, QueueApp app) {
		return jobs
			.start(app.queue(Charges.ID),
					new JobRequest(JobAction.PURGE, LetterFilter.NONE, JobTarget.HANDLER, 0, Long.MAX_VALUE, null, null,
							"ops", null))
			.id();
	}

	private static String startWaitingPurge(DeadLetterJobs jobs, QueueApp app) {
		String id = startPurge(jobs, app);
		JobView job = QueueApp.eventually()
			.until(() -> jobs.find(id).orElseThrow(), (view) -> view.waitsFor() != null || view.status().isEnded());
		assertThat(job.waitsFor()).as(job.status().name()).contains("dead-letter listener");
		return id;
	}

	private static JobView endOf(DeadLetterJobs jobs, String id) {
		return QueueApp.eventually().until(() -> jobs.find(id).orElseThrow(), (job) -> job.status().isEnded());
	}

	private record JumpingClock(AtomicLong aheadNanos) implements TimeSource {

		@Override
		public long nanoTime() {
			return System.nanoTime() + this.aheadNanos.get();
		}

		@Override
		public Instant now() {
			return Instant.now();
		}

	}

	static class Audit {

		final List<String> ignoring = new CopyOnWriteArrayList<>();

		@EventListener
		void keep(AuditApplicationEvent event) {
			if (event.getAuditEvent().getData().containsKey("ignoreListener")) {
				this.ignoring.add(event.getAuditEvent().getType());
			}
		}

	}

}
