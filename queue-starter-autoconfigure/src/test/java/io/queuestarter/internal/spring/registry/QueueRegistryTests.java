package io.queuestarter.internal.spring.registry;

import java.lang.management.ManagementFactory;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import javax.management.ObjectName;

import io.micrometer.core.instrument.MeterRegistry;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueException;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRegistry;
import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** Queues come and go while the application runs. */
@Tag("broker")
class QueueRegistryTests {

	private final String topic = Broker.newTopic("registry", 2);

	private final Collection<String> handled = new ConcurrentLinkedQueue<>();

	private final Hold hold = new Hold();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final Consumer<QueueRegistry.Options> own = (queue) -> queue.topics(this.topic).groupId(this.topic);

	@AfterEach
	void endThreads() {
		this.threads.shutdownNow();
	}

	@Test
	void queueHasInboxDeadLettersEndpointsAndMetersAndItsRemovalCancelsAMerge() {
		try (QueueApp app = Checkout.exposed(QueueApp.of(Database.Beans.class)).with("url", Database.h2()).start()) {
			QueueRegistry queues = app.bean(QueueRegistry.class);
			queues.putWithContext("acme", Trip.class, (trip, context) -> {
				if (context.mergeCount() > 0) {
					this.hold.await();
				}
				if (trip.cents() < 0) {
					throw new QueueRejectException("Declined");
				}
				this.handled.add(trip.card());
			}, this.own.andThen((queue) -> queue.set("inbox", "key")));
			Stream.of("visa", "visa")
				.forEach((card) -> Broker.send(this.topic, card, "{\"card\":\"visa\",\"cents\":1}"));
			Broker.send(this.topic, "bad", "{\"card\":\"amex\",\"cents\":-1}");
			awaitCommit(3);

			Http http = Http.actuator(app);
			assertThat(this.handled).containsExactly("visa");
			assertThat(http.get("queues/acme").at("/settings/inbox/source")).isEqualTo("QueueRegistry.put");
			assertThat(app.bean(MeterRegistry.class).get("kafka.queue.wait").tag("queue", "acme").timer().count())
				.isEqualTo(3);
			String job = "queuejobs/" + http
				.post("queuedlq/acme", Map.of("action", "merge", "dryRun", false, "confirm", this.topic + "-dlq"))
				.at("/job/id");
			this.hold.awaitArrived(1);

			assertThat(queues.remove("acme")).isTrue();

			QueueApp.eventually().until(() -> http.get(job).at("/status").equals("CANCELLED"));
			assertThat(List.of(http.get("queues/acme").status(), http.delete(job).status())).containsExactly(404, 409);
			queues.put("acme", Trip.class, (trip) -> this.handled.add(trip.card()), this.own);
			assertThat(http.runJob("acme", Map.of("action", "merge", "confirm", this.topic + "-dlq"))).isOne();
			assertThat(this.handled).containsExactly("visa", "amex");
		}
	}

	@Test
	void invalidReplacementLeavesTheOldQueueRunning() {
		try (QueueApp app = QueueApp.of(Nothing.class).start()) {
			QueueRegistry queues = app.bean(QueueRegistry.class);
			queues.put("acme", String.class, this.handled::add, this.own);
			Queue first = app.queue("acme");

			assertThatExceptionOfType(QueueConfigurationException.class)
				.isThrownBy(() -> queues.put("acme", String.class, this.handled::add,
						this.own.andThen((queue) -> queue.set("timeout", "0s"))))
				.withMessageContaining("timeout is PT0S, set by QueueRegistry.put");
			assertThat(app.queue("acme")).isSameAs(first);
			// These show only once the container is created or started.
			assertThatExceptionOfType(QueueConfigurationException.class)
				.isThrownBy(() -> queues.put("acme", String.class, (text) -> this.handled.add("wrong"),
						this.own.andThen((queue) -> queue.set("inbox", "record"))))
				.withMessageContaining("has no database");
			assertThatExceptionOfType(QueueException.class)
				.isThrownBy(() -> queues.put("acme", String.class, (text) -> this.handled.add("wrong"),
						this.own.andThen((queue) -> queue.consumerProperty("fetch.max.bytes", "-5"))))
				.withMessageContaining("fetch.max.bytes");

			Broker.send(this.topic, null, "one");
			awaitCommit(1);
			assertThat(this.handled).containsExactly("one");
			assertThat(app.bean(QueueRuntime.class).shares().queueCount()).isOne();
		}
	}

	@Test
	void handlerReplacesAndRemovesItsOwnQueue() {
		try (QueueApp app = QueueApp.of(Nothing.class).start()) {
			QueueRegistry queues = app.bean(QueueRegistry.class);
			queues.put("acme", String.class, (first) -> {
				queues.put("acme", String.class, (second) -> this.handled.add(second + queues.remove("acme")),
						this.own);
				this.handled.add(first);
			}, this.own);

			Broker.send(this.topic, "k", "one");
			awaitCommit(1);
			Broker.send(this.topic, "k", "two");
			awaitCommit(2);

			QueueApp.eventually().until(() -> app.bean(Queues.class).all().isEmpty());
			assertThat(this.handled).containsExactly("one", "twotrue");
		}
	}

	@Test
	void removalDrainsAlsoDuringAShutdown() {
		QueueApp app = QueueApp.of(Nothing.class).start();
		QueueRegistry queues = app.bean(QueueRegistry.class);
		queues.put("acme", String.class, (text) -> this.hold.await(), this.own);
		Broker.send(this.topic, null, "one");
		this.hold.awaitArrived(1);
		Queue queue = app.queue("acme");

		CompletableFuture<Void> closed = CompletableFuture.runAsync(app::close, this.threads);
		QueueApp.eventually().until(() -> queue.state() == QueueState.DRAINING);
		CompletableFuture<Boolean> removed = CompletableFuture.supplyAsync(() -> queues.remove("acme"), this.threads);
		QueueApp.eventually().until(() -> queues.ids().isEmpty());
		assertThat(removed).isNotDone();
		this.hold.release();

		assertThat(removed.join()).isTrue();
		closed.join();
		assertThat(Broker.committedSum(this.topic, this.topic)).isOne();
		assertThatExceptionOfType(QueueException.class)
			.isThrownBy(() -> queues.put("acme", String.class, this.handled::add, this.own));
	}

	@Test
	void shutdownWaitsForHandlersThatRemoveEachOthersQueue() {
		QueueApp app = QueueApp.of(Nothing.class).start();
		QueueRegistry queues = app.bean(QueueRegistry.class);
		Hold both = new Hold();
		Map.of("a", "b", "b", "a").forEach((id, other) -> queues.put(id, String.class, (text) -> {
			both.await();
			queues.remove(other);
			this.hold.await();
		}, (queue) -> queue.topics(this.topic).groupId(this.topic + id)));
		Broker.send(this.topic, null, "one");
		both.awaitArrived(2);
		both.release();
		this.hold.awaitArrived(1);
		RuntimeQueues changes = app.bean(RuntimeQueues.class);
		CompletableFuture<Void> stopped = new CompletableFuture<>();

		changes.stop(() -> stopped.complete(null));

		assertThat(stopped).isNotDone();
		this.hold.release();
		stopped.join();
		app.close();
		assertThat(List.of("a", "b")).allMatch((id) -> Broker.committedSum(this.topic + id, this.topic) == 1);
	}

	@Test
	void threadsOfTwoInstancesChangeAQueueUnderLoad() {
		try (QueueApp first = QueueApp.of(Nothing.class).start();
				QueueApp second = QueueApp.of(Nothing.class).start()) {
			Broker.sendNumbers(this.topic, 2, 400);
			// A consumer that is closed just as it joins delays its group by one session.
			Consumer<QueueRegistry> put = (queues) -> queues.put("acme", String.class, this.handled::add,
					this.own.andThen((queue) -> queue.set("dispatch.rate.records", 100).set("takeover-time", "6s")));

			Stream.of(first, first, second, second).map((app) -> CompletableFuture.runAsync(() -> {
				QueueRegistry queues = app.bean(QueueRegistry.class);
				for (int round = 0; round < 3; round++) {
					queues.remove("acme");
					put.accept(queues);
					int before = this.handled.size();
					QueueApp.eventually().until(() -> this.handled.size() > Math.min(before, 399));
				}
			}, this.threads)).toList().forEach(CompletableFuture::join);

			awaitCommit(400);
			assertThat(this.handled).containsAll(IntStream.range(0, 400).mapToObj(Integer::toString).toList());
			assertThat(List.of(first, second)).allMatch((app) -> app.bean(Queues.class).all().size() == 1);
		}
	}

	@Test
	@Tag("slow")
	@Variant(of = "handlerReplacesAndRemovesItsOwnQueue")
	void cyclesLeaveNoThreadClientMeterOrQueueBehind() throws Exception {
		try (QueueApp app = QueueApp.of(Nothing.class).web().start()) {
			QueueRegistry queues = app.bean(QueueRegistry.class);
			List<WeakReference<Queue>> removed = new ArrayList<>();
			int meters = 0;
			for (int cycle = 0; cycle < Effort.of(10, 30, 500); cycle++) {
				String id = "passing" + cycle;
				queues.put(id, String.class, this.handled::add,
						this.own.andThen((queue) -> queue.set("retry.side-topic", "{topic}-retry")));
				Broker.send(this.topic, null, id);
				QueueApp.eventually().until(() -> this.handled.contains(id));
				removed.add(new WeakReference<>(app.queue(id)));
				queues.remove(id);
				meters = (cycle == 0) ? app.bean(MeterRegistry.class).getMeters().size() : meters;
			}

			assertThat(this.handled).doesNotHaveDuplicates();
			assertThat(app.bean(MeterRegistry.class).getMeters()).hasSizeLessThanOrEqualTo(meters);
			assertThat(app.bean(QueueRuntime.class).shares().queueCount()).isZero();
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
					.noneMatch((thread) -> thread.getName().contains("passing")));
			assertThat(ManagementFactory.getPlatformMBeanServer()
				.queryNames(new ObjectName("kafka.*:type=app-info,*"), null)).as("open Kafka clients")
				.noneMatch((name) -> name.toString().matches(".*(passing|" + this.topic + ").*"));
			QueueApp.eventually().pollInterval(Duration.ofSeconds(2)).untilAsserted(() -> {
				System.gc();
				// Spring Kafka's container factory keeps the converter of the last one.
				assertThat(removed.subList(0, removed.size() - 1)).filteredOn((queue) -> queue.get() != null).isEmpty();
			});
		}
	}

	@Test
	void queueOfTheStartupWaitsForItAndTakesTheOperatorsSettings() {
		try (QueueApp app = QueueApp.of(Customers.class)
			.with("topic", this.topic)
			.with("kafka-queue.listeners.early.timeout", "7s")
			.with("kafka-queue.listeners.late.timeout", "8s")
			.start()) {
			app.bean(QueueRegistry.class)
				.put("late", String.class, this.handled::add,
						(queue) -> queue.topics(this.topic).groupId(this.topic + "-late").set("timeout", "1s"));
			Broker.send(this.topic, null, "one");

			awaitCommit(1);
			assertThat(app.bean(Customers.class).stateAtPut).isEqualTo(QueueState.STOPPED);
			assertThat(
					Stream.of("early", "late").map((id) -> app.queue(id).settings().properties().timeout().toSeconds()))
				.containsExactly(7L, 8L);
		}
	}

	@Test
	void queueOfAPrototypeBeanCanBeUnregisteredAndRegisteredAgain() {
		try (QueueApp app = QueueApp.of(Prototypes.class).start()) {
			KafkaListenerEndpointRegistry registry = app.bean(KafkaListenerEndpointRegistry.class);
			for (int round = 1; round <= 2; round++) {
				app.context().getBean(Prototype.class, this.topic, round + "s", this.handled);
				Broker.send(this.topic, null, "round " + round);
				awaitCommit(round);
				assertThat(app.queue("q").settings().properties().timeout()).hasSeconds(round);
				registry.getListenerContainer("q").stop();
				assertThat(app.bean(Queues.class).all()).hasSize(1);
				MessageListenerContainer container = registry.unregisterListenerContainer("q");
				if (round == 2) {
					QueueApp.eventually().until(() -> app.bean(Queues.class).all().isEmpty());
					assertThatIllegalStateException().isThrownBy(container::start).withMessageContaining("was removed");
				}
			}

			assertThat(this.handled).containsExactly("round 1", "round 2");
		}
	}

	private void awaitCommit(long records) {
		QueueApp.eventually().until(() -> Broker.committedSum(this.topic, this.topic) == records);
	}

	record Trip(String card, int cents) {
	}

	static class Nothing {

	}

	static class Customers {

		private final QueueState stateAtPut;

		Customers(QueueRegistry queues, Queues all, @Value("${topic}") String topic) {
			queues.put("early", String.class, String::length, (queue) -> queue.topics(topic).groupId(topic));
			this.stateAtPut = all.find("early").orElseThrow().state();
		}

	}

	static class Prototypes {

		@Bean
		@Scope("prototype")
		Prototype prototype(String topic, String timeout, Collection<String> handled) {
			return new Prototype(topic, timeout, handled);
		}

	}

	public record Prototype(String topic, String timeout, Collection<String> handled) {

		@QueueListener(id = "q", topics = "#{__listener.topic}", groupId = "#{__listener.topic}",
				timeout = "#{__listener.timeout}")
		void handle(String text) {
			this.handled.add(text);
		}

	}

}
