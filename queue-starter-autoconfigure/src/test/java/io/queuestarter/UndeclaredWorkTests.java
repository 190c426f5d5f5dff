package io.queuestarter;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.transaction.PlatformTransactionManager;
import reactor.core.publisher.Mono;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Handlers return running work that their signature does not declare. The record is
 * settled only when that work has ended well.
 */
@Tag("broker")
class UndeclaredWorkTests {

	private static final Map<String, Function<Thread, Object>> SHAPES = Map.of("thread", (thread) -> thread, "array",
			(thread) -> new Thread[] { thread }, "optional", Optional::of, "nested",
			(thread) -> Map.of("work", List.of("other", Set.of(thread))), "future", CompletableFuture::completedFuture,
			"monos", (thread) -> List.of(Mono.just(thread)));

	private final String topic = Broker.newTopic("undeclared", 1);

	@ParameterizedTest
	@ValueSource(classes = { Single.class, Batches.class, WithInbox.class, Letters.class })
	void recordRunsAgainIfItsThreadDies(Class<? extends Threads> type) {
		Set<String> shapes = (type == Single.class) ? SHAPES.keySet() : Set.of("future");
		shapes.forEach((shape) -> Broker.send(this.topic, null, shape));

		try (QueueApp app = QueueApp.of(type).with("topic", this.topic).start()) {
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(app.bean(type).done).containsExactlyInAnyOrderElementsOf(shapes));
			QueueApp.eventually().until(() -> Broker.committedOffset(this.topic, this.topic, 0) == shapes.size());
		}
	}

	@Test
	void subscriptionIsAwaitedAndAThreadThatWasNeverStartedFails() {
		Stream.of("subscription", "unstarted", "own").forEach((value) -> Broker.send(this.topic, null, value));

		try (QueueApp app = QueueApp.of(Single.class).with("topic", this.topic).start()) {
			assertThat(DeadLetter.await(this.topic, 1)).extracting(DeadLetter::value).containsExactly("unstarted");
			assertThat(app.queue("work").outcomes().acknowledgedCount()).isOne();

			app.bean(Single.class).subscribed.complete("done");

			QueueApp.eventually().until(() -> Broker.committedOffset(this.topic, this.topic, 0) == 3);
		}
	}

	@Test
	@Variant(of = "recordRunsAgainIfItsThreadDies")
	void timeoutInterruptsTheThreadAlsoWithAnInbox() {
		Broker.send(this.topic, null, "hangs");

		try (QueueApp app = QueueApp.of(WithInbox.class)
			.with("topic", this.topic)
			.with("kafka-queue.defaults.timeout", "1s")
			.start()) {
			QueueApp.eventually().until(() -> app.bean(WithInbox.class).done.size() >= 2);
		}
	}

	/** The first thread of each record dies, once the queue has seen it. */
	abstract static class Threads {

		final List<String> done = new CopyOnWriteArrayList<>();

		private final Set<String> tried = ConcurrentHashMap.newKeySet();

		Object start(String shape) {
			Thread.UncaughtExceptionHandler own = (thread, error) -> this.tried.add(shape);
			Thread thread = new Thread(() -> {
				Thread self = Thread.currentThread();
				QueueApp.eventually()
					.dontCatchUncaughtExceptions()
					.until(() -> self.getUncaughtExceptionHandler() != own);
				if (!this.tried.contains(shape)) {
					throw new IllegalStateException("declined");
				}
				this.done.add(shape);
			});
			thread.setUncaughtExceptionHandler(own);
			thread.start();
			return SHAPES.get(shape).apply(thread);
		}

	}

	static class Single extends Threads {

		final CompletableFuture<String> subscribed = new CompletableFuture<>();

		@QueueListener(id = "work", topics = "${topic}", groupId = "${topic}")
		Object handle(String shape) {
			return switch (shape) {
				case "subscription" -> Mono.fromFuture(this.subscribed).subscribe();
				case "unstarted" -> new Thread(shape);
				case "own" -> Thread.currentThread();
				default -> start(shape);
			};
		}

	}

	static class Batches extends Threads {

		@QueueListener(id = "work", topics = "${topic}", groupId = "${topic}", batch = "true")
		Object[] handle(List<String> shapes) {
			return shapes.stream().map(this::start).toArray();
		}

	}

	static class WithInbox extends Threads {

		@Bean
		static DataSource dataSource() {
			return new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2).generateUniqueName(true).build();
		}

		@Bean
		static PlatformTransactionManager transactionManager(DataSource dataSource) {
			return new DataSourceTransactionManager(dataSource);
		}

		@QueueListener(id = "work", topics = "${topic}", groupId = "${topic}", inbox = "record")
		List<?> handle(String shape) {
			return List.of(shape.equals("hangs") ? hang() : start(shape));
		}

		private Thread hang() {
			Thread thread = new Thread(() -> {
				while (!Thread.interrupted()) {
					LockSupport.park();
				}
				this.done.add("interrupted");
			});
			thread.start();
			return thread;
		}

	}

	static class Letters extends Threads {

		@QueueListener(id = "work", topics = "${topic}", groupId = "${topic}")
		void handle(String shape) {
			throw new QueueRejectException("declined");
		}

		@QueueDeadLetterListener(queue = "work")
		Optional<?> refund(QueueDeadLetter letter, @Nullable String shape) {
			return Optional.of(start(shape));
		}

	}

}
