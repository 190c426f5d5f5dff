package io.queuestarter.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueTemplate;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.spring.listener.container.ApplicationReadiness;
import io.queuestarter.internal.view.observe.Doctor;
import io.queuestarter.internal.view.observe.QueuesHealth;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.report.verdict.GroupSummary;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.SpringCaches;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Queues wait until the application is ready. One record is in the topic before each
 * start.
 */
@Tag("broker")
class StartWhenReadyTests {

	private final String topic = Broker.newTopic("ready", 1);

	private final Billing billing = new Billing();

	private ConfigurableApplicationContext context;

	@Test
	void queueJoinsItsGroupAfterTheRunners() {
		try (QueueApp app = withRunner(() -> {
			this.context.getBean(QueueTemplate.class).send(this.topic, "second").join();
			assertNothingRuns();
			assertThat(queue().partitions()).isEmpty();
			assertThat(this.context.getBean(Queues.class).all()).hasSize(2)
				.allMatch((queue) -> queue.state() == QueueState.STARTING);
			assertThat(this.context.getBean(QueuesHealth.class).of("billing").status()).isEqualTo("UP");
			assertThat(GroupSummary.of(this.context.getBean(Reports.class).of(queue()), queue()).verdict().text())
				.contains("is starting");
		}).prepare((created) -> created.registerBean(Letters.class)).start()) {
			QueueApp.eventually().until(() -> this.billing.trips.size() == 2);
			assertThat(app.log().textsFrom(Level.INFO)).singleElement().asString().startsWith("INFO");
		}
	}

	@Test
	@Variant(of = "queueJoinsItsGroupAfterTheRunners")
	void waitIsNoFinding() {
		// Several checks must fall into the wait.
		withRunner(() -> {
			assertNothingRuns();
			assertThat(this.context.getBean(Doctor.class).findings(queue())).isEmpty();
		}).with("kafka-queue.doctor.interval", "200ms").start().close();
	}

	@Test
	void runnerThatWaitsForAQueueDelaysItOnlyUntilTheTimeout() {
		try (QueueApp app = withRunner(this::awaitRecord).prepare((created) -> created.registerBean(Letters.class))
			.with("kafka-queue.defaults.startup.ready-timeout", "1s")
			.start()) {
			assertThat(app.log().texts(Level.WARN)).singleElement()
				.asString()
				.contains("1000 ms", "kafka-queue.defaults.startup.ready-timeout");
		}
	}

	@Test
	@Variant(of = "queueJoinsItsGroupAfterTheRunners")
	void withoutATimeoutQueuesRunBesideTheRunners() {
		withRunner(this::awaitRecord).with("kafka-queue.defaults.startup.ready-timeout", "0s").start().close();
	}

	@Test
	@Variant(of = "queueJoinsItsGroupAfterTheRunners")
	void adoptedListenerRunsBesideTheRunners() {
		Plain plain = new Plain();
		withRunner(() -> QueueApp.eventually().until(() -> plain.hasRun))
			.prepare((created) -> created.registerBean(Plain.class, () -> plain))
			.with("kafka-queue.adopt", "plain")
			.start()
			.close();
	}

	@Test
	@Variant(of = "queueJoinsItsGroupAfterTheRunners")
	void lazyApplicationWaitsForItsReadyListenersWhateverAChildAnnounces() {
		try (QueueApp app = withRunner(() -> {
			new SpringApplicationBuilder(Child.class).web(WebApplicationType.NONE).parent(this.context).run().close();
			assertThat(queue().consumers().awaitsApplication()).isTrue();
		}).with("spring.main.lazy-initialization", true)
			.prepare((created) -> created.addApplicationListener((event) -> {
				if (event instanceof ApplicationReadyEvent) {
					assertThat(queue().consumers().awaitsApplication()).isTrue();
				}
			}))
			.start()) {
			awaitRecord();
			assertThat(app.log().texts(Level.WARN)).isEmpty();
		}
	}

	@Test
	@Variant(of = "queueJoinsItsGroupAfterTheRunners")
	void managementContextDoesNotEndTheWait() {
		try (QueueApp app = withRunner(this::assertNothingRuns).web()
			.with("management.server.port", 0)
			.with("management.server.address", "localhost")
			.start()) {
			awaitRecord();
			assertThat(app.log().texts(Level.WARN)).isEmpty();
		}
	}

	@Test
	@Variant(of = "queueJoinsItsGroupAfterTheRunners")
	void runnerThatAnnouncesReadinessEndsTheWait() {
		withRunner(() -> {
			AvailabilityChangeEvent.publish(this.context, this, ReadinessState.ACCEPTING_TRAFFIC);
			awaitRecord();
		}).start().close();
	}

	@Test
	@Variant(of = "queueJoinsItsGroupAfterTheRunners")
	void queueThatARunnerStartsDoesNotWait() {
		withRunner(() -> {
			assertThat(queue().state()).isEqualTo(QueueState.STOPPED);
			container().start();
			awaitRecord();
		}).with("auto", false).start().close();
	}

	@Test
	@Variant(of = "queueJoinsItsGroupAfterTheRunners")
	void queueThatARunnerStopsStaysStoppedUntilTheContextRestarts() {
		try (QueueApp app = withRunner(() -> container().stop()).start()) {
			assertNothingRuns();
			app.context().stop();
			app.context().start();
			awaitRecord();
		}
	}

	@Test
	@Variant(of = "queueJoinsItsGroupAfterTheRunners")
	void queueThatARunnerPausesStaysPaused() {
		try (QueueApp app = withRunner(() -> container().pause()).start()) {
			QueueApp.eventually().until(() -> !app.queue("billing").partitions().isEmpty());
			assertNothingRuns();
			container().resume();
			awaitRecord();
		}
	}

	@Test
	@Variant(of = "queueJoinsItsGroupAfterTheRunners")
	void runnerThatFailsLeavesTheRecordsAlone() {
		assertThatIllegalStateException().isThrownBy(withRunner(() -> {
			throw new IllegalStateException("No cache");
		})::start).withMessage("No cache");

		assertThat(this.billing.trips).isEmpty();
	}

	@Test
	@Variant(of = "queueJoinsItsGroupAfterTheRunners")
	void runnerThatClosesTheContextStopsTheQueueWithoutAnError() {
		withRunner(() -> {
			Queue queue = queue();
			try (LogLines lines = LogLines.of("org.springframework.kafka", Level.WARN)) {
				this.context.close();
				assertThat(lines.textsFrom(Level.WARN)).isEmpty();
			}
			assertThat(queue.state()).isEqualTo(QueueState.STOPPED);
		}).start();

		assertThat(this.billing.trips).isEmpty();
	}

	@Test
	@Variant(of = "queueJoinsItsGroupAfterTheRunners")
	void contextWithoutSpringApplicationDoesNotWait() {
		Broker.send(this.topic, null, "first");
		SpringCaches.newRunner()
			.withUserConfiguration(ExistingBeansTests.Application.class)
			.withBean(Billing.class, () -> this.billing)
			.withPropertyValues("topic=" + this.topic, "spring.kafka.bootstrap-servers=" + Broker.bootstrap())
			.run((started) -> awaitRecord());
	}

	private QueueApp.Builder withRunner(Runnable runner) {
		Broker.send(this.topic, null, "first");
		return QueueApp.of()
			.with("topic", this.topic)
			.logging(ApplicationReadiness.class.getName(), Level.INFO)
			.prepare((created) -> {
				this.context = created;
				created.registerBean(Billing.class, () -> this.billing);
				created.registerBean(ApplicationRunner.class, () -> (arguments) -> runner.run());
			});
	}

	private void assertNothingRuns() {
		QueueApp.eventually().during(Duration.ofSeconds(2)).until(this.billing.trips::isEmpty);
	}

	private void awaitRecord() {
		QueueApp.eventually().until(() -> this.billing.trips.contains("first"));
	}

	private Queue queue() {
		return this.context.getBean(Queues.class).find("billing").orElseThrow();
	}

	private MessageListenerContainer container() {
		return this.context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainer("billing");
	}

	static class Billing {

		final List<String> trips = new CopyOnWriteArrayList<>();

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}", autoStartup = "${auto:true}")
		void charge(String trip) {
			this.trips.add(trip);
		}

	}

	static class Letters {

		@QueueDeadLetterListener(queue = "billing")
		void failed(QueueDeadLetter letter) {
		}

	}

	static class Plain {

		volatile boolean hasRun;

		@KafkaListener(id = "plain", topics = "${topic}", groupId = "${topic}-plain",
				properties = "auto.offset.reset=earliest")
		void read(String trip) {
			this.hasRun = true;
		}

	}

	static class Child {

	}

}
