package io.queuestarter.internal.spring.outbox;

import java.util.List;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.BadSqlGrammarException;

import io.queuestarter.internal.spring.jdbc.Tables;

/**
 * Warns of outbox rows that may belong to this service but that it never sends, because
 * they have another service name or are in another schema.
 *
 * @param table the table that the relay reads
 */
record StrandedRows(OutboxTable table) {

	private static final Logger LOGGER = LoggerFactory.getLogger(OutboxWatch.class);

	/**
	 * Warns of the rows of other service names, because a renamed service no longer sends
	 * its old rows. If this service is new to the table, as after a rename, all such rows
	 * count.
	 * @param lateMillis otherwise, only rows that have been due for this time count
	 */
	void warnOfOtherServices(long lateMillis) {
		List<String> others = this.table.inTransaction((session) -> session.jdbc()
			.query("SELECT DISTINCT service FROM " + this.table.name()
					+ " WHERE service <> ? AND send_at IS NOT NULL AND due_at < ?", (row, number) -> row.getString(1),
					this.table.service(), this.table.isNewService() ? Long.MAX_VALUE : session.now() - lateMillis));
		if (!others.isEmpty()) {
			LOGGER.warn(
					"The outbox of service '{}' does not send the waiting rows of {}. If this service had such a name before, set kafka-queue.outbox.service to it",
					this.table.service(), others);
		}
	}

	/**
	 * Warns of this service's rows in other schemas. An earlier start may have used the
	 * table in the schema of a tenant.
	 */
	void warnOfOtherSchemas() {
		List<String> others = this.table
			.inTransaction((session) -> Tables.inAllSchemas(session.jdbc(), OutboxSchema.NAME))
			.stream()
			.filter((other) -> !other.equals(this.table.name()) && hasRows(other))
			.toList();
		if (!others.isEmpty()) {
			LOGGER.warn(
					"The outbox of service '{}' reads only {}, but rows of that service also wait in {}. Unless another deployment sends them, move them. Then drop the tenants' copies of the table",
					this.table.service(), this.table.name(), others);
		}
	}

	private boolean hasRows(String other) {
		try {
			return !this.table
				.inTransaction((session) -> session.jdbc()
					.queryForList("SELECT id FROM " + other + " WHERE service = ? AND send_at IS NOT NULL LIMIT 1",
							this.table.service()))
				.isEmpty();
		}
		catch (BadSqlGrammarException ex) {
			LOGGER.debug("{} belongs to another role", other, ex);
			return false;
		}
	}

}
