package io.queuestarter.internal.spring.outbox;

import java.util.ArrayList;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.support.DataAccessUtils;

import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.spring.jdbc.TableCheck;
import io.queuestarter.internal.spring.jdbc.Tables;

/**
 * Finds outbox rows that no running instance sends, because they have the name of a
 * renamed service, or are in another schema. <em>Confined to the task of
 * {@link OutboxWatch}.</em>
 */
/*
 * Services may share the table, and an idle one does not take its lease. So each instance
 * writes a heartbeat: the time, in the column bytes of the lease's row. There is none
 * before a service's first check, and in a tenant's copy of the table. Then a service
 * counts as stopped only if it leaves a due row alone.
 */
final class StrandedRows {

	private static final Logger LOGGER = LoggerFactory.getLogger(OutboxWatch.class);

	/** A service without a sign of life for this long has stopped. */
	private static final long STOPPED_MILLIS = 60_000;

	private final OutboxTable table;

	/** Tables in other schemas that had rows of this service at startup. */
	private List<String> otherTables = List.of();

	StrandedRows(OutboxTable table) {
		this.table = table;
	}

	/** Shows the other services that this one runs. */
	void writeHeartbeat() {
		try {
			this.table.inTransaction((session) -> {
				String update = "UPDATE " + this.table.name() + " SET bytes = " + session.dialect().now()
						+ " WHERE id = ?";
				if (session.jdbc().update(update, this.table.leaseId()) == 0) {
					session.jdbc().update(this.table.schema().reserve(), this.table.leaseId(), this.table.service());
					session.jdbc().update(update, this.table.leaseId());
				}
				return true;
			});
		}
		catch (DataAccessException ex) {
			LOGGER.debug("The outbox missed a heartbeat; the relay reports if the table cannot be written", ex);
		}
	}

	/** Returns the rows of each stopped service and other table. */
	List<Rows> find() {
		this.otherTables = this.otherTables.stream().filter(this::hasRows).toList();
		return this.table.inTransaction((session) -> {
			List<Rows> found = new ArrayList<>();
			for (String service = serviceAfter(session, ""); service != null; service = serviceAfter(session,
					service)) {
				if (!service.equals(this.table.service())) {
					found.add(ofService(countIfStopped(session, this.table.name(), service), service));
				}
			}
			for (String other : this.otherTables) {
				long count = countIfStopped(session, other, this.table.service());
				found.add(new Rows(count, count + " rows of this service wait in " + other
						+ ", which no instance reads. Move them to " + this.table.name() + "."));
			}
			return found.stream().filter((rows) -> rows.count() > 0).toList();
		});
	}

	/** Unlike {@code DISTINCT}, this reads only one entry of the index. */
	private @Nullable String serviceAfter(OutboxSession session, String service) {
		return DataAccessUtils.singleResult(session.jdbc()
			.queryForList("SELECT service FROM " + this.table.name() + " WHERE service > ? ORDER BY service LIMIT 1",
					String.class, service));
	}

	private static long countIfStopped(OutboxSession session, String table, String service) {
		String rows = " FROM " + table + " WHERE service = ? AND send_at ";
		long since = session.now() - STOPPED_MILLIS;
		long heartbeat = session.queryNumber("SELECT MAX(bytes)" + rows + "IS NULL", service);
		boolean isStopped = heartbeat < since
				&& session.queryNumber("SELECT MAX(due_at)" + rows + "IS NULL", service) < since
				&& (heartbeat > 0 || session.queryNumber("SELECT COUNT(*)" + rows + "BETWEEN 0 AND ? AND due_at < ?",
						service, since, since) > 0);
		return isStopped ? session.queryNumber("SELECT COUNT(*)" + rows + "IS NOT NULL", service) : 0;
	}

	private Rows ofService(long count, String service) {
		return new Rows(count, count + " rows wait in the outbox for service " + quoted(service)
				+ ", which has not run for over a minute. "
				+ "If it is another service, start it. If this application had that name, run an instance with it as kafka-queue.outbox.service. "
				+ "Or take the rows over, after which they cannot be cancelled or replaced by their names:\nUPDATE "
				+ this.table.name() + " SET service = " + quoted(this.table.service()) + " WHERE service = "
				+ quoted(service) + " AND topic IS NOT NULL;");
	}

	private static String quoted(String text) {
		return "'" + Text.printable(text).replace("'", "''") + "'";
	}

	/**
	 * Warns at once of the rows of other service names if this service is new to the
	 * table, as after a rename. The old name may not count as stopped yet.
	 */
	void warnOfOtherServices() {
		if (!this.table.isNewService()) {
			return;
		}
		List<String> others = this.table.inTransaction((session) -> session.jdbc()
			.query("SELECT DISTINCT service FROM " + this.table.name() + " WHERE service <> ? AND send_at IS NOT NULL",
					(row, number) -> row.getString(1), this.table.service()));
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
		this.otherTables = others;
		if (!others.isEmpty()) {
			LOGGER.warn(
					"The outbox of service '{}' reads only {}, but rows of that service also wait in {}. Unless another deployment sends them, move them. Then drop the tenants' copies of the table",
					this.table.service(), this.table.name(), others);
		}
	}

	private boolean hasRows(String other) {
		return TableCheck.ifUsable(
				() -> !this.table
					.inTransaction((session) -> session.jdbc()
						.queryForList("SELECT id FROM " + other + " WHERE service = ? AND send_at IS NOT NULL LIMIT 1",
								this.table.service()))
					.isEmpty());
	}

	/** A number of rows that nobody sends, and their description with the cure. */
	record Rows(long count, String text) {
	}

}
