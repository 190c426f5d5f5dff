package io.queuestarter;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import io.queuestarter.test.QueueSimulator;
import io.queuestarter.test.TestRecord;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * In an ordered queue, a key waits for the real end of asynchronous work. The first call
 * of each test waits for a gate, whatever happens to its result, and then writes its
 * value.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OrderedResultTests {

	/** Longer than the timeout, the grace period and the back-off together. */
	private static final Duration PAST_TIMEOUT = Duration.ofSeconds(45);

	private final Accounts accounts = new Accounts();

	private final QueueSimulator queues = QueueSimulator.of(this.accounts,
			new OrderedCoroutines(this.accounts::nextGate, this.accounts.written::add, this.accounts::blocks));

	private CompletableFuture<Void> gate;

	@BeforeEach
	void closeGate() {
		this.gate = new CompletableFuture<>();
		this.accounts.gate.set(this.gate);
		this.accounts.written.clear();
		this.accounts.isBlocked = false;
	}

	@AfterAll
	void close() {
		this.queues.close();
	}

	@ParameterizedTest
	@ValueSource(
			strings = { "future", "stage", "task", "mono", "callable", "list", "nested", "subscription", "thread" })
	void keyWaitsForTheEndOfAResultThatHasTimedOut(String shape) {
		send("results", shape);
		if (shape.equals("callable")) {
			until(() -> this.accounts.isBlocked, Duration.ZERO);
		}

		assertKeyWaitsForGate();
	}

	@ParameterizedTest
	@ValueSource(strings = { "acknowledgment", "batches", "proxied", "deferred" })
	void keyWaitsForOtherKindsOfHandler(String queue) {
		send(queue, "account");

		assertKeyWaitsForGate();
	}

	@ParameterizedTest
	@ValueSource(strings = { "suspend", "job" })
	void keyWaitsForACancelledCoroutineThatBlocks(String queue) {
		send(queue, "account");
		until(() -> this.accounts.isBlocked, Duration.ZERO);

		assertKeyWaitsForGate();
	}

	@Test
	void coroutineThatObeysItsCancellationIsRetriedAfterTheTimeout() {
		TestRecord record = this.queues.send("cooperative", "account", "1");

		this.queues.advance(PAST_TIMEOUT);

		until(() -> record.attempts() == 2, Duration.ofMillis(100));
	}

	@Test
	void keyWaitsForAFutureWhoseRecordIsSettledEarly() {
		send("results", "settled");
		this.queues.advance(PAST_TIMEOUT);
		assertThat(this.accounts.written).isEmpty();

		this.gate.complete(null);

		awaitWritten("1", "2", "3");
	}

	@Test
	void acknowledgmentThatIsRolledBackIsRetriedWithoutAWait() {
		send("rollback", "account");

		this.queues.advance(Duration.ofSeconds(1));

		assertThat(this.accounts.written).containsExactly("1", "2", "3");
	}

	@Test
	void otherKeysGetTheSlotOfAResultThatHasTimedOut() {
		this.queues.send("one-slot", "held", "1");
		this.queues.send("one-slot", "other", "2");
		this.queues.advance(Duration.ofSeconds(31));
		assertThat(this.accounts.written).containsExactly("2");

		this.gate.complete(null);

		awaitWritten("2", "1", "1");
	}

	@Test
	void unorderedQueueCancelsTheResultAndGoesOn() {
		TestRecord record = this.queues.send("unordered", "account", "1");

		this.queues.advance(PAST_TIMEOUT);

		until(this.gate::isCancelled, Duration.ZERO);
		assertThat(record.attempts()).isEqualTo(2);
	}

	@Test
	void hangingMonoIsCancelledAtMaxTimeout() {
		assertRetriedAfterAnHour(this.queues.send("results", "never", "1"));
	}

	@Test
	@Variant(of = "hangingMonoIsCancelledAtMaxTimeout")
	void missingAcknowledgmentHoldsItsKeyUntilMaxTimeout() {
		assertRetriedAfterAnHour(this.queues.send("acknowledgment", "never", "1"));
	}

	@Test
	@Variant(of = "keyWaitsForTheEndOfAResultThatHasTimedOut")
	void futureHoldsItsKeyBeyondMaxTimeout() {
		send("results", "future");
		this.queues.advance(Duration.ofMinutes(61));

		assertKeyWaitsForGate();
	}

	private void assertRetriedAfterAnHour(TestRecord record) {
		var start = this.queues.now();

		assertThat(record.awaitProcessed().attempts()).isEqualTo(2);

		assertThat(Duration.between(start, this.queues.now())).isGreaterThanOrEqualTo(Duration.ofHours(1));
	}

	private void send(String queue, String key) {
		for (String value : List.of("1", "2", "3")) {
			this.queues.send(queue, key, value);
			// The first batch has only the first record.
			this.queues.advance(Duration.ZERO);
		}
	}

	private void assertKeyWaitsForGate() {
		this.queues.advance(PAST_TIMEOUT);
		assertThat(this.accounts.written).isEmpty();

		this.gate.complete(null);

		awaitWritten("1", "1", "2", "3");
	}

	private void awaitWritten(String... values) {
		until(() -> this.accounts.written.size() >= values.length, Duration.ofMillis(200));
		assertThat(this.accounts.written).containsExactly(values);
	}

	/** Other threads need real time, and the queue's reaction needs simulated time. */
	private void until(Callable<Boolean> condition, Duration step) {
		Awaitility.await()
			.dontCatchUncaughtExceptions()
			.pollInSameThread()
			.pollInterval(Duration.ofMillis(2))
			.atMost(Duration.ofMinutes(1))
			.until(() -> {
				this.queues.advance(step);
				return condition.call();
			});
	}

	static class Accounts {

		final AtomicReference<CompletableFuture<Void>> gate = new AtomicReference<>();

		final List<String> written = new CopyOnWriteArrayList<>();

		volatile boolean isBlocked;

		CompletableFuture<Void> nextGate(String value) {
			return this.gate.getAndSet(CompletableFuture.completedFuture(null));
		}

		void blocks() {
			this.isBlocked = true;
		}

		/** The write does not depend on the future that the queue gets. */
		private CompletableFuture<Void> write(CompletableFuture<Void> open, String value) {
			return open.thenRun(() -> this.written.add(value)).copy();
		}

		@QueueListener(id = "results", topics = "results", groupId = "accounts", ordering = "key")
		Object result(String value, @Header(KafkaHeaders.RECEIVED_KEY) String shape, QueueContext context) {
			CompletableFuture<Void> open = nextGate(value);
			if (open.isDone()) {
				return write(open, value);
			}
			Runnable blocking = () -> {
				blocks();
				write(open, value).join();
			};
			return switch (shape) {
				case "stage" -> write(open, value).minimalCompletionStage();
				case "mono" -> Mono.fromFuture(write(open, value));
				case "callable" -> Mono.fromRunnable(blocking).subscribeOn(Schedulers.boundedElastic());
				case "list" -> List.of(CompletableFuture.completedFuture(value), Mono.fromFuture(write(open, value)));
				case "nested" -> Mono.just(write(open, value));
				case "subscription" -> Mono.fromFuture(write(open, value)).subscribe();
				case "never" -> Mono.never();
				case "task" -> {
					FutureTask<String> task = new FutureTask<>(() -> value);
					write(open, value).thenRun(task);
					yield task;
				}
				case "thread" -> {
					Thread thread = new Thread(blocking);
					thread.start();
					yield thread;
				}
				case "settled" -> {
					context.ack();
					yield write(open, value);
				}
				default -> write(open, value);
			};
		}

		@QueueListener(id = "acknowledgment", topics = "acknowledgment", groupId = "accounts", ordering = "key")
		void acknowledge(String value, Acknowledgment acknowledgment) {
			write(nextGate(value), value).thenRun(acknowledgment::acknowledge);
		}

		@QueueListener(id = "rollback", topics = "rollback", groupId = "accounts", ordering = "key")
		void rollBackOnce(String value, Acknowledgment acknowledgment) {
			new TransactionTemplate(new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")))
				.executeWithoutResult((transaction) -> {
					acknowledgment.acknowledge();
					if (nextGate(value).isDone()) {
						this.written.add(value);
					}
					else {
						transaction.setRollbackOnly();
					}
				});
		}

		@QueueListener(id = "batches", topics = "batches", groupId = "accounts", ordering = "key")
		CompletableFuture<Void> batch(List<String> values) {
			return nextGate(values.get(0)).thenRun(() -> this.written.addAll(values)).copy();
		}

		@QueueListener(id = "one-slot", topics = "one-slot", groupId = "accounts", ordering = "key", maxInFlight = "1")
		CompletableFuture<Void> inOneSlot(String value) {
			return write(nextGate(value), value);
		}

		@QueueListener(id = "unordered", topics = "unordered", groupId = "accounts")
		CompletableFuture<Void> unordered(String value) {
			return nextGate(value);
		}

	}

}
