package io.queuestarter.internal.spring.letters;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.util.Assert;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobStatus;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** A dead-letter listener that lags behind a merge or purge. */
@Tag("slow")
class MergedLetterTests {

	private static final String MAIN = "letterThatWaitsForARetryIsSkippedAfterAMergeButNotAfterAPurge";

	private final String topic = Broker.newTopic("merged", 1);

	private final String letters = this.topic + "-dlq";

	@Test
	void letterThatWaitsForARetryIsSkippedAfterAMergeButNotAfterAPurge() {
		try (QueueApp app = app(Failures.class).start()) {
			Failures listener = app.bean(Failures.class);
			listener.isBroken = true;
			deadLetter("purged", "merged", "hopeless", "left");
			QueueApp.eventually().until(() -> listener.tried.size() == 4);
			app.bean(Billing.class).isRepaired = true;

			awaitEnd(app, start(app, JobAction.PURGE, JobTarget.HANDLER, 1));
			awaitEnd(app, start(app, JobAction.MERGE, JobTarget.HANDLER, 2));
			listener.isBroken = false;

			assertThat(app.bean(Billing.class).charged).containsExactly("merged");
			assertThat(callsOf(app)).containsExactlyInAnyOrder("purged 0", "hopeless 1", "left 0");
		}
	}

	/** Kafka's client needs over 100 ms to describe the group of the jobs. */
	@ParameterizedTest
	@Cases(value = "false", variants = "true")
	void listenerDoesNotAskForJobsBeforeEachCall(boolean doesJobRun) {
		try (QueueApp app = app(Failures.class).with("kafka-queue.listeners.charges-letters.dispatch.max-in-flight", 1)
			.start()) {
			MessageListenerContainer container = app.bean(KafkaListenerEndpointRegistry.class)
				.getListenerContainer(Charges.ID + "-letters");
			container.pause();
			Broker.sendAll(Stream.generate(() -> new ProducerRecord<>(this.topic, Broker.bytes("a"), Broker.bytes("a")))
				.limit(10));
			DeadLetter.await(this.topic, 10);
			Billing billing = app.bean(Billing.class);
			billing.hold = new Hold();
			billing.isRepaired = true;
			if (doesJobRun) {
				start(app, JobAction.MERGE, JobTarget.HANDLER, 1);
				billing.hold.awaitArrived(1);
			}
			List<Long> nanos = app.bean(Failures.class).nanos;

			container.resume();
			QueueApp.eventually().until(() -> nanos.size() >= 9);
			billing.hold.release();

			assertThat(
					IntStream.range(1, 9).mapToObj((call) -> Duration.ofNanos(nanos.get(call) - nanos.get(call - 1))))
				.anyMatch((gap) -> gap.toMillis() < 100);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "none", "record" })
	@Variant(of = MAIN)
	void listenerWaitsForTheLetterThatAnotherInstanceIsMergingButNotForOthers(String inbox) {
		try (QueueApp listening = app(Failures.class, Database.Beans.class).with("url", Database.h2())
			.with("kafka-queue.defaults.inbox", inbox)
			.start()) {
			MessageListenerContainer container = listening.bean(KafkaListenerEndpointRegistry.class)
				.getListenerContainer(Charges.ID + "-letters");
			container.pause();
			deadLetter("merged", "left");
			try (QueueApp merging = app().start()) {
				Billing billing = merging.bean(Billing.class);
				billing.hold = new Hold();
				billing.isRepaired = true;
				String job = start(merging, JobAction.MERGE, JobTarget.HANDLER, 1);
				billing.hold.awaitArrived(1);

				container.resume();
				QueueApp.eventually().until(() -> listening.bean(Failures.class).calls.contains("left 0"));
				billing.hold.release();
				awaitEnd(merging, job);

				assertThat(callsOf(listening)).containsExactly("left 0");
			}
		}
	}

	@Test
	@Variant(of = MAIN)
	void restartedListenerSkipsWhatWentToTheSourceOrSideTopicButNotToAnotherTopic() {
		QueueApp.Builder builder = app(Failures.class).with("kafka-queue.defaults.ordering", "partition");
		try (QueueApp app = builder.start()) {
			app.bean(Failures.class).isBroken = true;
			deadLetter("source", "side", "archived");
			app.bean(Billing.class).isRepaired = true;

			Stream.of(JobTarget.SOURCE, JobTarget.HANDLER, JobTarget.topic(Broker.newTopic("archive", 1)))
				.forEach((target) -> awaitEnd(app, start(app, JobAction.MERGE, target, 1)));
			QueueApp.eventually().until(() -> app.bean(Billing.class).charged.size() == 2);
		}

		try (QueueApp app = builder.start()) {
			assertThat(callsOf(app)).containsExactly("archived 0");
		}
	}

	@Test
	@Variant(of = MAIN)
	void letterOfACancelledMergeStillCallsTheListenerAfterAPurge() {
		try (QueueApp app = app(Failures.class).with("kafka-queue.defaults.dispatch.max-in-flight", 1).start()) {
			app.bean(Failures.class).isBroken = true;
			deadLetter("merged", "cancelled");
			Billing billing = app.bean(Billing.class);
			billing.hold = new Hold();
			billing.isRepaired = true;
			String job = start(app, JobAction.MERGE, JobTarget.HANDLER, 2);
			billing.hold.awaitArrived(1);
			DeadLetterJobs jobs = app.bean(DeadLetterJobs.class);
			QueueApp.eventually().until(() -> jobs.find(job).orElseThrow().inFlight() == 2);
			int written = Broker.records(this.letters).size();

			jobs.cancel(job, "ops");
			QueueApp.eventually().until(() -> Broker.records(this.letters).size() > written);
			billing.hold.release();
			QueueApp.eventually().until(() -> jobs.find(job).orElseThrow().status().isEnded());
			awaitEnd(app, start(app, JobAction.PURGE, JobTarget.HANDLER, 1));
			app.bean(Failures.class).isBroken = false;

			assertThat(callsOf(app)).containsExactly("cancelled 0");
		}
	}

	private QueueApp.Builder app(Class<?>... beans) {
		// The listener's next attempt comes soon after its repair.
		return QueueApp.of(Stream.concat(Stream.of(beans), Stream.of(Billing.class)).toArray(Class<?>[]::new))
			.with("topic", this.topic)
			.with("kafka-queue.defaults.retry.initial-interval", "200ms")
			.with("kafka-queue.defaults.retry.max-interval", "200ms");
	}

	/** One after the other, so that the letters have this order. */
	private void deadLetter(String... keys) {
		for (int index = 0; index < keys.length; index++) {
			Broker.send(this.topic, keys[index], keys[index]);
			DeadLetter.await(this.topic, index + 1);
		}
	}

	private static String start(QueueApp app, JobAction action, JobTarget target, int max) {
		return app.bean(DeadLetterJobs.class)
			.start(app.queue(Charges.ID),
					new JobRequest(action, LetterFilter.NONE, target, 0, max, null, null, "ops", "INC-7"))
			.id();
	}

	private static void awaitEnd(QueueApp app, String job) {
		assertThat(QueueApp.eventually()
			.until(() -> app.bean(DeadLetterJobs.class).find(job).orElseThrow(), (view) -> view.status().isEnded())
			.status()).isEqualTo(JobStatus.COMPLETED);
	}

	private List<String> callsOf(QueueApp app) {
		int end = Broker.records(this.letters).size();
		QueueApp.eventually().until(() -> Broker.committedSum(this.topic + ".letters", this.letters) == end);
		return app.bean(Failures.class).calls;
	}

	static class Billing {

		final List<String> charged = new CopyOnWriteArrayList<>();

		volatile boolean isRepaired;

		volatile Hold hold;

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
		void charge(String trip) throws InterruptedException {
			if (!this.isRepaired || trip.equals("hopeless")) {
				throw new QueueRejectException("Declined");
			}
			if (this.hold != null) {
				this.hold.await();
			}
			this.charged.add(trip);
		}

	}

	static class Failures {

		final Set<String> tried = ConcurrentHashMap.newKeySet();

		final List<String> calls = new CopyOnWriteArrayList<>();

		final List<Long> nanos = new CopyOnWriteArrayList<>();

		volatile boolean isBroken;

		@QueueDeadLetterListener(queue = Charges.ID)
		void failed(QueueDeadLetter letter) {
			this.nanos.add(System.nanoTime());
			this.tried.add(letter.key());
			Assert.state(!this.isBroken, "No such order");
			this.calls.add(letter.key() + " " + letter.mergeCount());
		}

	}

}
