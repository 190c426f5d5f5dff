package io.queuestarter.internal.engine.handler;

import org.jspecify.annotations.Nullable;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;

import io.queuestarter.internal.engine.delivery.attempt.AttemptEndedException;
import io.queuestarter.internal.engine.delivery.transaction.AfterCommit;

/**
 * Keeps a {@code @Transactional} handler from being called if its attempt has ended while
 * the transaction waited for a connection. A driver that connects often ignores the
 * interrupt. Inner transactions are left to the {@link TransactionGuard}, because Spring
 * would resume the outer one twice. <em>Thread-safe.</em>
 *
 * @param manager the manager that has this listener
 */
record LateBeginGuard(PlatformTransactionManager manager) implements TransactionExecutionListener {

	/** The call, while a transaction is beginning that it has asked for in time. */
	private static final ThreadLocal<TransactionGuard.@Nullable Call> WAITING = new ThreadLocal<>();

	@Override
	public void beforeBegin(TransactionExecution transaction) {
		TransactionGuard.Call call = TransactionGuard.current();
		WAITING.set((call != null && !call.isCutOff()) ? call : null);
	}

	@Override
	public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
		TransactionGuard.Call call = WAITING.get();
		WAITING.remove();
		if (failure == null && call != null && call.isCutOff() && transaction instanceof TransactionStatus status
				&& AfterCommit.isInOneTransaction()) {
			this.manager.rollback(status);
			throw new AttemptEndedException();
		}
	}

}
