package io.queuestarter.internal.spring.adopt;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.backoff.FixedBackOff;
import reactor.core.publisher.Mono;

import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.SpringCaches;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * With an explicit {@code ordering}, a key of an adopted listener waits for its
 * asynchronous result.
 */
class ExplicitOrderTests {

	private static final String ORDERING = "kafka-queue.listeners.rows.ordering";

	private final ApplicationContextRunner runner = SpringCaches.newRunner()
		.withUserConfiguration(AdoptionStartupTests.Application.class)
		.withPropertyValues("spring.kafka.listener.auto-startup=false", "spring.kafka.admin.auto-create=false",
				"kafka-queue.adopt=*", "topic=rows", ORDERING + "=key");

	@Test
	@Tag("broker")
	void noRowIsStale() {
		assertNoRowIsStale(OfMono.class);
	}

	@ParameterizedTest
	@ValueSource(classes = { Replying.class, OfClass.class, OfTask.class })
	@Tag("broker")
	@Variant(of = "noRowIsStale")
	void noRowIsStaleWithOtherKindsOfListener(Class<? extends Rows> type) {
		assertNoRowIsStale(type);
	}

	private static void assertNoRowIsStale(Class<? extends Rows> type) {
		String topic = topicWithRows(10);
		try (QueueApp app = app(type, topic).with(ORDERING, "key").start()) {
			Rows rows = app.bean(type);
			// The listener's concurrency is 1, but results of different keys need no
			// slot.
			awaitResults(app, 10);
			assertThat(rows.written).isEmpty();

			new ArrayList<>(rows.gates.values()).forEach((gate) -> gate.complete(null));

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 20);
			assertThat(rows.written.values()).hasSize(10).containsOnly(List.of("old", "new"));
		}
	}

	@Test
	@Tag("broker")
	@Variant(of = "noRowIsStale")
	void keyWaitsThroughTheRetriesOfTheErrorHandler() {
		String topic = topicWithRows(1);
		try (QueueApp app = app(OfMono.class, topic).with(ORDERING, "key").start()) {
			Rows rows = app.bean(OfMono.class);
			awaitResults(app, 1);

			rows.gates.get("0").completeExceptionally(new IllegalStateException("down"));

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 2);
			assertThat(rows.written.get("0"))
				.isEqualTo(ErrorHandlerSettings.seesFailedResults() ? List.of("old", "new") : List.of("new"));
		}
	}

	@Test
	@Tag("broker")
	@Variant(of = "noRowIsStale")
	void partitionIsKeptForAResultThatOutlastsAStop() {
		String topic = topicWithRows(1);
		try (QueueApp app = app(OfMono.class, topic).with(ORDERING, "key")
			.with("kafka-queue.listeners.rows.shutdown.drain-timeout", "100ms")
			.logging("io.queuestarter", Level.WARN)
			.start()) {
			Rows rows = app.bean(OfMono.class);
			awaitResults(app, 1);
			var container = app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer("rows");
			CompletableFuture<Boolean> stopped = new CompletableFuture<>();
			container.stop(() -> stopped.complete(true));
			QueueApp.eventually().until(() -> app.log().texts(Level.WARN).toString().contains("have not returned"));
			assertThat(container.isChildRunning()).isTrue();

			rows.gates.get("0").complete(null);
			QueueApp.eventually().until(() -> stopped.isDone() && !container.isChildRunning());
			container.start();

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 2);
			assertThat(rows.written.get("0")).containsExactly("old", "old", "new");
		}
	}

	@Test
	@Tag("broker")
	@Variant(of = "noRowIsStale")
	void nextCallDoesNotWaitForAMethodThatTakesAnAcknowledgment() {
		String topic = topicWithRows(1);
		try (QueueApp app = app(Acknowledging.class, topic).with(ORDERING, "key").start()) {
			Rows rows = app.bean(Acknowledging.class);

			QueueApp.eventually().untilAsserted(() -> assertThat(rows.written).containsEntry("0", List.of("new")));
			rows.gates.get("0").complete(null);
		}
	}

	@Test
	void asyncAcksFailStartup() {
		this.runner.withBean(OfMono.class)
			.withPropertyValues("spring.kafka.listener.async-acks=true")
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("ordering is 'key'", ORDERING, "Switch off asyncAcks"));
	}

	@ParameterizedTest
	@ValueSource(classes = { WithoutResult.class, OfFutures.class })
	@Variant(of = "asyncAcksFailStartup")
	void workThatCannotBeAwaitedFailsStartup(Class<?> type) {
		this.runner.withBean(type)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("ordering is 'key'", ORDERING, "a CompletableFuture"));
	}

	@Test
	@Variant(of = "asyncAcksFailStartup")
	void asyncAcksStartWithoutAnOrder() {
		this.runner.withBean(OfMono.class)
			.withPropertyValues("spring.kafka.listener.async-acks=true", ORDERING + "=unordered")
			.run((context) -> assertThat(context).hasNotFailed());
	}

	private static String topicWithRows(int rows) {
		String topic = Broker.newTopic("explicit-order", 1);
		Broker.sendAll(IntStream.range(0, rows)
			.boxed()
			.flatMap((row) -> Stream.of("old", "new")
				.map((value) -> new ProducerRecord<>(topic, Broker.bytes("" + row), Broker.bytes(value)))));
		return topic;
	}

	private static QueueApp.Builder app(Class<?> type, String topic) {
		if (type == Replying.class) {
			Broker.createTopic(topic + "-replies", 1, Map.of());
		}
		return QueueApp.of(type)
			.with("topic", topic)
			.with("kafka-queue.adopt", "rows")
			.with("spring.kafka.consumer.auto-offset-reset", "earliest");
	}

	private static void awaitResults(QueueApp app, int count) {
		QueueApp.eventually()
			.untilAsserted(
					() -> assertThat(app.queue("rows").figures().waiting()).containsEntry(WaitReason.RESULT, count));
	}

	/** The first write of each row waits for its gate. */
	abstract static class Rows {

		final Map<String, CompletableFuture<Void>> gates = new ConcurrentHashMap<>();

		final Map<String, List<String>> written = new ConcurrentHashMap<>();

		@Bean
		static DefaultErrorHandler errorHandler() {
			return new DefaultErrorHandler(new FixedBackOff(10, 1));
		}

		CompletableFuture<String> write(ConsumerRecord<String, String> row) {
			CompletableFuture<Void> gate = new CompletableFuture<>();
			if (this.gates.putIfAbsent(row.key(), gate) != null) {
				gate.complete(null);
			}
			return gate.thenApply((open) -> {
				this.written.computeIfAbsent(row.key(), (key) -> new CopyOnWriteArrayList<>()).add(row.value());
				return row.value();
			});
		}

	}

	static class OfMono extends Rows {

		@KafkaListener(id = "rows", topics = "${topic}", groupId = "${topic}")
		Mono<Void> listen(ConsumerRecord<String, String> row) {
			return Mono.fromFuture(write(row)).then();
		}

	}

	static class Replying extends Rows {

		@KafkaListener(id = "rows", topics = "${topic}", groupId = "${topic}")
		@SendTo("${topic}-replies")
		CompletableFuture<String> listen(ConsumerRecord<String, String> row) {
			return write(row);
		}

	}

	@KafkaListener(id = "rows", topics = "${topic}", groupId = "${topic}")
	static class OfClass extends Rows {

		@KafkaHandler
		CompletableFuture<String> listen(String value, ConsumerRecord<String, String> row) {
			return write(row);
		}

		@KafkaHandler
		void listen(Integer value) {
			throw new IllegalArgumentException("no text");
		}

	}

	static class OfTask extends Rows {

		@KafkaListener(id = "rows", topics = "${topic}", groupId = "${topic}")
		Future<String> listen(ConsumerRecord<String, String> row) {
			FutureTask<String> task = new FutureTask<>(row::value);
			write(row).thenRun(task);
			return task;
		}

	}

	static class Acknowledging extends Rows {

		@KafkaListener(id = "rows", topics = "${topic}", groupId = "${topic}")
		CompletableFuture<Void> listen(ConsumerRecord<String, String> row, Acknowledgment acknowledgment) {
			return write(row).thenRun(acknowledgment::acknowledge);
		}

	}

	static class WithoutResult extends Rows {

		@Async
		@KafkaListener(id = "rows", topics = "${topic}", groupId = "${topic}")
		void listen(ConsumerRecord<String, String> row) {
			write(row);
		}

	}

	static class OfFutures extends Rows {

		@KafkaListener(id = "rows", topics = "${topic}", groupId = "${topic}")
		List<CompletableFuture<String>> listen(ConsumerRecord<String, String> row) {
			return List.of(write(row));
		}

	}

}
