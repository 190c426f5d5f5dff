package io.queuestarter.internal.engine.handler;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.function.Function;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;

import io.queuestarter.internal.engine.handler.pool.CallPermits;
import io.queuestarter.internal.engine.handler.pool.ConnectionPool;
import io.queuestarter.internal.engine.handler.pool.PoolPermits;

/**
 * Makes each transaction of a handler wait for one of the {@link PoolPermits} of its
 * connection pool. It adds listeners to the application's transaction managers, which do
 * nothing on other threads than those of handlers. <em>Thread-safe.</em>
 */
/*
 * One listener comes before all others, because Spring would not tell those that the wait
 * has failed. Another comes after them, because they may use the transaction's
 * connection.
 */
public final class PoolGuard implements BeanPostProcessor {

	private static final ThreadLocal<@Nullable CallPermits> CURRENT = new ThreadLocal<>();

	private final Function<PlatformTransactionManager, Optional<ConnectionPool>> pools;

	/** The keys are weak, because an application may replace its pools. */
	private final Map<Object, PoolPermits> permits = Collections.synchronizedMap(new WeakHashMap<>());

	/**
	 * Creates a guard.
	 * @param pools finds the pool that a manager would use on the calling thread
	 */
	public PoolGuard(Function<PlatformTransactionManager, Optional<ConnectionPool>> pools) {
		this.pools = pools;
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		// One manager may be the bean of several definitions.
		if (bean instanceof ConfigurableTransactionManager configurable
				&& bean instanceof PlatformTransactionManager manager
				&& configurable.getTransactionExecutionListeners().stream().noneMatch(Acquiring.class::isInstance)) {
			List<TransactionExecutionListener> listeners = new ArrayList<>(
					configurable.getTransactionExecutionListeners());
			listeners.add(0, new Acquiring(manager));
			listeners.add(new Releasing());
			configurable.setTransactionExecutionListeners(listeners);
		}
		return bean;
	}

	/** Returns the permits that this thread's call still holds when it ends. */
	static void callEnded() {
		releaseIf((transaction) -> true);
		CURRENT.set(null);
	}

	private static void releaseIf(Predicate<TransactionExecution> hasEnded) {
		CallPermits own = CURRENT.get();
		if (own != null) {
			own.releaseIf(hasEnded);
		}
	}

	private void acquire(TransactionGuard.Call call, TransactionExecution transaction, ConnectionPool pool) {
		CallPermits own = Objects.requireNonNullElseGet(CURRENT.get(), call::newPermits);
		CURRENT.set(own);
		own.acquire(transaction, pool, this.permits.computeIfAbsent(pool.identity(), (first) -> new PoolPermits()));
	}

	private final class Acquiring implements TransactionExecutionListener {

		private final PlatformTransactionManager manager;

		Acquiring(PlatformTransactionManager manager) {
			this.manager = manager;
		}

		@Override
		public void beforeBegin(TransactionExecution transaction) {
			TransactionGuard.Call call = TransactionGuard.current();
			// A savepoint takes no connection.
			if (call != null && transaction.isNewTransaction()) {
				PoolGuard.this.pools.apply(this.manager).ifPresent((pool) -> acquire(call, transaction, pool));
			}
		}

		@Override
		public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
			CallPermits own = CURRENT.get();
			if (failure != null) {
				releaseIf(transaction::equals);
			}
			else if (own != null) {
				own.begun(transaction);
			}
		}

	}

	private static final class Releasing implements TransactionExecutionListener {

		@Override
		public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
			releaseIf(transaction::equals);
		}

		@Override
		public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
			releaseIf(transaction::equals);
		}

	}

}
