package io.queuestarter.internal.spring.inbox;

import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueInbox;

/**
 * The transaction in which the inbox stores the ids of one handler call and the handler
 * does its work. Spring ignores the isolation level of code that joins a transaction. So
 * {@link IsolationGuard} reports such code here, and it fails if it needs a stricter
 * level. <em>Worker thread only.</em>
 */
final class InboxTransaction {

	private static final String NAME = "kafka-queue-inbox";

	private static final ThreadLocal<@Nullable InboxTransaction> CURRENT = new ThreadLocal<>();

	private final PlatformTransactionManager manager;

	private final QueueInbox store;

	private final int isolation;

	private @Nullable RuntimeException isolationFailure;

	InboxTransaction(PlatformTransactionManager manager, QueueInbox store, int isolation) {
		this.manager = manager;
		this.store = store;
		this.isolation = isolation;
	}

	End run(Supplier<End> work) {
		TransactionTemplate template = new TransactionTemplate(this.manager);
		template.setName(NAME);
		template.setIsolationLevel(this.isolation);
		CURRENT.set(this);
		try {
			return Objects.requireNonNull(template.execute((transaction) -> {
				End end = work.get();
				if (end != End.COMMIT) {
					transaction.setRollbackOnly();
				}
				else if (this.isolationFailure != null) {
					// The handler has caught the exception, but its work must not
					// commit.
					throw this.isolationFailure;
				}
				return end;
			}));
		}
		finally {
			CURRENT.remove();
		}
	}

	/**
	 * The transaction of this thread, unless another has suspended it.
	 */
	static Optional<InboxTransaction> current() {
		return Optional.ofNullable(CURRENT.get())
			.filter((open) -> NAME.equals(TransactionSynchronizationManager.getCurrentTransactionName()));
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
			this.isolationFailure = new IllegalTransactionStateException(who + " needs isolation " + level
					+ ", but joins the weaker transaction of the inbox. Annotate the queue's method with "
					+ "@Transactional(isolation = Isolation." + level + ")");
			throw this.isolationFailure;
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
