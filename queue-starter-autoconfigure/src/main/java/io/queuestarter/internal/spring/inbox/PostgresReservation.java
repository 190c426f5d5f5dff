package io.queuestarter.internal.spring.inbox;

import java.sql.ResultSet;
import java.util.Set;
import java.util.TreeSet;

import io.queuestarter.internal.engine.delivery.transaction.HiddenRollback;

/**
 * A reservation on PostgreSQL, with one request before the handler and one after it. The
 * server tells whether the handler has committed or rolled back the transaction.
 *
 * @param rows the table with its schema, because the handler may change the search path
 * @param transaction the server's id of the transaction that made the reservation
 * @param role the role that made it, because the handler may switch to one that has no
 * grant on the table
 */
/*
 * The rows are deleted by their physical address (ctid). A search by id would read a page
 * of the index, and a scan the whole table, so serializable transactions with different
 * ids would conflict. The planner would scan a small table even for an address, so that
 * is switched off for the DELETE. The id is compared too, because addresses repeat in a
 * partitioned table.
 *
 * Settings that end with the transaction carry values from one statement to the next.
 */
record PostgresReservation(IdRows rows, long transaction, String role) implements Reservation {

	/** The subquery hides the number of ids, so that the server keeps one plan. */
	private static final String IDS = "(SELECT string_to_array(?, ','))::text[]";

	private static final String INSERT_ONE = "INSERT INTO {table} (id) VALUES (?)";

	private static final String INSERT_MANY = "INSERT INTO {table} (id) SELECT unnest(" + IDS + ")";

	private static final String SCANS_OFF = "set_config('kafka_queue.scans', current_setting('enable_seqscan'), true), set_config('enable_seqscan', 'off', true)";

	/**
	 * The transaction, the table's qualified name and the role. It also restores the
	 * setting.
	 */
	private static final String RESULT = "txid_current(), (pg_identify_object('pg_class'::regclass, to_regclass(?), 0)).identity, "
			+ "current_setting('role'), set_config('enable_seqscan', current_setting('kafka_queue.scans'), true)";

	/** Most calls have one id, which is much cheaper without arrays. */
	private static final String RESERVE_ONE = INSERT_ONE
			+ " RETURNING set_config('kafka_queue.rows', ctid::text, true), " + SCANS_OFF
			+ "; DELETE FROM {table} WHERE ctid = current_setting('kafka_queue.rows')::tid AND id || '' = ? RETURNING 1, "
			+ RESULT;

	private static final String RESERVE_MANY = "WITH added AS (" + INSERT_MANY + " RETURNING ctid) "
			+ "SELECT set_config('kafka_queue.rows', array_agg(ctid)::text, true), " + SCANS_OFF + " FROM added; "
			+ "WITH deleted AS (DELETE FROM {table} WHERE ctid = ANY ((SELECT current_setting('kafka_queue.rows')::tid[])::tid[]) "
			+ "AND id || '' = ANY (" + IDS + ") RETURNING 1) SELECT count(*), " + RESULT + " FROM deleted";

	private static final String TO_OWN_ROLE = "SELECT set_config('kafka_queue.role', current_setting('role'), true), set_config('role', ?, true); ";

	/** JPA's flush and deferred triggers follow, and must see the handler's role. */
	private static final String TO_HANDLERS_ROLE = "; SELECT txid_status(?), set_config('role', current_setting('kafka_queue.role'), true)";

	/** Reserves ids, and throws a {@code DuplicateKeyException} if one exists. */
	static PostgresReservation of(IdRows rows, Set<String> ids) {
		String sql = (ids.size() == 1) ? RESERVE_ONE : RESERVE_MANY;
		return rows.execute(sql.replace("{table}", rows.table()), (statement) -> {
			statement.setString(1, listOf(ids));
			statement.setString(2, listOf(ids));
			statement.setString(3, rows.table());
			statement.execute();
			// Skip the result of the INSERT.
			statement.getMoreResults();
			try (ResultSet result = statement.getResultSet()) {
				InboxTable.requireDeleted(result.next() && result.getInt(1) == ids.size());
				return new PostgresReservation(new IdRows(rows.jdbc(), result.getString(3)), result.getLong(2),
						result.getString(4));
			}
		});
	}

	@Override
	public void store(Set<String> ids) {
		String sql = TO_OWN_ROLE + ((ids.size() == 1) ? INSERT_ONE : INSERT_MANY) + TO_HANDLERS_ROLE;
		this.rows.execute(sql.replace("{table}", this.rows.table()), (statement) -> {
			HiddenRollback.check(statement.getConnection());
			statement.setString(1, this.role);
			statement.setString(2, listOf(ids));
			statement.setLong(3, this.transaction);
			statement.execute();
			// Skip the results of the first two statements.
			statement.getMoreResults();
			statement.getMoreResults();
			try (ResultSet status = statement.getResultSet()) {
				if (!status.next() || "aborted".equals(status.getString(1))) {
					throw HiddenRollback.failure();
				}
				return true;
			}
		});
	}

	@Override
	public boolean abandon() {
		return "committed"
			.equals(this.rows.jdbc().queryForObject("SELECT txid_status(?)", String.class, this.transaction));
	}

	private static String listOf(Set<String> ids) {
		return String.join(",", new TreeSet<>(ids));
	}

}
