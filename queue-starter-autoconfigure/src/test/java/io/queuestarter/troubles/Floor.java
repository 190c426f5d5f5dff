package io.queuestarter.troubles;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

import org.apache.kafka.common.TopicPartition;
import org.springframework.boot.ApplicationRunner;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.util.function.ThrowingConsumer;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs a row against a plain listener and against a queue, each with servers of its own.
 */
final class Floor {

	private Floor() {
	}

	/** A queue must finish all records, and so never fewer than the plain listener. */
	static void check(Row row) throws Exception {
		try (Scene all = new Scene()) {
			Run plain = start(row, Contender.PLAIN_LISTENER, all);
			Run queue = start(row, Contender.QUEUE, all);
			int floor = plain.awaitEnd();
			assertThat(queue.awaitEnd()).as("finished").isGreaterThanOrEqualTo(floor).isEqualTo(row.records());
			assertThat(queue.deadLetters()).isZero();
			// On a slow machine, the troubles of a start can be over before the first
			// call ends.
			if (!row.isOfStart()) {
				assertThat(queue.failures).as("met the trouble").hasPositiveValue();
			}
		}
	}

	private static Run start(Row row, Contender contender, Scene all) {
		Run run = new Run(row, contender, all.closing(new Scene()));
		Broker.createTopic(run.topic + "-dlq", 1, Map.of());
		Broker.sendNumbers(run.topic, 1, row.records());
		QueueApp.Builder app = QueueApp.of((contender == Contender.PLAIN_LISTENER) ? Plain.class : Queued.class)
			.with("topic", run.topic)
			.with("spring.kafka.consumer.auto-offset-reset", "earliest")
			// Kafka's default, which sets the pace of a plain listener's retries.
			.with("spring.kafka.consumer.fetch-max-wait", "500ms")
			.prepare((context) -> {
				context.registerBean(Run.class, () -> run);
				context.registerBean(ApplicationRunner.class, () -> run.scene.runner);
			});
		all.closing(app.start());
		return run;
	}

	enum Contender {

		PLAIN_LISTENER, QUEUE

	}

	static final class Run {

		private final String topic = Broker.newTopic("trouble", 1);

		private final Set<String> finished = ConcurrentHashMap.newKeySet();

		private final AtomicInteger failures = new AtomicInteger();

		private final Row row;

		private final Contender contender;

		private final Scene scene;

		private final ThrowingConsumer<Integer> handler;

		private final CompletableFuture<Long> firstNanos;

		private volatile long lastNanos;

		Run(Row row, Contender contender, Scene scene) {
			this.row = row;
			this.contender = contender;
			this.scene = scene;
			this.handler = row.handler().apply(scene);
			this.firstNanos = scene.firstCall.thenApply((none) -> System.nanoTime());
		}

		void handle(String number) throws Exception {
			this.scene.firstCall.complete(null);
			try {
				this.handler.acceptWithException(Integer.valueOf(number));
				this.finished.add(number);
			}
			catch (Exception ex) {
				this.failures.incrementAndGet();
				throw ex;
			}
			finally {
				this.lastNanos = System.nanoTime();
			}
		}

		/** Returns the number of finished records. */
		int awaitEnd() {
			QueueApp.eventually().atMost(Duration.ofMinutes(3)).until(this::hasEnded);
			System.out.printf("Floor: %s: %s finished %d of %d in %.1f s, with %d failed calls%n", this.row,
					this.contender, this.finished.size(), this.row.records(),
					(this.lastNanos - this.firstNanos.join()) / 1e9, this.failures.get());
			return this.finished.size();
		}

		private boolean hasEnded() {
			return Broker.committedOffset(this.topic, this.topic, 0) == this.row.records()
					&& (this.contender == Contender.PLAIN_LISTENER
							|| this.finished.size() + deadLetters() >= this.row.records());
		}

		long deadLetters() {
			return Broker.end(new TopicPartition(this.topic + "-dlq", 0));
		}

	}

	record Plain(Run run) {

		@KafkaListener(topics = "${topic}", groupId = "${topic}")
		void handle(String number) throws Exception {
			this.run.handle(number);
		}

	}

	record Queued(Run run) {

		@QueueListener(id = "trouble", topics = "${topic}", groupId = "${topic}")
		void handle(String number) throws Exception {
			this.run.handle(number);
		}

	}

}
