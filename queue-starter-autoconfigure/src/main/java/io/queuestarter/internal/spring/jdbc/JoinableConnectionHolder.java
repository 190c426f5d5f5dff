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
 * JpaTransactionManager lends its connection without that mark. A JDBC manager would
 * begin its own transaction on the connection, and commit or roll back all work so far.
 * An id of the inbox would then stay although the handler fails.
 */
final class JoinableConnectionHolder extends ConnectionHolder implements TransactionSynchronization {

	private boolean isOver;

	private JoinableConnectionHolder(ConnectionHolder original) {
		super(Objects.requireNonNull(original.getConnectionHandle()));
		if (original.hasTimeout()) {
			setTimeoutInMillis(original.getTimeToLiveInMillis());
		}
	}

	/** Replaces the holder of this thread, until its manager ends the transaction. */
	static void bind(DataSource key) {
		if (TransactionSynchronizationManager.getResource(key) instanceof ConnectionHolder original
				&& !(original instanceof JoinableConnectionHolder) && !original.isSynchronizedWithTransaction()
				&& TransactionSynchronizationManager.isSynchronizationActive()) {
			JoinableConnectionHolder joinable = new JoinableConnectionHolder(original);
			TransactionSynchronizationManager.unbindResource(key);
			TransactionSynchronizationManager.bindResource(key, joinable);
			TransactionSynchronizationManager.registerSynchronization(joinable);
			TransactionSynchronizationManager.registerSynchronization(joinable.new End());
		}
	}

	@Override
	protected boolean isTransactionActive() {
		return !this.isOver || super.isTransactionActive();
	}

	/** JPA's manager does not read the mark that a JDBC manager leaves here. */
	@Override
	public void beforeCommit(boolean readOnly) {
		if (isRollbackOnly()) {
			// After a TransactionException from here, Spring would not roll back.
			throw new RolledBackException(
					"The transaction is rolled back, because a JDBC transaction that had joined it has failed");
		}
	}

	/** Lets the application's callbacks after the end begin transactions of their own. */
	private final class End implements TransactionSynchronization {

		@Override
		public int getOrder() {
			return Ordered.HIGHEST_PRECEDENCE;
		}

		@Override
		public void afterCommit() {
			JoinableConnectionHolder.this.isOver = true;
		}

		@Override
		public void afterCompletion(int status) {
			JoinableConnectionHolder.this.isOver = true;
			resetRollbackOnly();
		}

	}

}
