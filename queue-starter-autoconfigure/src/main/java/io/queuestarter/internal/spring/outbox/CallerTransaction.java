package io.queuestarter.internal.spring.outbox;

import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.internal.engine.delivery.transaction.AfterCommit;
import io.queuestarter.internal.spring.jdbc.SharedConnection;

/**
 * Checks that the thread that calls {@code QueueOutbox} has a writable transaction on the
 * outbox's database, so that the new row commits and rolls back with the caller's work.
 * <em>Thread-safe.</em>
 */
public final class CallerTransaction {

	private final SharedConnection connection;

	private final Supplier<List<PlatformTransactionManager>> managers;

	/**
	 * Creates the check.
	 * @param beans returns the application's transaction managers for the database
	 */
	public CallerTransaction(DataSource database, SharedConnection connection,
			Supplier<Stream<PlatformTransactionManager>> beans) {
		this.connection = connection;
		// The added manager detects the transactions of a JDBC manager that is not a
		// bean.
		this.managers = SingletonSupplier
			.of(() -> Stream.concat(beans.get(), Stream.of(new DataSourceTransactionManager(database)))
				.toList())::obtain;
	}

	void require(String topic) {
		String problem = problem();
		if (problem != null) {
			throw new IllegalTransactionStateException(
					"QueueOutbox has done nothing for '" + topic + "', because " + problem);
		}
	}

	private @Nullable String problem() {
		if (!TransactionSynchronizationManager.isActualTransactionActive()) {
			return "this thread has no database transaction. Call it within @Transactional, which applies only to calls from another bean. Or use the QueueTemplate to send at once";
		}
		if (!TransactionSynchronizationManager.isSynchronizationActive() || AfterCommit.isInAfterCommitCallback()) {
			return "the transaction has already ended. Call it before the commit, for example with TransactionPhase.BEFORE_COMMIT";
		}
		if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
			return "the transaction "
					+ Objects.toString(TransactionSynchronizationManager.getCurrentTransactionName(), "of this thread")
					+ " is read-only. Remove readOnly";
		}
		PlatformTransactionManager manager = this.managers.get()
			.stream()
			.filter(SharedConnection::hasTransaction)
			.findFirst()
			.orElse(null);
		if (manager == null) {
			return "the transaction is not on the DataSource of its table. Use the transaction manager of the primary DataSource";
		}
		return this.connection.join(manager) ? null
				: "its row would not commit and roll back with the transaction. " + SharedConnection.FIX;
	}

}
