package io.queuestarter.internal.spring.jdbc;

import java.util.Objects;

import javax.sql.DataSource;

import org.springframework.core.Ordered;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import io.queuestarter.delivery.RolledBackException;

/**
 * Shows JDBC transaction managers that the connection of a JPA transaction is in a
 * transaction, so that they join it. <em>Not thread-safe.</em>
 */
/*
 * JpaTransactionManager binds its connection to the thread without marking the holder as
 * having an active transaction. A JDBC manager would therefore begin its own transaction
 * on that connection, and commit or roll back all work so far. The inbox would then keep
 * the id of a record although the handler fails.
 */
final class JoinableConnectionHolder extends ConnectionHolder implements TransactionSynchronization {

	private boolean isWatching;

	private boolean hasEnded;

	private JoinableConnectionHolder(ConnectionHolder original) {
		super(Objects.requireNonNull(original.getConnectionHandle()));
		if (original.hasTimeout()) {
			setTimeoutInMillis(original.getTimeToLiveInMillis());
		}
	}

	/**
	 * Replaces the holder that is bound to this thread for a data source, until the
	 * transaction ends. Leaves the holder of a JDBC manager alone, which is marked as
	 * synchronized.
	 */
	static void bind(DataSource key) {
		if (TransactionSynchronizationManager.getResource(key) instanceof ConnectionHolder original
				&& !(original instanceof JoinableConnectionHolder) && !original.isSynchronizedWithTransaction()
				&& TransactionSynchronizationManager.isSynchronizationActive()) {
			bindWhileSuspended(key, original).watchTransaction();
		}
	}

	/**
	 * Replaces the holder, although no callback can be added to the JPA transaction now.
	 * The callbacks are added when a JDBC manager next asks for that transaction.
	 */
	static JoinableConnectionHolder bindWhileSuspended(DataSource key, ConnectionHolder original) {
		JoinableConnectionHolder joinable = new JoinableConnectionHolder(original);
		TransactionSynchronizationManager.unbindResource(key);
		TransactionSynchronizationManager.bindResource(key, joinable);
		return joinable;
	}

	private void watchTransaction() {
		this.isWatching = true;
		TransactionSynchronizationManager.registerSynchronization(this);
		TransactionSynchronizationManager.registerSynchronization(new EndMarker());
	}

	@Override
	protected boolean isTransactionActive() {
		if (!this.isWatching && TransactionSynchronizationManager.isSynchronizationActive()
				&& EnclosedJdbcTransaction.isJpaOpen()) {
			watchTransaction();
		}
		return (this.isWatching && !this.hasEnded) || super.isTransactionActive();
	}

	/**
	 * Fails the commit if a JDBC manager has marked this holder as rollback-only, because
	 * JPA's manager does not read that mark.
	 */
	@Override
	public void beforeCommit(boolean readOnly) {
		if (isRollbackOnly()) {
			// After a TransactionException from here, Spring would not roll back.
			throw new RolledBackException(
					"The transaction is rolled back, because a JDBC transaction that had joined it has failed");
		}
	}

	/**
	 * Marks the transaction as ended before the application's {@code afterCommit} and
	 * {@code afterCompletion} callbacks run, so that they can begin their own
	 * transactions.
	 */
	private final class EndMarker implements TransactionSynchronization {

		@Override
		public int getOrder() {
			return Ordered.HIGHEST_PRECEDENCE;
		}

		@Override
		public void afterCommit() {
			JoinableConnectionHolder.this.hasEnded = true;
		}

		@Override
		public void afterCompletion(int status) {
			JoinableConnectionHolder.this.hasEnded = true;
			resetRollbackOnly();
		}

	}

}
