package io.queuestarter.internal.spring.jdbc;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;

import javax.sql.DataSource;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedRuntimeException;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.NonTransientDataAccessException;
import org.springframework.dao.NonTransientDataAccessResourceException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueConfigurationException;

/**
 * Checks with a test row that the inbox or outbox can use its table: the database role
 * needs the grants, and rows must commit and roll back with their transaction.
 * <em>Thread-safe.</em>
 *
 * @param database has the table
 * @param table name of the table, whose primary key is {@code id}
 * @param values the columns and values of an {@code INSERT}, with a parameter for the id
 */
public record TableCheck(DataSource database, String table, String values) {

	private static final Logger LOGGER = LoggerFactory.getLogger(TableCheck.class);

	/** SQL states of PostgreSQL and H2 for a missing grant. */
	private static final Set<String> DENIED_STATES = Set.of("42501", "90096");

	/** Error codes of MySQL and MariaDB for a missing grant on a table or column. */
	private static final Set<Integer> DENIED_CODES = Set.of(1142, 1143);

	/**
	 * Refuses a role that lacks a grant, and a table that ignores transactions.
	 * @param manager runs the transactions of the check
	 * @param updatedColumn a column that the role must be able to update
	 */
	public void require(PlatformTransactionManager manager, String updatedColumn) {
		require(manager);
		requireGrant(manager, "UPDATE",
				"UPDATE " + this.table + " SET " + updatedColumn + " = " + updatedColumn + " WHERE id = ?");
	}

	/** Checks a table whose rows are never updated. */
	public void require(PlatformTransactionManager manager) {
		requireGrant(manager, "SELECT", select());
		requireGrant(manager, "DELETE", delete());
		if (!withGrant("INSERT", () -> followsTransactionsOf(manager))) {
			throw new QueueConfigurationException(
					"A test row in table " + this.table + " did not commit and roll back with its transaction.",
					"On MySQL and MariaDB, use ENGINE = InnoDB. With JTA, use a DataSource that enlists its connections. Remove any policy, rule or trigger that hides rows of this table.");
		}
	}

	/**
	 * Tries statements in a transaction that is rolled back. Returns their result, or
	 * false if the database refuses them. An outage throws.
	 */
	public static boolean isPossible(PlatformTransactionManager manager, BooleanSupplier statements) {
		try {
			return inNewTransaction(manager, false, statements);
		}
		catch (NonTransientDataAccessResourceException ex) {
			throw ex;
		}
		catch (NonTransientDataAccessException ex) {
			LOGGER.debug("The database has refused a test statement", ex);
			return false;
		}
	}

	/** The result of a query, or false if its table is missing or denied. */
	public static boolean ifUsable(BooleanSupplier query) {
		try {
			return query.getAsBoolean();
		}
		catch (DataAccessException ex) {
			if (!isUnusable(ex)) {
				throw ex;
			}
			LOGGER.debug("A table is missing, or belongs to another role", ex);
			return false;
		}
	}

	/** Whether a statement has failed for lack of a table, a column or a grant. */
	public static boolean isUnusable(NestedRuntimeException error) {
		return error instanceof BadSqlGrammarException || isDenied(error);
	}

	/** The type of exception for a missing grant depends on the version of Spring. */
	private static boolean isDenied(NestedRuntimeException error) {
		return error.getMostSpecificCause() instanceof SQLException cause
				&& (DENIED_STATES.contains(String.valueOf(cause.getSQLState()))
						|| DENIED_CODES.contains(cause.getErrorCode()));
	}

	private void requireGrant(PlatformTransactionManager manager, String grant, String sql) {
		withGrant(grant, () -> run(manager, sql, UUID.randomUUID().toString(), false));
	}

	private boolean withGrant(String grant, BooleanSupplier statements) {
		try {
			return statements.getAsBoolean();
		}
		catch (DataAccessException ex) {
			if (isDenied(ex)) {
				throw new QueueConfigurationException(
						"The application's database role lacks " + grant + " on table " + this.table + ": "
								+ ex.getMostSpecificCause().getMessage(),
						"Run GRANT " + grant + " ON " + this.table + " TO <role>");
			}
			throw ex;
		}
	}

	/** Whether a row is gone after a rollback, and is there after a commit. */
	boolean followsTransactionsOf(PlatformTransactionManager manager) {
		return !isStored(manager, false) && isStored(manager, true);
	}

	/**
	 * Inserts a test row, commits or rolls back, and returns whether the row exists. It
	 * then deletes the row.
	 */
	private boolean isStored(PlatformTransactionManager manager, boolean commits) {
		String id = UUID.randomUUID().toString();
		run(manager, "INSERT INTO " + this.table + " " + this.values, id, commits);
		if (!run(manager, select(), id, true)) {
			return false;
		}
		run(manager, delete(), id, true);
		if (run(manager, select(), id, true)) {
			throw new QueueConfigurationException(
					"The test row " + id + " is still in table " + this.table + " after it was deleted.",
					"Remove any policy, rule or trigger that keeps rows of this table.");
		}
		return true;
	}

	private String select() {
		return "SELECT * FROM " + this.table + " WHERE id = ?";
	}

	private String delete() {
		return "DELETE FROM " + this.table + " WHERE id = ?";
	}

	/** Runs a statement in a new transaction, and returns whether it found a row. */
	private boolean run(PlatformTransactionManager manager, String sql, String id, boolean commits) {
		return inNewTransaction(manager, commits, () -> Boolean.TRUE
			.equals(new JdbcTemplate(this.database).execute(sql, (PreparedStatement statement) -> {
				statement.setString(1, id);
				return statement.execute() && statement.getResultSet().next();
			})));
	}

	static boolean inNewTransaction(PlatformTransactionManager manager, boolean commits, BooleanSupplier statements) {
		TransactionTemplate template = new TransactionTemplate(manager);
		template.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		return Boolean.TRUE.equals(template.execute((transaction) -> {
			if (!commits) {
				transaction.setRollbackOnly();
			}
			return statements.getAsBoolean();
		}));
	}

}
