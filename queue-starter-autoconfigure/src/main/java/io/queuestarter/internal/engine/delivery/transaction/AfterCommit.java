package io.queuestarter.internal.engine.delivery.transaction;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Acknowledges a record after the surrounding transaction has committed. Otherwise, a
 * rollback would undo the handler's work although the offset is committed.
 */
/*
 * Two mechanisms report the end of a transaction. TransactionGuard, a listener of the
 * transaction managers, calls begun() and ended(). That covers a KafkaTransactionManager,
 * whose transactions have no synchronization. A TransactionSynchronization covers the
 * managers that have no listener.
 *
 * A nested transaction relies on the listener. It shares the synchronization of its outer
 * transaction, which does not report a rollback of the nested one.
 */
public final class AfterCommit {

	/** Open transactions of the thread, the innermost first. */
	private static final ThreadLocal<ArrayDeque<OpenTransaction>> OPEN = ThreadLocal.withInitial(ArrayDeque::new);

	private AfterCommit() {
	}

	/**
	 * Runs the acknowledgement now, or after the commit if this thread has a transaction.
	 * @param acknowledgement settles the record
	 * @param rolledBack runs instead if the transaction was rolled back or its outcome is
	 * unknown
	 */
	public static void run(Runnable acknowledgement, Runnable rolledBack) {
		PendingAcknowledgement pending = new PendingAcknowledgement(acknowledgement, rolledBack);
		OpenTransaction innermost = innermost();
		// A synchronization would miss the rollback of a nested transaction, and needs
		// an active transaction that supports it. In these cases, only the listener is
		// used.
		if ((innermost != null && innermost.transaction.isNested())
				|| !TransactionSynchronizationManager.isSynchronizationActive()
				|| !TransactionSynchronizationManager.isActualTransactionActive()) {
			pending.runOrDefer();
			return;
		}
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCompletion(int status) {
				if (status == STATUS_COMMITTED) {
					pending.runOrDefer();
				}
				else {
					rolledBack.run();
				}
			}

		});
	}

	/** Notes that a transaction has begun on this thread. */
	public static void begun(TransactionExecution transaction) {
		OPEN.get().push(new OpenTransaction(transaction, new ArrayList<>(), new AtomicBoolean()));
	}

	/**
	 * Notes that a transaction of this thread has ended. After a commit, its
	 * acknowledgements run, or wait for the next outer transaction.
	 * @param committed whether the transaction is known to have committed
	 */
	public static void ended(TransactionExecution transaction, boolean committed) {
		ArrayDeque<OpenTransaction> open = OPEN.get();
		OpenTransaction ended = open.stream()
			.filter((candidate) -> candidate.transaction == transaction)
			.findFirst()
			.orElse(null);
		if (ended == null) {
			return;
		}
		open.remove(ended);
		if (open.isEmpty()) {
			OPEN.remove();
		}
		for (PendingAcknowledgement pending : ended.acknowledgements) {
			if (committed) {
				pending.runOrDefer();
			}
			else {
				pending.rolledBack.run();
			}
		}
	}

	/**
	 * Returns the innermost open transaction. Completed transactions whose end was never
	 * reported are removed and count as rolled back, because they would hold back all
	 * later records of this thread. That happens if a callback before the commit fails
	 * with a {@code TransactionException}.
	 */
	private static @Nullable OpenTransaction innermost() {
		ArrayDeque<OpenTransaction> open = OPEN.get();
		OpenTransaction innermost = open.peek();
		while (innermost != null && innermost.transaction.isCompleted()) {
			open.remove();
			innermost.acknowledgements.forEach((pending) -> pending.rolledBack.run());
			innermost = open.peek();
		}
		if (innermost == null) {
			OPEN.remove();
		}
		return innermost;
	}

	/** Whether this thread has exactly one open transaction. */
	public static boolean isInOneTransaction() {
		return innermost() != null && OPEN.get().size() == 1;
	}

	/** Notes that a transaction of this thread begins its commit. */
	public static void committing(TransactionExecution transaction) {
		OpenTransaction innermost = innermost();
		if (innermost != null && innermost.transaction == transaction) {
			innermost.isCommitting.set(true);
		}
	}

	/**
	 * Whether the caller is an {@code afterCommit} callback of this thread's transaction,
	 * which Spring still shows as active. The outbox refuses records then, because it is
	 * too late to commit them. Only the call stack distinguishes such a callback from
	 * JPA's last flush during the commit.
	 */
	public static boolean isInAfterCommitCallback() {
		OpenTransaction innermost = innermost();
		return innermost != null && innermost.isCommitting.get()
				&& StackWalker.getInstance()
					.walk((frames) -> frames.map(StackWalker.StackFrame::getMethodName)
						.takeWhile((method) -> !method.equals("processCommit"))
						.anyMatch("invokeAfterCommit"::equals));
	}

	private record OpenTransaction(TransactionExecution transaction, List<PendingAcknowledgement> acknowledgements,
			AtomicBoolean isCommitting) {

	}

	private record PendingAcknowledgement(Runnable acknowledgement, Runnable rolledBack) {

		/**
		 * Attaches the acknowledgement to the innermost open transaction, or runs it if
		 * there is none.
		 */
		void runOrDefer() {
			OpenTransaction open = innermost();
			if (open != null) {
				open.acknowledgements.add(this);
			}
			else {
				this.acknowledgement.run();
			}
		}

	}

}
