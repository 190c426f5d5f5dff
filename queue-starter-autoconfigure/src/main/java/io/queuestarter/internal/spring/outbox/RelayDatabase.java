package io.queuestarter.internal.spring.outbox;

import java.sql.Connection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.IllegalTransactionStateException;

/**
 * Checks that the application writes an outbox row to the database from which the relay
 * sends rows. A routing {@code DataSource} could choose another database, where the row
 * would stay forever. <em>Thread-safe.</em>
 */
/*
 * The check reads no table, because that would make serializable transactions conflict.
 * Usually the caller's connection has the relay's address, and needs no statement at all.
 */
final class RelayDatabase {

	/**
	 * The JDBC URLs that are known to lead to that database. They may contain a password,
	 * so they are never logged.
	 */
	private final Set<String> addresses = ConcurrentHashMap.newKeySet();

	/**
	 * How that database has identified itself. A restart or a failover can add an entry.
	 */
	private final Set<String> identities = ConcurrentHashMap.newKeySet();

	/** Notes where one of the outbox's own connections leads. */
	void learnFrom(OutboxSession session) {
		this.addresses.add(addressOf(session.jdbc(), session.dialect()));
		this.identities.add(identityOf(session.jdbc(), session.dialect()));
	}

	/** Throws if the transaction of this thread writes to another database. */
	void require(JdbcTemplate caller, Dialect dialect) {
		String address = addressOf(caller, dialect);
		if (this.addresses.contains(address)) {
			return;
		}
		if (caller.execute((Connection connection) -> Dialect.of(connection.getMetaData())) != dialect
				|| !this.identities.contains(identityOf(caller, dialect))) {
			throw new IllegalTransactionStateException(
					"QueueOutbox has done nothing, because this transaction is routed to a database whose rows it would never send. Use it only on the default target of the DataSource");
		}
		this.addresses.add(address);
	}

	/**
	 * For PostgreSQL, the address includes the user, because a pooler may choose the
	 * server by the user's name.
	 */
	private static String addressOf(JdbcTemplate jdbc, Dialect dialect) {
		return String.valueOf(jdbc
			.execute((Connection connection) -> connection.getMetaData().getURL() + ((dialect == Dialect.POSTGRESQL)
					? " " + connection.getMetaData().getUserName() + " " + connection.getCatalog() : "")));
	}

	private static String identityOf(JdbcTemplate jdbc, Dialect dialect) {
		return String.valueOf(jdbc.queryForObject(dialect.identityQuery(), String.class));
	}

}
