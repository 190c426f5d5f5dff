package io.queuestarter.internal.spring.jdbc;

import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import io.queuestarter.QueueConfigurationException;

/**
 * Checks that statements on a {@link DataSource} commit and roll back with the
 * application's transaction, as the inbox and the outbox require. <em>Thread-safe.</em>
 */
/*
 * A transaction manager may have a DataSource and still not expose its connection to
 * JDBC, as JpaTransactionManager does without a vendor adapter. JdbcTemplate then
 * silently takes a second connection, which commits each statement at once, or never. So
 * the check inspects the connection that a statement would get.
 *
 * JTA enlists connections behind the DataSource, where Spring cannot see them. So a test
 * row is committed and rolled back once with each JTA manager.
 */
public final class SharedConnection {

	/** What to change if the check fails. */
	public static final String FIX = "With JPA, call setJpaVendorAdapter(new HibernateJpaVendorAdapter()) on the "
			+ "LocalContainerEntityManagerFactoryBean, or use the adapter of your provider. "
			+ "Give that factory, or a JDBC transaction manager, the primary DataSource itself, not one that it wraps. "
			+ "If hibernate.connection.provider_disables_autocommit is set, switch the pool's auto-commit off. "
			+ "With JTA, use a DataSource that enlists its connections.";

	private static final Logger LOGGER = LoggerFactory.getLogger(SharedConnection.class);

	private static final TransactionDefinition EXISTING = new DefaultTransactionDefinition(
			TransactionDefinition.PROPAGATION_MANDATORY);

	private final AtomicBoolean hasWarned = new AtomicBoolean();

	private final DataSource database;

	private final Supplier<TableCheck> tableCheck;

	/**
	 * For each JTA manager, whether the test row committed and rolled back with its
	 * transactions.
	 */
	private final Map<PlatformTransactionManager, Boolean> enlisting = new ConcurrentHashMap<>();

	public SharedConnection(DataSource database, Supplier<TableCheck> tableCheck) {
		this.tableCheck = tableCheck;
		this.database = database;
	}

	/**
	 * Fails startup if no manager shares its connection. If no transaction can be opened,
	 * for example without a tenant, only the later transactions are checked.
	 * @param feature begins the message, such as "The outbox"
	 */
	public void requireAtStartup(String feature, List<PlatformTransactionManager> managers) {
		try {
			if (managers.isEmpty() || managers.stream().map(this::isSharedInNewTransaction).toList().contains(true)) {
				return;
			}
		}
		catch (RuntimeException ex) {
			LOGGER.debug("{} checks its connection later, because no transaction could be opened", feature, ex);
			return;
		}
		throw new QueueConfigurationException(feature
				+ " would write its rows outside of the application's transactions, because "
				+ managers.get(0).getClass().getSimpleName() + " does not share a transactional connection with JDBC.",
				FIX);
	}

	private boolean isSharedInNewTransaction(PlatformTransactionManager manager) {
		if (manager instanceof JtaTransactionManager) {
			return enlists(manager);
		}
		// A lazy bean may be created within a transaction, which must not be rolled back.
		return TableCheck.inNewTransaction(manager, false, () -> join(manager));
	}

	/**
	 * Returns whether statements take part in the transaction that a manager has on this
	 * thread. If so, it also makes JDBC transaction managers join that transaction, so
	 * that they cannot commit or roll it back early.
	 */
	public boolean join(PlatformTransactionManager manager) {
		if (manager instanceof JtaTransactionManager) {
			return enlists(manager);
		}
		Optional<DataSource> key = Objects.requireNonNull(
				new JdbcTemplate(this.database).execute((Connection connection) -> connection.getAutoCommit()
						? Optional.<DataSource>empty() : managedKeyOf(connection)));
		key.ifPresent(JoinableConnectionHolder::bind);
		if (key.filter(EnclosedJdbcTransaction::join).isPresent() && !this.hasWarned.getAndSet(true)) {
			LOGGER
				.warn("A JDBC transaction inside a JPA transaction uses the outbox, so it commits and rolls back with the JPA transaction. "
						+ "Use the JpaTransactionManager for JDBC, too; a second manager on the same DataSource commits JPA's statements early");
		}
		return key.isPresent();
	}

	/**
	 * Tests a JTA manager in advance. Call it outside of a transaction, because inside
	 * one the test would need a second connection.
	 */
	public void prepare(PlatformTransactionManager manager) {
		if (manager instanceof JtaTransactionManager) {
			enlists(manager);
		}
	}

	private boolean enlists(PlatformTransactionManager manager) {
		return this.enlisting.computeIfAbsent(manager, (first) -> this.tableCheck.get().followsTransactionsOf(manager));
	}

	/** The key under which a manager has bound the connection to this thread. */
	private Optional<DataSource> managedKeyOf(Connection connection) {
		if (isBoundByManager(this.database, TransactionSynchronizationManager.getResource(this.database))) {
			return Optional.of(this.database);
		}
		// A TransactionAwareDataSourceProxy passes on the connection of another key.
		Connection target = DataSourceUtils.getTargetConnection(connection);
		return Map.copyOf(TransactionSynchronizationManager.getResourceMap())
			.entrySet()
			.stream()
			.filter((resource) -> resource.getKey() instanceof DataSource other
					&& resource.getValue() instanceof ConnectionHolder holder && isBoundByManager(other, holder)
					&& DataSourceUtils.getTargetConnection(holder.getConnection()).equals(target))
			.map((resource) -> (DataSource) resource.getKey())
			.findAny();
	}

	/**
	 * Whether a transaction manager has bound the resource. Spring also binds a
	 * connection that {@code JdbcTemplate} has taken by itself, and marks it as
	 * synchronized. {@link DataSourceTransactionManager} is the only manager that sets
	 * this mark too, so it is asked whether a marked connection has a transaction.
	 */
	private static boolean isBoundByManager(DataSource key, @Nullable Object resource) {
		return resource instanceof ConnectionHolder holder && holder.getConnectionHandle() != null
				&& (!holder.isSynchronizedWithTransaction() || hasJdbcTransaction(key));
	}

	private static boolean hasJdbcTransaction(DataSource database) {
		DataSourceTransactionManager manager = new DataSourceTransactionManager(database);
		// Otherwise joining would leave synchronization switched on for this thread.
		manager.setTransactionSynchronization(AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER);
		return hasTransaction(manager);
	}

	/** Whether a manager has a transaction on this thread. */
	public static boolean hasTransaction(PlatformTransactionManager manager) {
		try {
			// Joining a transaction changes nothing, so there is nothing to complete.
			return manager.getTransaction(EXISTING).hasTransaction();
		}
		catch (IllegalTransactionStateException ex) {
			return false;
		}
	}

}
