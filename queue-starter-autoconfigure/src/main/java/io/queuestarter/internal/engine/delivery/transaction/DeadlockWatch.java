package io.queuestarter.internal.engine.delivery.transaction;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHandle;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.jdbc.datasource.SmartDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.internal.base.reflect.PrivateField;

/**
 * Notes when a statement of a handler loses a deadlock. MySQL, MariaDB and H2 then roll
 * the whole transaction back, and silently begin another. If the handler catches the
 * exception, only its later statements would commit. <em>Worker thread only.</em>
 */
/*
 * These drivers keep no trace of the rollback. A savepoint would show it, but costs two
 * requests for each transaction, and also vanishes after harmless DDL. So the watch sees
 * the exceptions themselves, through a proxy of the connection that Spring hands out.
 *
 * JPA uses its connection directly, but marks its transaction as rollback-only itself.
 */
public final class DeadlockWatch implements ConnectionHandle {

	/**
	 * SQL state and error code of the deadlock of MySQL and MariaDB, of MariaDB's
	 * conflict under snapshot isolation, and of H2's deadlock.
	 */
	private static final Set<String> ROLLBACKS = Set.of("40001/1213", "HY000/1020", "40001/40001");

	private static final Field HANDLE = accessible(PrivateField.CONNECTION_HANDLE);

	private static final Field CONNECTION = accessible(PrivateField.HELD_CONNECTION);

	private final ConnectionHandle handle;

	private @Nullable Connection target;

	private @Nullable Connection proxy;

	private boolean isRolledBack;

	private DeadlockWatch(ConnectionHandle handle) {
		this.handle = handle;
	}

	private static Field accessible(PrivateField name) {
		Field field = name.find().orElseThrow(name::missing);
		ReflectionUtils.makeAccessible(field);
		return field;
	}

	/** Watches the connections of this thread's transaction. */
	static void watchCurrent() {
		TransactionSynchronizationManager.getResourceMap().forEach((key, resource) -> {
			// A SmartDataSource would close its connection if it got a proxy back.
			if (resource instanceof ConnectionHolder holder && !(key instanceof SmartDataSource)) {
				ConnectionHandle handle = holder.getConnectionHandle();
				if (handle != null && !(handle instanceof DeadlockWatch) && !holder.isOpen()) {
					ReflectionUtils.setField(HANDLE, holder, new DeadlockWatch(handle));
					ReflectionUtils.setField(CONNECTION, holder, null);
				}
			}
		});
	}

	/** The handle that a transaction manager has given to a holder. */
	public static @Nullable ConnectionHandle handleOf(ConnectionHolder holder) {
		return (holder.getConnectionHandle() instanceof DeadlockWatch watch) ? watch.handle
				: holder.getConnectionHandle();
	}

	/** Whether the database has rolled back a watched connection of this thread. */
	static boolean hasSeenRollback() {
		return TransactionSynchronizationManager.getResourceMap()
			.values()
			.stream()
			.anyMatch((resource) -> resource instanceof ConnectionHolder holder
					&& holder.getConnectionHandle() instanceof DeadlockWatch watch && watch.isRolledBack);
	}

	@Override
	public Connection getConnection() {
		Connection current = this.handle.getConnection();
		if (this.proxy == null || current != this.target) {
			this.target = current;
			this.proxy = (Connection) proxyOf(current, ConnectionProxy.class);
		}
		return this.proxy;
	}

	@Override
	public void releaseConnection(Connection connection) {
		if (this.target != null) {
			this.handle.releaseConnection(this.target);
		}
	}

	private Object proxyOf(Object object, Class<?> type) {
		return Proxy.newProxyInstance(ConnectionProxy.class.getClassLoader(), new Class<?>[] { type },
				(self, method, arguments) -> switch (method.getName()) {
					case "equals" -> self == arguments[0];
					case "getTargetConnection" -> object;
					default -> invoke(object, method, arguments);
				});
	}

	private @Nullable Object invoke(Object object, Method method, @Nullable Object @Nullable [] arguments)
			throws Throwable {
		try {
			Object result = method.invoke(object, arguments);
			if (arguments == null && method.getName().equals("rollback")) {
				this.isRolledBack = false;
			}
			Class<?> type = method.getReturnType();
			if (result != null && type == Connection.class) {
				return (this.proxy != null) ? this.proxy : result;
			}
			// A result that is streamed reports the deadlock only while it is read.
			return (result != null && (Statement.class.isAssignableFrom(type) || type == ResultSet.class))
					? proxyOf(result, type) : result;
		}
		catch (InvocationTargetException ex) {
			if (ex.getTargetException() instanceof SQLException failure) {
				// The failure of a batch has that of its statement as a cause.
				for (Throwable each : failure) {
					this.isRolledBack |= each instanceof SQLException sql
							&& ROLLBACKS.contains(sql.getSQLState() + "/" + sql.getErrorCode());
				}
			}
			throw ex.getTargetException();
		}
	}

}
