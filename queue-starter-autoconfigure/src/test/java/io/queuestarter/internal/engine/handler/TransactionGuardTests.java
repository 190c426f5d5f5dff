package io.queuestarter.internal.engine.handler;

import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import io.queuestarter.internal.engine.delivery.transaction.AfterCommit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for {@link TransactionGuard}.
 */
class TransactionGuardTests {

	private final List<String> settled = new ArrayList<>();

	/** A reactive transaction begins on one thread and may end on another. */
	@Test
	void reactiveTransactionDoesNotHoldBackLaterAcknowledgementsOfItsFirstThread() {
		ReactiveManager manager = new ReactiveManager();
		new TransactionGuard().postProcessAfterInitialization(manager, "manager");

		TransactionalOperator.create(manager).transactional(Mono.just("booked")).block();
		acknowledge();

		assertThat(this.settled).containsExactly("acknowledged");
	}

	/** Spring does not tell its listeners of this end. */
	@Test
	void transactionThatFailedBeforeItsCommitDoesNotHoldBackLaterAcknowledgements() {
		Manager manager = new Manager();
		new TransactionGuard().postProcessAfterInitialization(manager, "manager");
		TransactionTemplate transactions = new TransactionTemplate(manager);

		assertThatExceptionOfType(CannotCreateTransactionException.class)
			.isThrownBy(() -> transactions.executeWithoutResult((transaction) -> {
				org.springframework.transaction.support.TransactionSynchronizationManager
					.registerSynchronization(new TransactionSynchronization() {

						@Override
						public void beforeCommit(boolean readOnly) {
							throw new CannotCreateTransactionException("No connection for another transaction");
						}

					});
			}));
		acknowledge();

		assertThat(this.settled).containsExactly("acknowledged");
	}

	@Test
	void acknowledgementInANestedTransactionIsRolledBackWithIt() {
		Manager manager = new Manager();
		manager.setNestedTransactionAllowed(true);
		new TransactionGuard().postProcessAfterInitialization(manager, "manager");
		TransactionTemplate nested = new TransactionTemplate(manager);
		nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);

		new TransactionTemplate(manager).executeWithoutResult((outer) -> nested.executeWithoutResult((inner) -> {
			acknowledge();
			inner.setRollbackOnly();
		}));

		assertThat(this.settled).containsExactly("rolled back");
	}

	private void acknowledge() {
		AfterCommit.run(() -> this.settled.add("acknowledged"), () -> this.settled.add("rolled back"));
	}

	private static final class Manager extends AbstractPlatformTransactionManager {

		private boolean begun;

		@Override
		protected Object doGetTransaction() {
			return new Savepoints();
		}

		@Override
		protected boolean isExistingTransaction(Object transaction) {
			return this.begun;
		}

		@Override
		protected void doBegin(Object transaction, TransactionDefinition definition) {
			this.begun = true;
		}

		@Override
		protected void doCommit(DefaultTransactionStatus status) {
		}

		@Override
		protected void doRollback(DefaultTransactionStatus status) {
		}

		@Override
		protected void doCleanupAfterCompletion(Object transaction) {
			this.begun = false;
		}

	}

	private static final class Savepoints implements org.springframework.transaction.SavepointManager {

		@Override
		public Object createSavepoint() {
			return "savepoint";
		}

		@Override
		public void rollbackToSavepoint(Object savepoint) {
		}

		@Override
		public void releaseSavepoint(Object savepoint) {
		}

	}

	private static final class ReactiveManager extends AbstractReactiveTransactionManager {

		@Override
		protected Object doGetTransaction(TransactionSynchronizationManager synchronization) {
			return "transaction";
		}

		@Override
		protected Mono<Void> doBegin(TransactionSynchronizationManager synchronization, Object transaction,
				TransactionDefinition definition) {
			return Mono.empty();
		}

		@Override
		protected Mono<Void> doCommit(TransactionSynchronizationManager synchronization,
				GenericReactiveTransaction status) {
			return Mono.<Void>empty().publishOn(Schedulers.parallel());
		}

		@Override
		protected Mono<Void> doRollback(TransactionSynchronizationManager synchronization,
				GenericReactiveTransaction status) {
			return Mono.empty();
		}

	}

}
