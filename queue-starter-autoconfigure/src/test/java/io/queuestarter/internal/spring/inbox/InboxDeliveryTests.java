package io.queuestarter.internal.spring.inbox;

import java.time.Instant;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mockito.AdditionalAnswers;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import io.queuestarter.QueueInbox;
import io.queuestarter.delivery.RolledBackException;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.mockito.Mockito.mock;

/** Which records reach the handler, and which ids commit with its work. */
class InboxDeliveryTests {

	@RegisterExtension
	final Bookings database = new Bookings();

	private final InboxCalls calls = new InboxCalls(this.database.preparedInbox(), this.database.manager);

	@Test
	void recordThatIsDeliveredAgainIsSkipped() {
		Stream.of("a", "b", "a").forEach(this::book);

		assertThat(this.database.booked()).containsExactly("a", "b");
		assertThat(this.calls.results).containsExactly("duplicate a");
	}

	@Test
	void recordWhoseHandlerThrewRunsAgain() {
		assertThatIllegalStateException().isThrownBy(() -> this.calls.deliver("a", (attempt) -> bookAndThrow("first")));
		book("a");

		assertThat(this.database.booked()).containsExactly("a");
	}

	@Test
	void recordWhoseHandlerReturnedWithoutSuccessRunsAgain() {
		for (AttemptOutcome outcome : EnumSet.complementOf(EnumSet.of(AttemptOutcome.ACKED))) {
			this.calls.deliver("a", (attempt) -> {
				this.database.book(outcome.name());
				attempt.trace().concluded(outcome, null);
			});
		}
		book("a");

		assertThat(this.database.booked()).containsExactly("a");
	}

	@Test
	void rollbackThatTheHandlerDidNotNoticeFailsTheAttempt() {
		assertThatExceptionOfType(RolledBackException.class).isThrownBy(() -> this.calls.deliver("a", (attempt) -> {
			this.database.jdbc.execute("ROLLBACK");
			this.database.book("second half");
		}));

		assertThat(this.database.booked()).isEmpty();
	}

	@Test
	void recordsWithoutTheirKeyAllRunAndCauseAWarning() {
		try (LogLines log = LogLines.of(Inbox.class.getName(), Level.WARN).withoutEarlierThreads()) {
			book("a");
			assertThat(log.texts(Level.WARN)).isEmpty();
			this.calls.deliverBatch(this.database::book, "", "");

			assertThat(log.texts(Level.WARN)).singleElement().asString().contains("has no 'key'");
		}
		assertThat(this.database.booked()).containsExactly("a", "", "");
	}

	@Test
	void batchRunsInItsOrderWithoutItsDuplicates() {
		book("b");

		this.calls.deliverBatch(this.database::book, "d", "b", "a", "c");

		assertThat(this.database.booked()).containsExactly("b", "d", "a", "c");
		assertThat(this.calls.results).containsExactly("duplicate b");
	}

	@Test
	void batchOfOnlyDuplicatesDoesNotCallTheHandler() {
		this.calls.deliverBatch(this.database::book, "a", "b");
		this.calls.deliverBatch(this.database::book, "a", "b");

		assertThat(this.database.booked()).containsExactly("a", "b");
		assertThat(this.calls.results).containsExactly("duplicate a", "duplicate b");
	}

	@Test
	void secondRecordOfABatchWithTheSameIdWaitsForALaterCall() {
		this.calls.deliverBatch((key) -> this.calls.results.add("ran " + key), "a", "a", "b");

		assertThat(this.calls.results).containsExactly("ran a", "ran b", "notReached a");
	}

	@Test
	void failedBatchCountsNoneOfItsRecordsAsProcessed() {
		assertThatIllegalStateException().isThrownBy(() -> this.calls.deliverBatch(this::bookAndThrow, "a", "a", "b"));

		assertThat(this.calls.results).containsExactly("undone", "notReached a");
		assertThat(this.database.booked()).isEmpty();
		assertThat(this.database.ids()).isEmpty();
	}

	@Test
	void storeOfTheApplicationDecidesWhichRecordsAreNew() {
		InboxCalls own = new InboxCalls(new OwnStore(new HashSet<>()), this.database.manager);

		own.deliverBatch(this.database::book, "a");
		own.deliverBatch(this.database::book, "a", "b");

		assertThat(this.database.booked()).containsExactly("a", "b");
		assertThat(own.results).containsExactly("duplicate a");
	}

	@Test
	void recordWhoseCallbackFailsAfterTheCommitIsNeverSkipped() {
		this.calls.deliverBatch(this::bookAndFailAfterCommit, "a", "b");

		this.calls.deliverBatch(this.database::book, "a", "b", "c");
		this.calls.deliver(InboxCalls.record(7, "a"), (sameKey) -> this.database.book("again"));

		assertThat(this.database.booked()).containsExactly("a", "b", "c");
		assertThat(this.calls.results).containsExactly("failed a", "failed b", "failed a", "failed b", "duplicate a");
	}

	@Test
	void storeOfTheApplicationAlsoRemembersAFailureAfterTheCommit() {
		InboxCalls own = new InboxCalls(new OwnStore(new HashSet<>()), this.database.manager);
		own.deliverBatch(this::bookAndFailAfterCommit, "a");
		own.deliverBatch(this.database::book, "b");

		own.attemptNumber = 2;
		own.deliverBatch(this.database::book, "a", "b");

		assertThat(own.results).containsExactly("failed a", "failed a", "duplicate b");
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void storeOfTheApplicationNeverSkipsARecordThatCommittedOnTheWayAndFailed(boolean losesDatabase) {
		InboxCalls own = callsOfOwnTable();

		assertThatIllegalStateException().isThrownBy(() -> own.deliver("a", (attempt) -> {
			this.database.jdbc.execute("COMMIT");
			this.database.isDown = losesDatabase;
			throw new IllegalStateException("Declined");
		}));
		this.database.isDown = false;
		own.results.clear();
		own.attemptNumber = 2;
		own.deliverBatch(this.database::book, "a");

		assertThat(own.results).containsExactly("failed a");
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void storeOfTheApplicationRetriesARecordThatWasRolledBack(boolean losesDatabase) {
		InboxCalls own = callsOfOwnTable();

		assertThatIllegalStateException().isThrownBy(() -> own.deliver("a", (attempt) -> {
			this.database.isDown = losesDatabase;
			bookAndThrow("first");
		}));
		this.database.isDown = false;
		own.attemptNumber = 2;
		own.deliverBatch(this.database::book, "a");
		own.deliverBatch(this.database::book, "a");

		assertThat(this.database.booked()).containsExactly("a");
		assertThat(own.results).containsExactly("duplicate a");
	}

	private InboxCalls callsOfOwnTable() {
		return new InboxCalls(mock(QueueInbox.class, AdditionalAnswers.delegatesTo(this.database.preparedInbox())),
				this.database.manager);
	}

	/** What another instance finds during the send is what a crash would leave. */
	@Test
	void recordIsNoDuplicateUntilItsSendsAreDone() {
		InboxCalls other = new InboxCalls(this.database.preparedInbox(), this.database.manager);

		this.calls.deliver("a", (attempt) -> Inbox.sendAfterCommit(() -> {
			other.deliverBatch(this.database::book, "a");
			return CompletableFuture.completedFuture("sent");
		}));
		other.deliverBatch(this.database::book, "a");

		assertThat(other.results).containsExactly("failed a", "duplicate a");
		assertThat(this.database.ids()).hasSize(1);
	}

	private void bookAndFailAfterCommit(Object payment) {
		this.database.book(payment);
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
			@Override
			public void afterCommit() {
				throw new IllegalStateException("No receipt");
			}
		});
	}

	private void book(String key) {
		this.calls.deliver(key, (attempt) -> this.database.book(key));
	}

	private void bookAndThrow(Object payment) {
		this.database.book(payment);
		throw new IllegalStateException("Declined");
	}

	private record OwnStore(Set<String> known) implements QueueInbox {

		@Override
		public Set<String> add(Set<String> ids) {
			return ids.stream().filter(this.known::add).collect(Collectors.toSet());
		}

		@Override
		public int removeBefore(Instant time) {
			return 0;
		}

	}

}
