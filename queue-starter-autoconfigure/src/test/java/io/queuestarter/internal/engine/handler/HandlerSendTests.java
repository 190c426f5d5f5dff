package io.queuestarter.internal.engine.handler;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueListener;
import io.queuestarter.QueuePartialCommitException;
import io.queuestarter.internal.engine.delivery.attempt.CallSends;
import io.queuestarter.test.QueueSimulator;
import io.queuestarter.test.TestRecord;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchRuntimeException;

/**
 * Handlers that send as the {@code QueueTemplate} does. The tests give Kafka's answers.
 */
class HandlerSendTests {

	private static final DataSource DATABASE = new DriverManagerDataSource(Database.h2());

	private static final JdbcTemplate JDBC = new JdbcTemplate(DATABASE);

	private static final JdbcTransactionManager MANAGER = new JdbcTransactionManager(DATABASE);

	private static final Handlers HANDLERS = new Handlers();

	private static QueueSimulator queues;

	@BeforeAll
	static void start() {
		JDBC.execute("CREATE TABLE debit (cents INT)");
		queues = QueueSimulator.of(MANAGER, HANDLERS);
	}

	@AfterAll
	static void stop() {
		queues.close();
	}

	@BeforeEach
	void clear() {
		JDBC.update("DELETE FROM debit");
	}

	static Stream<Named<Consumer<CompletableFuture<String>>>> unwatched() {
		return Stream.of(Named.of("nothing", (send) -> {
		}), Named.of("thenAccept", (send) -> send.thenAccept((stored) -> {
		})), Named.of("whenComplete", (send) -> send.whenComplete((stored, error) -> {
		})), Named.of("whenCompleteAsync", (send) -> send.whenCompleteAsync((stored, error) -> {
		})), Named.of("orTimeout", (send) -> send.orTimeout(1, TimeUnit.MINUTES)));
	}

	@ParameterizedTest
	@MethodSource("unwatched")
	void refusedSendFailsTheAttempt(Consumer<CompletableFuture<String>> use) {
		assertThat(attemptsOf(() -> use.accept(send(later(refusal()))))).isEqualTo(2);
	}

	static Stream<Named<Consumer<CompletableFuture<String>>>> watched() {
		return Stream.of(
				Named.of("join", (send) -> assertThatExceptionOfType(CompletionException.class).isThrownBy(send::join)),
				Named.of("handleAsync", (send) -> send.handleAsync((stored, error) -> "noted")),
				Named.of("derived", (send) -> send.thenApply(String::trim).exceptionally((error) -> "noted")),
				Named.of("composed",
						(send) -> send(stored()).thenCompose((first) -> send).exceptionally(String::valueOf)),
				Named.of("combined",
						(send) -> send(stored()).thenCombine(send, String::concat).exceptionally(String::valueOf)));
	}

	@ParameterizedTest
	@MethodSource("watched")
	void handlerThatWatchesTheSendDecidesItself(Consumer<CompletableFuture<String>> use) {
		assertThat(attemptsOf(() -> use.accept(send(later(refusal()))))).isOne();
	}

	@Test
	void sendInTheCallbackOfAnotherIsAwaited() {
		assertThat(attemptsOf(() -> send(later(stored())).thenRun(() -> send(later(refusal()))))).isEqualTo(2);
	}

	@Test
	void sendsOfOneAttemptTravelTogether() {
		assertThat(attemptsOf(() -> {
			CompletableFuture<String> first = new CompletableFuture<>();
			send(first);
			send(later(stored()).whenComplete((stored, error) -> first.complete(stored)));
		})).isOne();
	}

	@Test
	void handlerWithItsOwnTimeLimitIsNotHeldUp() {
		assertThat(attemptsOf(() -> assertThatExceptionOfType(TimeoutException.class)
			.isThrownBy(() -> send(new CompletableFuture<>()).get(1, TimeUnit.MILLISECONDS)))).isOne();
	}

	@Test
	void handlerWithAStageForItsOwnTimeLimitIsNotHeldUp() {
		CompletableFuture<String> noted = new CompletableFuture<>();
		HANDLERS.body = () -> {
			CompletableFuture<String> answer = noted.isDone() ? stored() : new CompletableFuture<>();
			CompletableFuture<String> result = send(answer).thenApply(String::trim);
			result.exceptionally((error) -> "late").thenAccept(noted::complete);
			result.orTimeout(1, TimeUnit.MILLISECONDS);
			noted.join();
		};

		assertThat(queues.send("void", "trip").awaitProcessed().attempts()).isOne();
		assertThat(noted).isCompletedWithValue("late");
	}

	@Test
	void commitOfAFilterDoesNotPreventTheRetry() {
		HANDLERS.body = () -> {
			HANDLERS.body = () -> send(stored());
			send(refusal());
		};

		assertThat(queues.send("filtered", "trip").awaitProcessed().attempts()).isEqualTo(2);
		assertThat(debits()).as("rows of the filter").isOne();
	}

	@Test
	void permanentRefusalEndsAsADeadLetterWithoutDebits() {
		HANDLERS.body = () -> debit(() -> send(refusal()));

		TestRecord record = queues.send("void", "trip").awaitDeadLettered();

		assertThat(record.reason()).isEqualTo("retries_exhausted");
		assertThat(debits()).isZero();
	}

	@Test
	void outageOfKafkaOutlastsTheAttempts() {
		List<CompletableFuture<String>> answers = new ArrayList<>();
		// Sends without an answer and refused ones take turns.
		for (int round = 0; round < 8; round++) {
			answers.add(new CompletableFuture<>());
			answers.add(CompletableFuture.failedFuture(new NotEnoughReplicasException("1 of 3")));
		}
		answers.add(stored());
		HANDLERS.body = () -> debit(() -> send(answers.remove(0)));

		queues.send("quick", "trip").awaitProcessed();

		assertThat(answers).isEmpty();
		assertThat(debits()).isOne();
	}

	static Stream<Named<Runnable>> afterTheCommit() {
		Runnable throwing = () -> CallSends.track("The send", () -> {
			throw new RecordTooLargeException("large");
		});
		return Stream.of(Named.of("in the handler", () -> {
			debit(() -> send(stored()));
			send(later(refusal()));
		}), Named.of("between two transactions", afterDebit(() -> {
			send(later(refusal()));
			debit(() -> {
			});
		})), Named.of("afterCommit", () -> debit(() -> afterCommit(() -> send(later(refusal()))))),
				Named.of("afterCommit, joined", () -> debit(() -> afterCommit(() -> send(refusal()).join()))),
				Named.of("event listener whose call throws", () -> debit(() -> afterCompletion(throwing))));
	}

	@ParameterizedTest
	@MethodSource("afterTheCommit")
	void failedSendAfterTheCommitRepeatsNoDebit(Runnable handler) {
		HANDLERS.body = handler;

		TestRecord record = queues.send("void", "trip").awaitDeadLettered();

		assertThat(record.exception()).isEqualTo(QueuePartialCommitException.class.getName());
		assertThat(debits()).isOne();
	}

	@Test
	void returnedSendAfterTheCommitIsRetried() {
		HANDLERS.returning = () -> {
			debit(() -> {
			});
			return send((debits() == 1) ? refusal() : stored());
		};

		assertThat(queues.send("returning", "trip").awaitProcessed().attempts()).isEqualTo(2);
	}

	@Test
	@Variant(of = "failedSendAfterTheCommitRepeatsNoDebit")
	void sendWithoutAnAnswerBetweenTwoTransactionsRepeatsNoDebit() {
		HANDLERS.body = afterDebit(() -> {
			send(new CompletableFuture<>());
			debit(() -> {
			});
		});

		assertThat(queues.send("quick", "trip").awaitDeadLettered().exception())
			.isEqualTo(QueuePartialCommitException.class.getName());
		assertThat(debits()).isOne();
	}

	static Stream<Named<Runnable>> retriedDespiteACommit() {
		return Stream.of(Named.of("send in a later transaction", afterDebit(() -> debit(() -> send(refusal())))),
				Named.of("other exception", afterDebit(() -> {
					send(refusal()).exceptionally(String::valueOf);
					throw new IllegalStateException("No mail server");
				})), Named.of("joined", afterDebit(() -> send(later(refusal())).join())),
				Named.of("commit that notes the failure", () -> {
					RuntimeException failure = catchRuntimeException(send(refusal())::join);
					debit(() -> {
					});
					throw failure;
				}));
	}

	@ParameterizedTest
	@MethodSource("retriedDespiteACommit")
	void otherFailuresAfterACommitAreRetried(Runnable firstAttempt) {
		assertThat(attemptsOf(firstAttempt)).isEqualTo(2);
	}

	@Test
	void acknowledgmentDoesNotHideTheFailedJoinOfACallback() {
		HANDLERS.acknowledging = (acknowledgment) -> debit(() -> {
			acknowledgment.acknowledge();
			afterCommit(() -> send(later(refusal())).join());
		});

		assertThat(queues.send("manual", "trip").awaitDeadLettered().exception())
			.isEqualTo(QueuePartialCommitException.class.getName());
		assertThat(debits()).isOne();
	}

	@Test
	void acknowledgmentCountsIfTheCallbackCatchesTheFailure() {
		HANDLERS.acknowledging = (acknowledgment) -> debit(() -> {
			acknowledgment.acknowledge();
			afterCommit(() -> assertThatExceptionOfType(CompletionException.class).isThrownBy(send(refusal())::join));
		});

		assertThat(queues.send("manual", "trip").awaitProcessed().attempts()).isOne();
	}

	@Test
	void acknowledgmentWaitsForTheSends() {
		CompletableFuture<String> answer = new CompletableFuture<>();
		HANDLERS.acknowledging = (acknowledgment) -> {
			send(answer);
			acknowledgment.acknowledge();
		};
		TestRecord record = queues.send("manual", "trip");
		HANDLERS.acknowledging = (acknowledgment) -> send(stored()).thenRun(acknowledgment::acknowledge);

		answer.completeExceptionally(new RecordTooLargeException("large"));

		assertThat(record.awaitProcessed().attempts()).isEqualTo(2);
	}

	@Test
	void acknowledgmentInATransactionWaitsForTheSendsOfItsCallbacks() {
		HANDLERS.acknowledging = (acknowledgment) -> debit(() -> {
			acknowledgment.acknowledge();
			afterCompletion(() -> send(refusal()));
		});

		assertThat(queues.send("manual", "trip").awaitDeadLettered().exception())
			.isEqualTo(QueuePartialCommitException.class.getName());
	}

	@Test
	void asynchronousHandlerWaitsForItsOtherSendsWithoutAThread() {
		CompletableFuture<String> answer = new CompletableFuture<>();
		HANDLERS.body = () -> send(answer);
		TestRecord record = queues.send("async", "trip");
		HANDLERS.body = () -> send(stored());

		answer.completeExceptionally(new RecordTooLargeException("large"));

		assertThat(record.awaitProcessed().attempts()).isEqualTo(2);
	}

	@Test
	void sendOutsideOfAHandlerKeepsItsFuture() {
		CompletableFuture<String> answer = new CompletableFuture<>();

		assertThat(send(answer)).isSameAs(answer);
	}

	/** Runs a record whose later attempts do nothing. */
	private static int attemptsOf(Runnable firstAttempt) {
		HANDLERS.body = () -> {
			HANDLERS.body = () -> {
			};
			firstAttempt.run();
		};
		return queues.send("void", "trip").awaitProcessed().attempts();
	}

	private static CompletableFuture<String> send(CompletableFuture<String> answer) {
		return CallSends.track("The send", () -> answer);
	}

	private static CompletableFuture<String> stored() {
		return CompletableFuture.completedFuture("stored");
	}

	private static CompletableFuture<String> refusal() {
		return CompletableFuture.failedFuture(new RecordTooLargeException("large"));
	}

	private static CompletableFuture<String> later(CompletableFuture<String> answer) {
		return new CompletableFuture<String>().completeOnTimeout("due", 20, TimeUnit.MILLISECONDS)
			.thenCompose((due) -> answer);
	}

	private static void debit(Runnable alsoInTransaction) {
		new TransactionTemplate(MANAGER).executeWithoutResult((transaction) -> {
			JDBC.update("INSERT INTO debit VALUES (100)");
			alsoInTransaction.run();
		});
	}

	private static Runnable afterDebit(Runnable rest) {
		return () -> {
			debit(() -> {
			});
			rest.run();
		};
	}

	private static int debits() {
		return JDBC.queryForObject("SELECT COUNT(*) FROM debit", Integer.class);
	}

	private static void afterCommit(Runnable callback) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCommit() {
				callback.run();
			}

		});
	}

	/** As a {@code @TransactionalEventListener} runs. */
	private static void afterCompletion(Runnable callback) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCompletion(int status) {
				callback.run();
			}

		});
	}

	public static class Handlers {

		Runnable body;

		Consumer<Acknowledgment> acknowledging;

		Supplier<CompletableFuture<String>> returning;

		@QueueListener(id = "void", topics = "void", groupId = "g")
		void plain(String trip) {
			this.body.run();
		}

		/** The wait for a send takes real time. */
		@QueueListener(id = "quick", topics = "quick", groupId = "g", timeout = "100ms")
		void quick(String trip) {
			this.body.run();
		}

		public RecordFilterStrategy<Object, Object> getFilter() {
			return (record) -> {
				debit(() -> {
				});
				return false;
			};
		}

		@QueueListener(id = "filtered", topics = "filtered", groupId = "g", filter = "#{__listener.filter}")
		void filtered(String trip) {
			this.body.run();
		}

		@QueueListener(id = "manual", topics = "manual", groupId = "g")
		void manual(String trip, Acknowledgment acknowledgment) {
			this.acknowledging.accept(acknowledgment);
		}

		@QueueListener(id = "returning", topics = "returning", groupId = "g")
		CompletableFuture<String> returning(String trip) {
			return this.returning.get();
		}

		@QueueListener(id = "async", topics = "async", groupId = "g")
		CompletableFuture<String> async(String trip) {
			this.body.run();
			return send(stored());
		}

	}

}
