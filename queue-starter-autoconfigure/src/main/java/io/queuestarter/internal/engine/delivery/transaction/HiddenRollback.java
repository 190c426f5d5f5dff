package io.queuestarter.internal.engine.delivery.transaction;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.QueueException;
import io.queuestarter.delivery.RolledBackException;

/**
 * Detects transactions that PostgreSQL has silently aborted. After any failed statement,
 * PostgreSQL answers a commit with a rollback, and its driver reports success. If the
 * handler has caught the statement's exception, its record would count as processed
 * although its work is lost. For other databases, it asks a {@link DeadlockWatch}.
 */
public final class HiddenRollback {

	private static final String DRIVER = "org.postgresql.core.BaseConnection";

	private static final String HOLDER = "org.springframework.jdbc.datasource.ConnectionHolder";

	/**
	 * The driver's method that returns the transaction state without a request. It is
	 * null without the driver or Spring JDBC.
	 */
	private static final @Nullable Method GET_TRANSACTION_STATE = findState(HiddenRollback.class.getClassLoader());

	/** Whether the application may use a database that needs a {@link DeadlockWatch}. */
	private static final boolean NEEDS_WATCH = isPresent(HOLDER)
			&& Stream.of("com.mysql.cj.jdbc.Driver", "org.mariadb.jdbc.Driver", "org.h2.Driver")
				.anyMatch(HiddenRollback::isPresent);

	private HiddenRollback() {
	}

	private static @Nullable Method findState(ClassLoader loader) {
		return (ClassUtils.isPresent(DRIVER, loader) && ClassUtils.isPresent(HOLDER, loader))
				? ClassUtils.getMethodIfAvailable(ClassUtils.resolveClassName(DRIVER, loader), "getTransactionState")
				: null;
	}

	private static boolean isPresent(String type) {
		return ClassUtils.isPresent(type, HiddenRollback.class.getClassLoader());
	}

	/** Prepares the check of a transaction that this thread has just begun. */
	public static void watchCurrent() {
		if (NEEDS_WATCH) {
			DeadlockWatch.watchCurrent();
		}
	}

	/**
	 * Checks the connections of this thread's transaction.
	 * @throws RolledBackException if a connection cannot commit
	 */
	public static void checkCurrent() {
		if (NEEDS_WATCH && DeadlockWatch.hasSeenRollback()) {
			throw new RolledBackException("The database rolled the transaction back after a deadlock or conflict, "
					+ "and the handler caught that exception. Let it through, so that the whole transaction runs again");
		}
		if (GET_TRANSACTION_STATE != null) {
			for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
				if (resource instanceof ConnectionHolder holder && holder.getConnectionHandle() != null) {
					check(holder.getConnection());
				}
			}
		}
	}

	/**
	 * Checks that the transaction of a connection can still commit.
	 * @return {@code false} if that is unknown, because the driver is not PostgreSQL's
	 * @throws RolledBackException if the transaction cannot commit
	 */
	public static boolean check(Connection connection) {
		try {
			if (GET_TRANSACTION_STATE == null || !connection.isWrapperFor(GET_TRANSACTION_STATE.getDeclaringClass())) {
				return false;
			}
			Object state = ReflectionUtils.invokeMethod(GET_TRANSACTION_STATE,
					connection.unwrap(GET_TRANSACTION_STATE.getDeclaringClass()));
			if (String.valueOf(state).equals("FAILED")) {
				throw failure();
			}
			return true;
		}
		catch (SQLException ex) {
			throw new QueueException("The state of the handler's transaction is unknown", ex);
		}
	}

	/** The failure of an attempt whose transaction the database has rolled back. */
	public static RolledBackException failure() {
		return new RolledBackException(
				"The database rolled the transaction back, because the handler called rollback(), or caught the exception "
						+ "of a statement. Let the exception through, or avoid it, as with ON CONFLICT DO NOTHING");
	}

}
