package io.queuestarter.internal.spring.outbox;

import java.sql.Connection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.IllegalTransactionStateException;

/**
 * Recognizes connections to the database that the relay reads, whatever wraps or routes
 * them. <em>Thread-safe.</em>
 */
/*
 * The check reads no table, because that would make serializable transactions conflict.
 * Usually the caller's connection has the relay's address, and needs no statement at all.
 */
final class RelayDatabase {

	/** An address may contain a password, so it is never logged. */
	private final Set<String> addresses = ConcurrentHashMap.newKeySet();

	/** A restart or a failover adds one. */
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

	/** A pooler for PostgreSQL may choose the server by the user's name. */
	private static String addressOf(JdbcTemplate jdbc, Dialect dialect) {
		return String.valueOf(jdbc
			.execute((Connection connection) -> connection.getMetaData().getURL() + ((dialect == Dialect.POSTGRESQL)
					? " " + connection.getMetaData().getUserName() + " " + connection.getCatalog() : "")));
	}

	private static String identityOf(JdbcTemplate jdbc, Dialect dialect) {
		return String.valueOf(jdbc.queryForObject(dialect.identityQuery(), String.class));
	}

}
