package io.queuestarter.internal.spring.outbox;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.StringUtils;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.base.clock.TimeSource;

/**
 * The two database transactions of a round of the outbox's relay. Before the sends,
 * {@link #claim} takes the lease, which lets one instance at a time claim rows, and reads
 * the due rows. After the sends, {@link #finish} deletes the acknowledged rows and delays
 * the others. {@link DueRows} defines ordered, timed and held rows. <em>Relay thread
 * only.</em>
 */
/*
 * The rows of a key keep their order although a send fails. Say that rows 1, 2 and 3 have
 * one key, and the send of row 1 is refused or slow. Row 1 is delayed: it gets a later
 * send_at, and the hash of its topic and key as held_key. The next claim holds rows 2 and
 * 3: they get the same held_key and send_at -1, so that they fill no further round. Once
 * no delayed row has that held_key, they are released with send_at 0.
 *
 * Only the holder of the lease releases rows, because a claim that ran at the same time
 * could miss them and send a later row first.
 */
final class OutboxClaims {

	/**
	 * The delay of a refused row doubles (1, 2, 4 seconds and so on) up to this limit of
	 * 28 seconds. The instance whose send has failed waits 2 seconds longer
	 * ({@link DueRows#YIELD_SECONDS}), so that a healthy instance gets the row first.
	 * Together, that is at most 30 seconds.
	 */
	private static final Backoff BACKOFF = Backoff.doubling(Duration.ofSeconds(1),
			Duration.ofSeconds(30 - DueRows.YIELD_SECONDS));

	/**
	 * Time between two searches for rows to release, as a multiple of the search's
	 * duration: after a search of 10 ms, the next follows in 500 ms.
	 */
	private static final int RELEASE_PAUSE_FACTOR = 50;

	private static final long LONGEST_RELEASE_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

	/** The column {@code last_error} has 500 characters. */
	private static final int MAX_ERROR_LENGTH = 450;

	private final OutboxTable table;

	private final RelayConnection connection;

	private final TimeSource time;

	private final OutboxLease lease;

	private final ScanStart scanStart;

	private long nextReleaseNanos;

	OutboxClaims(OutboxTable table, RelayConnection connection, TimeSource time) {
		this.table = table;
		this.connection = connection;
		this.time = time;
		this.lease = new OutboxLease(table);
		this.scanStart = new ScanStart(time);
		this.nextReleaseNanos = time.nanoTime();
	}

	/**
	 * Takes the lease and the next rows. It writes nothing while no row is due.
	 * @param failingTopics topics to which this instance could not send lately
	 */
	Claim claim(Set<String> failingTopics) {
		return this.connection.inTransaction((session) -> {
			OutboxLease.State state = this.lease.read(session);
			DueRows due = new DueRows(this.table, session, state.now(), failingTopics);
			if (!state.isOwn()) {
				this.scanStart.reset();
				if (state.isFree() && !due.exist()) {
					return Claim.NOTHING_DUE;
				}
				if (!state.isFree() || !this.lease.take(session)) {
					return Claim.LEASE_TAKEN;
				}
			}
			releaseIfDue(session);
			DueRows.Found found = this.scanStart.search(session, due::find);
			if (!failingTopics.isEmpty()) {
				// The search has left due rows of failing topics to other instances. The
				// next search must not start behind them.
				this.scanStart.resetTimed();
			}
			if (found.isEmpty()) {
				return Claim.NOTHING_DUE;
			}
			// A lease that was just taken is locked already. Otherwise lock it now, so
			// that no other instance takes it during this claim.
			if (state.isOwn() && !this.lease.keep(session, state)) {
				return Claim.LEASE_TAKEN;
			}
			List<OutboxRow> rows = new ArrayList<>(holdBlockedRows(session, due.readOrdered(found)));
			rows.addAll(removeNames(session, due.lockTimed(found)));
			return (rows.isEmpty() && found.ordered().isEmpty()) ? Claim.NOTHING_DUE
					: new Claim(rows, found.isBacklog() ? Claim.Kind.BACKLOG : Claim.Kind.ROWS);
		});
	}

	/**
	 * A sender can name a row, to replace or cancel it later. It is too late for that
	 * once the row is claimed, so this gives each named row a new id and no name.
	 * Afterwards a cancel finds nothing, and a send with that name creates a new row.
	 */
	private List<OutboxRow> removeNames(OutboxSession session, List<OutboxRow> rows) {
		List<OutboxRow> unnamed = new ArrayList<>();
		List<Object[]> changes = new ArrayList<>();
		for (OutboxRow row : rows) {
			OutboxRow claimed = row.isNamed() ? row.withoutName() : row;
			unnamed.add(claimed);
			if (row.isNamed()) {
				changes.add(new Object[] { claimed.id(), row.id() });
			}
		}
		session.jdbc().batchUpdate("UPDATE " + this.table.name() + " SET id = ?, name = NULL WHERE id = ?", changes);
		return unnamed;
	}

	/** Holds the rows whose key has a delayed or held row, and returns the others. */
	private List<OutboxRow> holdBlockedRows(OutboxSession session, List<OutboxRow> rows) {
		Long[] keys = rows.stream().flatMap((row) -> Stream.ofNullable(row.orderKey())).distinct().toArray(Long[]::new);
		if (keys.length == 0) {
			return rows;
		}
		Set<Long> held = new HashSet<>(
				heldKeys(session, "held_key" + session.dialect().inClause(keys.length) + " GROUP BY held_key",
						session.dialect().arguments(keys)));
		session.jdbc()
			.batchUpdate("UPDATE " + this.table.name() + " SET send_at = -1, held_key = ? WHERE id = ?",
					rows.stream()
						.filter((row) -> held.contains(row.orderKey()))
						.map((row) -> new Object[] { Objects.requireNonNull(row.orderKey()), row.id() })
						.toList());
		return rows.stream().filter((row) -> !held.contains(row.orderKey())).toList();
	}

	private List<Long> heldKeys(OutboxSession session, String sqlSuffix, Object... arguments) {
		return session.jdbc()
			.query("SELECT held_key FROM " + this.table.name() + " WHERE held_key IS NOT NULL AND " + sqlSuffix,
					(row, number) -> row.getLong(1), arguments);
	}

	/**
	 * Releases the keys whose delayed row an operator or another instance has deleted.
	 */
	private void releaseIfDue(OutboxSession session) {
		long start = this.time.nanoTime();
		if (start - this.nextReleaseNanos >= 0) {
			// CONCAT keeps the database from reading all rows of the service by index.
			List<Long> keys = heldKeys(session, "CONCAT(service, '') = ? GROUP BY held_key HAVING MAX(send_at) < 0",
					this.table.service());
			this.nextReleaseNanos = start
					+ Math.min(RELEASE_PAUSE_FACTOR * (this.time.nanoTime() - start), LONGEST_RELEASE_PAUSE_NANOS);
			release(session, keys);
		}
	}

	private void release(OutboxSession session, List<Long> keys) {
		if (!keys.isEmpty() && this.lease.take(session)) {
			this.scanStart.reset();
			session.jdbc()
				.batchUpdate(
						"UPDATE " + this.table.name()
								+ " SET send_at = 0, held_key = NULL WHERE held_key = ? AND send_at < 0",
						keys.stream().map((key) -> new Object[] { key }).toList());
		}
		else if (!keys.isEmpty()) {
			// Another instance has the lease. The next claim of this instance searches
			// for these keys, in case that instance has not released them.
			this.nextReleaseNanos = this.time.nanoTime();
		}
	}

	boolean hasLease() {
		return this.lease.isHeld();
	}

	void renewLease() {
		this.connection.inTransaction(this.lease::renew);
	}

	void freeLease() {
		if (this.lease.isHeld()) {
			this.connection.inTransaction(this.lease::free);
		}
	}

	/**
	 * Deletes the acknowledged rows, and delays the refused and slow rows. Deleting and
	 * delaying need no lease, because no earlier row of their keys is left. A slow row
	 * waits as long as a lease lasts, and then any instance may send it.
	 * <p>
	 * It also releases the rows that were held behind an acknowledged row. Only that step
	 * needs the lease. If another instance has the lease, a later claim releases them.
	 */
	void finish(Results results) {
		this.connection.inTransaction((session) -> {
			release(session, results.freedKeys());
			delete(session, results.sent());
			delay(session, results.slow(), (row) -> OutboxLease.DURATION.toSeconds(), (row) -> null);
			delay(session, results.refused().keySet(), (row) -> BACKOFF.after(row.attempts() + 1).toSeconds(),
					(row) -> textOf(Objects.requireNonNull(results.refused().get(row))));
			return results;
		});
	}

	/**
	 * Deletes the rows one by one, except on PostgreSQL. For a list of ids, MariaDB may
	 * scan a small table, and would then wait for the rows of open transactions.
	 */
	private void delete(OutboxSession session, List<OutboxRow> rows) {
		if (session.dialect() == Dialect.POSTGRESQL) {
			session.jdbc()
				.update("DELETE FROM " + this.table.name() + " WHERE id = ANY (?)",
						session.dialect().arguments(rows.stream().map(OutboxRow::id).toArray(String[]::new)));
		}
		else {
			session.jdbc()
				.batchUpdate("DELETE FROM " + this.table.name() + " WHERE id = ?",
						rows.stream().map((row) -> new Object[] { row.id() }).toList());
		}
	}

	/**
	 * Schedules the next attempt of each row. A row that needs no order gets the held_key
	 * 0, so that the index on that column finds all delayed rows.
	 */
	private void delay(OutboxSession session, Collection<OutboxRow> rows, ToLongFunction<OutboxRow> seconds,
			Function<OutboxRow, @Nullable String> error) {
		if (rows.isEmpty()) {
			return;
		}
		session.jdbc()
			.batchUpdate(
					"UPDATE " + this.table.name() + " SET attempts = ?, send_at = " + session.dialect().now()
							+ " + ?, last_error = COALESCE(?, last_error), held_key = ? WHERE id = ?",
					rows, DueRows.MAX_ROWS, (change, row) -> {
						change.setInt(1, row.attempts() + 1);
						change.setLong(2, 1_000 * seconds.applyAsLong(row));
						change.setString(3, error.apply(row));
						change.setLong(4, Objects.requireNonNullElse(row.orderKey(), 0L));
						change.setString(5, row.id());
					});
	}

	static String textOf(Exception error) {
		String text = (error instanceof QueueException) ? String.valueOf(error.getMessage())
				: NestedExceptionUtils.getMostSpecificCause(error).toString();
		return StringUtils.truncate(text, MAX_ERROR_LENGTH).replace('\0', ' ');
	}

	/**
	 * The results of a round's sends.
	 *
	 * @param sent rows that the broker has acknowledged
	 * @param freedKeys keys whose later rows may be held behind a sent row
	 * @param refused rows whose send has failed
	 * @param slow rows whose send has no answer yet
	 */
	record Results(List<OutboxRow> sent, List<Long> freedKeys, Map<OutboxRow, Exception> refused,
			List<OutboxRow> slow) {

		Results() {
			this(new ArrayList<>(), new ArrayList<>(), new LinkedHashMap<>(), new ArrayList<>());
		}

		boolean isEmpty() {
			return this.sent.isEmpty() && this.refused.isEmpty() && this.slow.isEmpty();
		}

	}

	/**
	 * The work of one round.
	 *
	 * @param rows the rows to send; this instance has the lease if there are any
	 * @param kind what the claim has found
	 */
	record Claim(List<OutboxRow> rows, Kind kind) {

		static final Claim NOTHING_DUE = new Claim(List.of(), Kind.NOTHING_DUE);

		static final Claim LEASE_TAKEN = new Claim(List.of(), Kind.LEASE_TAKEN);

		/** Whether the next round should follow at once. */
		boolean mayHaveMore() {
			return this.kind == Kind.ROWS || this.kind == Kind.BACKLOG;
		}

		/**
		 * {@code LEASE_TAKEN} means that another instance has the lease, and {@code
		 * BACKLOG} that more rows may be due than were claimed.
		 */
		enum Kind {

			NOTHING_DUE, LEASE_TAKEN, ROWS, BACKLOG

		}

	}

}
