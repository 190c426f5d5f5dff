package io.queuestarter.internal.spring.jdbc;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.util.List;
import java.util.Objects;

import javax.sql.DataSource;

import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.SimpleConnectionHandle;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.engine.delivery.transaction.AfterCommit;
import io.queuestarter.internal.engine.delivery.transaction.DeadlockWatch;

/**
 * Makes a JDBC transaction a part of the JPA transaction around it, although it has begun
 * as one of its own. <em>Not thread-safe.</em>
 */
/*
 * A JDBC manager does not see a JPA transaction (see JoinableConnectionHolder), and
 * begins its own on the same connection. Its commit would store a row of the outbox, even
 * if JPA rolls back later. Showing every JPA transaction to JDBC managers would also
 * change those that never use the outbox. So only when the outbox is called, the open
 * JDBC transaction is changed: its commit does nothing, and its callbacks wait for the
 * end of the JPA transaction.
 */
final class EnclosedJdbcTransaction implements TransactionSynchronization {

	private final DataSource key;

	private final ConnectionHolder holder;

	private final Connection connection;

	private EnclosedJdbcTransaction(DataSource key, ConnectionHolder holder) {
		this.key = key;
		this.holder = holder;
		this.connection = holder.getConnection();
	}

	/**
	 * Returns whether this thread has such a transaction, and it was changed just now.
	 */
	static boolean join(DataSource key) {
		// A JDBC manager marks the holder as synchronized. If it had taken the connection
		// itself, the handle would be a simple one.
		if (TransactionSynchronizationManager.getResource(key) instanceof ConnectionHolder holder
				&& holder.isSynchronizedWithTransaction()
				&& !(DeadlockWatch.handleOf(holder) instanceof SimpleConnectionHandle)
				&& TransactionSynchronizationManager.isSynchronizationActive()
				&& TransactionSynchronizationManager.getSynchronizations()
					.stream()
					.noneMatch(EnclosedJdbcTransaction.class::isInstance)
				&& !Annotation.requiresNew() && isJpaOpen()) {
			TransactionSynchronizationManager.registerSynchronization(new EnclosedJdbcTransaction(key, holder));
			return true;
		}
		return false;
	}

	/**
	 * Asks the thread's entity managers, by reflection because JPA is optional. In a
	 * callback after the end of a JPA transaction, its connection is still bound, but
	 * nobody would commit it again.
	 */
	static boolean isJpaOpen() {
		List<Object> managers = TransactionSynchronizationManager.getResourceMap()
			.values()
			.stream()
			.filter((resource) -> resource instanceof ResourceHolderSupport holder
					&& holder.isSynchronizedWithTransaction())
			.filter((holder) -> ClassUtils.hasMethod(holder.getClass(), "getEntityManager"))
			.map((holder) -> call(holder, "getEntityManager"))
			.toList();
		return !managers.isEmpty() && managers.stream()
			.allMatch((manager) -> Boolean.TRUE.equals(call(call(manager, "getTransaction"), "isActive")));
	}

	private static Object call(Object target, String getter) {
		Method method = ClassUtils.getInterfaceMethodIfPossible(ClassUtils.getMethod(target.getClass(), getter),
				target.getClass());
		return Objects.requireNonNull(ReflectionUtils.invokeMethod(method, target));
	}

	@Override
	public void beforeCompletion() {
		List<TransactionSynchronization> callbacks = TransactionSynchronizationManager.getSynchronizations()
			.stream()
			.filter((each) -> !equals(each))
			.toList();
		TransactionSynchronizationManager.clearSynchronization();
		TransactionSynchronizationManager.initSynchronization();
		TransactionSynchronizationManager.registerSynchronization(this);
		AfterCommit.run(() -> committed(callbacks),
				() -> TransactionSynchronizationUtils.invokeAfterCompletion(callbacks, STATUS_ROLLED_BACK));
		ProxyFactory proxy = new ProxyFactory(Connection.class,
				(MethodInterceptor) (call) -> call.getMethod().getName().equals("commit") ? null : call.proceed());
		proxy.setTarget(this.connection);
		PrivateField.HELD_CONNECTION.set(this.holder, proxy.getProxy());
		// Otherwise a statement of another callback would release the proxy.
		this.holder.requested();
	}

	private static void committed(List<TransactionSynchronization> callbacks) {
		try {
			TransactionSynchronizationUtils.invokeAfterCommit(callbacks);
		}
		finally {
			TransactionSynchronizationUtils.invokeAfterCompletion(callbacks, STATUS_COMMITTED);
		}
	}

	/** From now on, further JDBC transactions join, too. */
	@Override
	public void afterCompletion(int status) {
		PrivateField.HELD_CONNECTION.set(this.holder, this.connection);
		this.holder.released();
		if (status == STATUS_COMMITTED) {
			JoinableConnectionHolder.bindWhileSuspended(this.key, this.holder);
		}
	}

	/**
	 * Reads the {@code @Transactional} of the running method, which only subclasses may.
	 */
	private static final class Annotation extends TransactionAspectSupport {

		static boolean requiresNew() {
			for (TransactionInfo info = currentTransactionInfo(); info != null; info = (TransactionInfo) PrivateField.OUTER_TRANSACTION
				.of(info)) {
				TransactionStatus status = info.getTransactionStatus();
				if (status != null && status.isNewTransaction()) {
					return info.getTransactionManager() instanceof DataSourceTransactionManager
							&& Objects.requireNonNull(info.getTransactionAttribute())
								.getPropagationBehavior() == TransactionDefinition.PROPAGATION_REQUIRES_NEW;
				}
			}
			return false;
		}

	}

}
