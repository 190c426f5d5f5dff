package io.queuestarter.internal.engine.handler;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;

import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.util.ClassUtils;

import io.queuestarter.internal.engine.delivery.attempt.CallSends;
import io.queuestarter.internal.engine.delivery.transaction.AfterCommit;
import io.queuestarter.internal.engine.delivery.transaction.HiddenRollback;
import io.queuestarter.internal.engine.handler.pool.CallPermits;

/**
 * Prevents a handler's transaction from committing after its attempt has timed out or was
 * cancelled. The record may run again, and a commit would then duplicate the work. The
 * guard also fails attempts whose transaction is rolled back without an exception. It
 * adds itself as a listener to the application's transaction managers, and passes their
 * events on to {@link AfterCommit}, {@link CallSends}, {@link LateSends} and
 * {@link SendTransaction}. <em>Thread-safe.</em>
 */
/*
 * Rollback rules are not enough, because an interrupted handler may return normally.
 */
public final class TransactionGuard implements TransactionExecutionListener, BeanPostProcessor {

	private static final ThreadLocal<@Nullable Call> CURRENT = new ThreadLocal<>();

	/** Whether the application has a transaction manager. */
	private static volatile boolean hasTransactionManager;

	/** Sets the handler call that the calling thread runs, or {@code null}. */
	static void set(@Nullable Call call) {
		if (hasTransactionManager) {
			CURRENT.set(call);
			if (call == null) {
				PoolGuard.callEnded();
			}
		}
	}

	/** The handler call that the calling thread runs, or {@code null}. */
	static @Nullable Call current() {
		return CURRENT.get();
	}

	/**
	 * Whether the transaction of a {@code @Transactional} method that has just returned
	 * was rolled back. Spring names such a transaction after its method. So a rollback in
	 * another method, or in a {@code TransactionTemplate}, does not count.
	 */
	static boolean isRolledBack(Object bean, Method method) {
		Call call = hasTransactionManager ? CURRENT.get() : null;
		String name = (call != null) ? call.rolledBackName : null;
		return name != null
				&& name.equals(ClassUtils.getQualifiedMethodName(method, AopProxyUtils.ultimateTargetClass(bean)));
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		if (bean instanceof ConfigurableTransactionManager manager) {
			// The application's list may be immutable.
			List<TransactionExecutionListener> others = new ArrayList<>(manager.getTransactionExecutionListeners());
			// Spring Boot has added this bean to its own manager. A second guard would
			// count each transaction twice, so that none would be the outermost.
			others.removeIf((listener) -> listener instanceof TransactionGuard || listener instanceof LateBeginGuard);
			manager.setTransactionExecutionListeners(others);
			manager.addListener(this);
			if (bean instanceof PlatformTransactionManager blocking) {
				manager.addListener(new LateBeginGuard(blocking));
			}
			hasTransactionManager = true;
		}
		return bean;
	}

	@Override
	public void beforeBegin(TransactionExecution transaction) {
		if (transaction instanceof TransactionStatus) {
			SendTransaction.suspendFor(transaction);
		}
	}

	@Override
	public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
		if (failure != null) {
			SendTransaction.resumeAfter(transaction);
		}
		// Reactive transactions are not tracked, because they may end on another thread.
		if (failure == null && transaction instanceof TransactionStatus) {
			AfterCommit.begun(transaction);
			Call call = CURRENT.get();
			sendsAround(transaction).ifPresent(CallSends::begun);
			LateSends.begun(transaction);
			if (needsRollbackCheck(call, transaction)) {
				HiddenRollback.watchCurrent();
			}
		}
	}

	@Override
	public void beforeCommit(TransactionExecution transaction) {
		Call call = CURRENT.get();
		LateSends.beforeCommit(transaction);
		// This may wait, so the timeout is checked afterwards.
		sendsAround(transaction).ifPresent((sends) -> sends.beforeCommit(transaction));
		if (call != null && call.isCutOff()) {
			throw new CancellationException("The attempt timed out or was cancelled; its transaction is rolled back");
		}
		if (needsRollbackCheck(call, transaction)) {
			HiddenRollback.checkCurrent();
		}
		AfterCommit.committing(transaction);
	}

	/**
	 * The sends of this thread's handler, for an outermost transaction that may write.
	 */
	private static Optional<CallSends> sendsAround(TransactionExecution transaction) {
		return CallSends.current()
			.filter((sends) -> transaction instanceof TransactionStatus && !transaction.isReadOnly()
					&& AfterCommit.isInOneTransaction());
	}

	private static boolean needsRollbackCheck(@Nullable Call call, TransactionExecution transaction) {
		return call != null && !call.allowsHiddenRollback && !transaction.isReadOnly();
	}

	@Override
	public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
		ended(transaction, failure == null);
	}

	@Override
	public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
		ended(transaction, false);
	}

	private static void ended(TransactionExecution transaction, boolean committed) {
		LateSends.ended(transaction);
		SendTransaction.resumeAfter(transaction);
		CallSends.current().ifPresent((sends) -> sends.ended(transaction, committed));
		AfterCommit.ended(transaction, committed);
		Call call = CURRENT.get();
		if (call != null) {
			call.rolledBackName = committed ? null : transaction.getTransactionName();
			call.transactionEnded(committed);
		}
	}

	/**
	 * Turns off the {@link HiddenRollback} check for the rest of this thread's call. As
	 * for a plain {@code @KafkaListener}, it is then no failure if the database silently
	 * rolls back instead of committing.
	 */
	public static void allowHiddenRollback() {
		Call call = hasTransactionManager ? CURRENT.get() : null;
		if (call != null) {
			call.allowsHiddenRollback = true;
		}
	}

	/**
	 * Runs a transaction of the queue itself, which waits for no permit and may commit
	 * after a timeout.
	 */
	public static void runUnguarded(Runnable transaction) {
		Call call = CURRENT.get();
		CallSends sends = CallSends.OF_HANDLER.get();
		CURRENT.remove();
		CallSends.OF_HANDLER.remove();
		try {
			transaction.run();
		}
		finally {
			CURRENT.set(call);
			CallSends.OF_HANDLER.set(sends);
		}
	}

	/**
	 * A handler call that may use transactions.
	 */
	abstract static class Call {

		/** Worker thread only; name of its last transaction, if that was rolled back. */
		private @Nullable String rolledBackName;

		/** Worker thread only. */
		private boolean allowsHiddenRollback;

		/** Whether all its attempts were ended by a timeout or cancellation. */
		abstract boolean isCutOff();

		/** Whether the handler has asked for a retry, or has rejected its record. */
		boolean hasReportedFailure() {
			return false;
		}

		/** Called before the first transaction that needs a connection. */
		abstract CallPermits newPermits();

		/**
		 * A transaction of this call has ended. After a rollback, a batch that fails for
		 * one record no longer counts its other records as processed.
		 */
		void transactionEnded(boolean committed) {
		}

	}

}
