package io.queuestarter.internal.engine.delivery.transaction;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;

import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.QueueException;
import io.queuestarter.delivery.RolledBackException;

/**
 * Finds transactions that PostgreSQL has aborted. After any failed statement it answers a
 * commit with a rollback, and its driver reports success.
 */
public final class HiddenRollback {

	private static final String DRIVER = "org.postgresql.core.BaseConnection";

	/**
	 * The driver knows the state without a request. Null without that driver or Spring
	 * JDBC.
	 */
	private static final @Nullable Method STATE = findState(HiddenRollback.class.getClassLoader());

	private HiddenRollback() {
	}

	private static @Nullable Method findState(ClassLoader loader) {
		return (ClassUtils.isPresent(DRIVER, loader)
				&& ClassUtils.isPresent("org.springframework.jdbc.datasource.ConnectionHolder", loader))
						? ClassUtils.getMethodIfAvailable(ClassUtils.resolveClassName(DRIVER, loader),
								"getTransactionState")
						: null;
	}

	/**
	 * Checks the connections of this thread's transaction.
	 * @throws RolledBackException if one cannot commit
	 */
	public static void checkCurrent() {
		if (STATE != null) {
			for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
				if (resource instanceof ConnectionHolder holder && holder.getConnectionHandle() != null) {
					check(holder.getConnection());
				}
			}
		}
	}

	/**
	 * Checks a connection.
	 * @param connection the connection
	 * @return {@code false} if its driver cannot tell
	 * @throws RolledBackException if it cannot commit
	 */
	public static boolean check(Connection connection) {
		try {
			if (STATE == null || !connection.isWrapperFor(STATE.getDeclaringClass())) {
				return false;
			}
			Object state = ReflectionUtils.invokeMethod(STATE, connection.unwrap(STATE.getDeclaringClass()));
			if (String.valueOf(state).equals("FAILED")) {
				throw failure();
			}
			return true;
		}
		catch (SQLException ex) {
			throw new QueueException("The state of the handler's transaction is unknown", ex);
		}
	}

	/**
	 * The failure of an attempt whose transaction the database has rolled back.
	 * @return an exception that names the fix
	 */
	public static RolledBackException failure() {
		return new RolledBackException("The database rolled the transaction back, because a statement failed whose "
				+ "exception the handler caught. Let the exception through, or avoid it, as with ON CONFLICT DO NOTHING");
	}

}
