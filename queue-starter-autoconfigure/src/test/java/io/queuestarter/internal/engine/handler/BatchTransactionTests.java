package io.queuestarter.internal.engine.handler;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.CallSends;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.NoAnswers;
import io.queuestarter.testkit.Records;
import io.queuestarter.testkit.Trust;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What becomes of a batch whose handler has several transactions, or sends records.
 */
class BatchTransactionTests {

	private final NoAnswers answers = new NoAnswers();

	/** A look-up in a transaction of its own comes before the bookings. */
	@Test
	void recordWhoseTransactionWasRolledBackIsNotSettledBecauseAnotherOneCommitted() {
		List<Attempt> attempts = twoAttempts();
		Manager manager = new Manager();
		new TransactionGuard().postProcessAfterInitialization(manager, "manager");
		TransactionTemplate transactions = new TransactionTemplate(manager);
		BatchCall call = new BatchCall(attempts, this.answers, (size) -> 0, new BatchOrder(null));
		call.enter();
		try {
			transactions.executeWithoutResult((look) -> {
			});
			transactions.executeWithoutResult((book) -> {
				throw new BatchListenerFailedException("bad", 1);
			});
		}
		catch (BatchListenerFailedException ex) {
			call.failed(ex);
		}
		call.leave();

		assertThat(manager.done).containsExactly("commit", "rollback");
		assertThat(this.answers.received()).containsExactly("notReached", "failed");
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void recordThatAFailureDoesNotNameIsSettledOnlyWithItsSends(boolean isStored) {
		CompletableFuture<String> answer = new CompletableFuture<>();
		BatchCall call = new BatchCall(twoAttempts(), this.answers, (size) -> 0, new BatchOrder(null));
		call.enter();
		CallSends.track("The send", () -> answer);
		call.failed(new BatchListenerFailedException("bad", 1));
		call.leave();
		assertThat(this.answers.received()).isEmpty();

		if (isStored) {
			answer.complete("stored");
		}
		else {
			answer.completeExceptionally(new IllegalStateException("refused"));
		}

		assertThat(this.answers.received())
			.isEqualTo(isStored ? List.of("handled", "failed") : List.of("failedTogether", "failedTogether"));
	}

	/** The letter says that the work is done, so an operator would purge the record. */
	@Test
	void failedSendAfterACommitRejectsNoRecordWhoseWorkIsMissing() {
		List<Attempt> attempts = twoAttempts();
		Manager manager = new Manager();
		new TransactionGuard().postProcessAfterInitialization(manager, "manager");
		BatchCall call = new BatchCall(attempts, this.answers, (size) -> 0, new BatchOrder(null));
		call.enter();
		new TransactionTemplate(manager).executeWithoutResult((first) -> {
		});
		CallSends.track("The send", () -> CompletableFuture.failedFuture(new IllegalStateException("refused")));

		call.failed(new BatchListenerFailedException("bad", 1));
		call.leave();

		assertThat(attempts).extracting(Attempt::isDecided).containsExactly(true, false);
		assertThat(this.answers.received()).containsOnlyOnce("failed").endsWith("failedTogether");
	}

	private List<Attempt> twoAttempts() {
		Duration timeout = Duration.ofSeconds(30);
		PartitionRange range = Records.range(new Dispatcher<>(8, 0, Runnable::run, (task, slot) -> true, () -> {
		}));
		List<Attempt> attempts = new ArrayList<>();
		for (int i = 0; i < 2; i++) {
			attempts.add(Objects
				.requireNonNull(range.admit(Records.record(Records.partition(0), i, 10), RecordContext.DEFAULT, 0)
					.start(this.answers, i, new ManualClock(), timeout, Trust.circuit())));
		}
		return attempts;
	}

	private static final class Manager extends AbstractPlatformTransactionManager {

		private final List<String> done = new ArrayList<>();

		@Override
		protected Object doGetTransaction() {
			return "transaction";
		}

		@Override
		protected void doBegin(Object transaction, TransactionDefinition definition) {
		}

		@Override
		protected void doCommit(DefaultTransactionStatus status) {
			this.done.add("commit");
		}

		@Override
		protected void doRollback(DefaultTransactionStatus status) {
			this.done.add("rollback");
		}

	}

}
