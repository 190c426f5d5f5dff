package io.queuestarter.internal.spring.inbox;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.core.KafkaResourceHolder;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueException;
import io.queuestarter.QueueInbox;
import io.queuestarter.internal.engine.delivery.attempt.CallSends;

/**
 * The transaction in which the inbox stores the ids of one handler call and the handler
 * does its work. Spring ignores the isolation level of code that joins a transaction. So
 * {@link IsolationGuard} reports such code here, and it fails if it needs a stricter
 * level. <em>Worker thread only.</em>
 */
final class InboxTransaction {

	private static final String NAME = "kafka-queue-inbox";

	private static final ScopedValue<InboxTransaction> CURRENT = ScopedValue.newInstance();

	private final PlatformTransactionManager manager;

	private final QueueInbox store;

	private final int isolation;

	private @Nullable RuntimeException failure;

	private final List<Callable<Future<?>>> sends = new ArrayList<>();

	private int status = TransactionSynchronization.STATUS_UNKNOWN;

	InboxTransaction(PlatformTransactionManager manager, QueueInbox store, int isolation) {
		this.manager = manager;
		this.store = store;
		this.isolation = isolation;
	}

	/** Runs the work in the transaction, and after a commit the postponed sends. */
	End run(Supplier<End> work) {
		End end = execute(work);
		if (end == End.COMMIT) {
			this.status = TransactionSynchronization.STATUS_COMMITTED;
			sendAndWait();
			CallSends.current().ifPresent(CallSends::await);
		}
		return end;
	}

	private End execute(Supplier<End> work) {
		TransactionTemplate template = new TransactionTemplate(this.manager);
		template.setName(NAME);
		template.setIsolationLevel(this.isolation);
		return ScopedValue.where(CURRENT, this).call(() -> Objects.requireNonNull(template.execute((transaction) -> {
			watchCompletion();
			End end = work.get();
			if (end != End.COMMIT) {
				transaction.setRollbackOnly();
			}
			else if (this.failure != null) {
				// The handler has caught the exception, but its work must not
				// commit.
				throw this.failure;
			}
			return end;
		})));
	}

	private void watchCompletion() {
		if (TransactionSynchronizationManager.isSynchronizationActive()) {
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
				@Override
				public void afterCompletion(int completion) {
					InboxTransaction.this.status = completion;
				}
			});
		}
	}

	void fail(RuntimeException error) {
		this.failure = error;
	}

	boolean isCommitted() {
		return this.status == TransactionSynchronization.STATUS_COMMITTED;
	}

	boolean isRolledBack() {
		return this.status == TransactionSynchronization.STATUS_ROLLED_BACK;
	}

	/**
	 * Runs a step after the callbacks that the handler has registered for the time before
	 * the commit, because those are a part of its work.
	 */
	void justBeforeCommit(Runnable step) {
		if (!TransactionSynchronizationManager.isSynchronizationActive()) {
			step.run();
			return;
		}
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
			@Override
			public void beforeCommit(boolean readOnly) {
				try {
					step.run();
				}
				catch (TransactionException ex) {
					// After this type of exception, Spring would not roll back.
					throw new QueueException("The inbox could not store its ids", ex);
				}
			}
		});
	}

	void sendAfterCommit(Callable<Future<?>> send) {
		this.sends.add(send);
	}

	/** Whether sends are postponed, or a Kafka transaction commits after this one. */
	boolean hasPendingSends() {
		return !this.sends.isEmpty() || TransactionSynchronizationManager.getResourceMap()
			.values()
			.stream()
			.anyMatch(KafkaResourceHolder.class::isInstance);
	}

	/** The producer's {@code delivery.timeout.ms} limits the wait. */
	private void sendAndWait() {
		try {
			List<Future<?>> results = new ArrayList<>();
			for (Callable<Future<?>> send : this.sends) {
				results.add(send.call());
			}
			for (Future<?> result : results) {
				result.get();
			}
		}
		catch (Exception ex) {
			if (ex instanceof InterruptedException) {
				Thread.currentThread().interrupt();
			}
			throw new QueueException("A send after the commit has failed", ex);
		}
	}

	/**
	 * The transaction of this thread, unless another has suspended it.
	 */
	static Optional<InboxTransaction> current() {
		return (CURRENT.isBound() && NAME.equals(TransactionSynchronizationManager.getCurrentTransactionName()))
				? Optional.of(CURRENT.get()) : Optional.empty();
	}

	/**
	 * Whether a definition names an isolation, but would join an open transaction.
	 */
	static boolean joinsWithIsolation(TransactionDefinition wanted) {
		return wanted.getIsolationLevel() != TransactionDefinition.ISOLATION_DEFAULT
				&& wanted.getPropagationBehavior() != TransactionDefinition.PROPAGATION_REQUIRES_NEW
				&& wanted.getPropagationBehavior() != TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
	}

	/**
	 * Throws if work would run with a weaker isolation than it asks for.
	 * @param used transaction manager of the work; {@code null} if unknown
	 * @param who names the work in the error message
	 */
	void requireIsolation(@Nullable TransactionManager used, TransactionDefinition wanted, String who) {
		if ((used == null || used.equals(this.manager)) && wanted.getIsolationLevel() > actualIsolation()) {
			Isolation level = Arrays.stream(Isolation.values())
				.filter((known) -> known.value() == wanted.getIsolationLevel())
				.findAny()
				.orElseThrow();
			this.failure = new IllegalTransactionStateException(who + " needs isolation " + level
					+ ", but joins the weaker transaction of the inbox. Annotate the queue's method with "
					+ "@Transactional(isolation = Isolation." + level + ")");
			throw this.failure;
		}
	}

	private int actualIsolation() {
		if (this.isolation != TransactionDefinition.ISOLATION_DEFAULT) {
			return this.isolation;
		}
		// No common database has a weaker default.
		return (this.store instanceof JdbcInbox table) ? table.isolation()
				: TransactionDefinition.ISOLATION_READ_COMMITTED;
	}

	/** How the work wants its transaction to end. */
	enum End {

		COMMIT, ROLLBACK,

		/** Roll back and repeat the work; the handler has not run. */
		BEGIN_AGAIN

	}

}
