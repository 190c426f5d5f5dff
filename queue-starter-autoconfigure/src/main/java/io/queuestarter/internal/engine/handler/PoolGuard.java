package io.queuestarter.internal.engine.handler;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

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
		CallPermits own = CURRENT.get();
		if (own != null) {
			own.releaseAll();
			CURRENT.set(null);
		}
	}

	private static void ended(TransactionExecution transaction) {
		CallPermits own = CURRENT.get();
		if (own != null) {
			own.ended(transaction::equals);
		}
	}

	private void acquire(TransactionGuard.Call call, TransactionExecution transaction,
			PlatformTransactionManager manager, ConnectionPool pool) {
		CallPermits own = Objects.requireNonNullElseGet(CURRENT.get(), call::newPermits);
		CURRENT.set(own);
		own.acquire(transaction, openSessionOf(manager), pool,
				this.permits.computeIfAbsent(pool.identity(), (first) -> new PoolPermits()));
	}

	/**
	 * If the thread has a resource before its transaction, the manager uses that one and
	 * leaves it open.
	 * @return whether the resource is still there, or {@code null} without one
	 */
	private static @Nullable BooleanSupplier openSessionOf(PlatformTransactionManager manager) {
		if (!(manager instanceof ResourceTransactionManager owner)) {
			return null;
		}
		Object key = owner.getResourceFactory();
		Object session = TransactionSynchronizationManager.getResource(key);
		return (session != null) ? () -> TransactionSynchronizationManager.getResource(key) == session : null;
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
				PoolGuard.this.pools.apply(this.manager)
					.ifPresent((pool) -> acquire(call, transaction, this.manager, pool));
			}
		}

		@Override
		public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
			CallPermits own = CURRENT.get();
			if (failure != null) {
				ended(transaction);
			}
			else if (own != null) {
				own.begun(transaction);
			}
		}

	}

	private static final class Releasing implements TransactionExecutionListener {

		@Override
		public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
			ended(transaction);
		}

		@Override
		public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
			ended(transaction);
		}

	}

}
