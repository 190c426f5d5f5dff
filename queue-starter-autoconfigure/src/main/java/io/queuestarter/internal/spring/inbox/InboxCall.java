package io.queuestarter.internal.spring.inbox;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.dao.RecoverableDataAccessException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueInbox;
import io.queuestarter.QueuePartialCommitException;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.engine.delivery.transaction.HiddenRollback;
import io.queuestarter.internal.engine.handler.TransactionGuard;
import io.queuestarter.internal.spring.inbox.InboxTransaction.End;
import io.queuestarter.internal.spring.jdbc.TableCheck;

/**
 * One call of a handler through the inbox: leaves out duplicates, calls the handler in a
 * transaction, and stores the ids with its work. <em>Worker thread only.</em>
 */
/*
 * Every outcome other than success must roll the transaction back. Otherwise the next
 * attempt, or a merge of the dead letter, would find the id and skip the record.
 *
 * Work after the commit, such as the commit of a Kafka transaction, can fail when the id
 * is stored already. The record's "unfinished id" notes that, and a record that has it is
 * dead-lettered instead of skipped. If sends are pending, that id commits with the
 * handler's work and is deleted after them, so that it also covers a crash. Otherwise,
 * and in a store of the application, it is added after the failure.
 *
 * A handler may leave its connection in a state in which the inbox cannot write, for
 * example read-only. Its later calls store the ids before the handler, together with the
 * unfinished ids. So if such a call commits on the way and then fails, its record is
 * dead-lettered instead of skipped.
 *
 * A store of the application cannot delete ids, so it gets them before the handler. If
 * they survive a rollback, the handler has committed on the way, and the unfinished ids
 * are added. The ids might also be those of a duplicate that has just succeeded on
 * another instance, so the record must not simply run again.
 */
final class InboxCall {

	/** The standard SQL state, and that of MySQL's driver, which refuses by itself. */
	private static final Set<String> READ_ONLY_STATES = Set.of("25006", "S1009");

	private final Inbox inbox;

	private final QueueInbox store;

	private final PlatformTransactionManager manager;

	private final RunningIds running;

	private final InboxHandler known;

	/** The records that are not known to be duplicates. */
	private final List<InboxRecord> records;

	/** Records to look up before the next transaction, because an id was not new. */
	private final List<InboxRecord> suspects = new ArrayList<>();

	/** Null with a store of the application. */
	private @Nullable Reservation reservation;

	private boolean isCalled;

	private boolean hasSucceeded;

	private boolean areIdsStored;

	private boolean areIdsStoredFirst;

	private boolean areUnfinishedIdsStored;

	InboxCall(Inbox inbox, QueueInbox store, PlatformTransactionManager manager, RunningIds running, InboxHandler known,
			List<InboxRecord> records) {
		this.inbox = inbox;
		this.store = store;
		this.manager = manager;
		this.running = running;
		this.known = known;
		this.records = new ArrayList<>(records);
	}

	/**
	 * Makes the call, unless all records are duplicates.
	 * @param handler returns whether it has succeeded
	 */
	void run(BooleanSupplier handler) {
		while (!this.records.isEmpty() && run(new InboxTransaction(this.manager, this.store, this.known.isolation()),
				handler) == End.BEGIN_AGAIN) {
			leaveOutKnownSuspects();
		}
	}

	private End run(InboxTransaction transaction, BooleanSupplier handler) {
		try {
			End end = transaction.run(() -> callIfNew(transaction, handler));
			if (end == End.COMMIT && this.areUnfinishedIdsStored) {
				deleteUnfinishedIds();
			}
			return end;
		}
		catch (Throwable ex) {
			if (!transaction.isCommitted()) {
				throw ex;
			}
			failAfterCommit(ex);
			return End.COMMIT;
		}
		finally {
			if (transaction.isRolledBack() && this.reservation != null && !this.areIdsStored) {
				abandon(this.reservation);
			}
			else if (this.reservation == null && this.isCalled && (transaction.isRolledBack() || !this.hasSucceeded)) {
				noteSurvivingIds();
			}
		}
	}

	/** If they are missing, the handler has rolled back the ids that preceded it. */
	private void deleteUnfinishedIds() {
		AtomicBoolean wereStored = new AtomicBoolean(true);
		afterwards("note that all work is done; if the record comes again, it is dead-lettered",
				() -> inTransaction(() -> wereStored
					.set(Objects.requireNonNull(this.reservation).rows().delete(unfinishedIdsOf(this.records)))));
		if (this.areIdsStoredFirst && !wereStored.get()) {
			throw HiddenRollback.failure();
		}
	}

	private End callIfNew(InboxTransaction transaction, BooleanSupplier handler) {
		if (!((this.store instanceof JdbcInbox table) ? reserveIn(table) : addToOwnStore())) {
			return End.BEGIN_AGAIN;
		}
		if (this.reservation != null && this.known.needsIdsFirst()) {
			store(this.reservation, true);
			this.areIdsStoredFirst = true;
		}
		this.isCalled = true;
		if (!handler.getAsBoolean()) {
			return End.ROLLBACK;
		}
		this.hasSucceeded = true;
		transaction.justBeforeCommit(() -> storeIds(transaction.hasPendingSends()));
		return End.COMMIT;
	}

	/** Returns whether the handler may run in this transaction. */
	private boolean reserveIn(JdbcInbox table) {
		table.requireTransactionOf(this.manager);
		try {
			return table.tryReserve(idsOf(this.records), (made) -> this.reservation = made);
		}
		catch (DuplicateKeyException ex) {
			this.suspects.addAll(this.records);
			return false;
		}
		catch (DataAccessException ex) {
			// Drivers report the end of a wait for a lock in many ways.
			throw this.running.stuckCallFor(this.records)
				.<DataAccessException>map((stuck) -> new LockedByStuckCallException(stuck, ex))
				.orElse(ex);
		}
	}

	/**
	 * Adds the ids to a store of the application, and returns whether the handler may run
	 * in this transaction.
	 */
	private boolean addToOwnStore() {
		Set<String> added = Set.copyOf(this.store.add(idsOf(this.records)));
		for (InboxRecord record : List.copyOf(this.records)) {
			if (added.containsAll(record.ids())) {
				this.known.setInDoubt(record, false);
			}
			else if (record.hasFailedBefore() || this.known.isInDoubt(record)) {
				this.suspects.add(record);
			}
			else {
				leaveOut(record, false);
			}
		}
		// If a duplicate had one known and one new id, the new id must not be committed,
		// or a merge of that record would be skipped.
		return !this.records.isEmpty() && this.suspects.isEmpty() && idsOf(this.records).containsAll(added);
	}

	private void storeIds(boolean hasPendingSends) {
		if (this.areIdsStoredFirst) {
			HiddenRollback.checkCurrent();
		}
		else if (this.reservation != null) {
			storeAfterHandler(this.reservation, hasPendingSends);
		}
	}

	private void storeAfterHandler(Reservation made, boolean hasPendingSends) {
		try {
			store(made, hasPendingSends);
		}
		catch (DataAccessException ex) {
			if (!isForbidden(ex)) {
				throw ex;
			}
			this.known.storeIdsFirst();
			this.inbox
				.warn("The handler of {} left its connection in a state in which the inbox cannot write ({}). The call is rolled back and repeated. "
						+ "From now on, this handler's ids are stored before its calls, which takes a second transaction. "
						+ "To avoid that, undo the change before the handler returns", this.records.get(0).toString(),
						isReadOnly(ex) ? "it is read-only" : "it lacks the privilege, or cannot see the table");
			// This type counts as an outage, so the record loses no attempt.
			throw new RecoverableDataAccessException("The inbox could not store its ids after the handler", ex);
		}
	}

	/** Whether a write was refused because of the connection's role or read-only mode. */
	private static boolean isForbidden(DataAccessException error) {
		return TableCheck.isUnusable(error) || isReadOnly(error);
	}

	private static boolean isReadOnly(DataAccessException error) {
		return error.getMostSpecificCause() instanceof SQLException cause
				&& READ_ONLY_STATES.contains(String.valueOf(cause.getSQLState()));
	}

	private void store(Reservation made, boolean withUnfinishedIds) {
		Set<String> ids = idsOf(this.records);
		if (withUnfinishedIds) {
			ids.addAll(unfinishedIdsOf(this.records));
		}
		made.store(ids);
		this.areIdsStored = true;
		this.areUnfinishedIdsStored = withUnfinishedIds;
	}

	private void leaveOutKnownSuspects() {
		if (!(this.store instanceof JdbcInbox table)) {
			this.suspects.forEach((record) -> leaveOut(record, isUnfinishedInOwnStore(record)));
		}
		else if (!this.suspects.isEmpty()) {
			Set<String> ids = idsOf(this.suspects);
			ids.addAll(unfinishedIdsOf(this.suspects));
			Set<String> found = this.inbox.lookUp(() -> table.find(ids));
			if (this.suspects.size() > 1) {
				this.suspects.removeIf((record) -> Collections.disjoint(found, record.ids()));
			}
			if (this.suspects.isEmpty()) {
				throw new ConcurrencyFailureException(
						"The handler has not run, because the inbox refused an id of the batch that it no longer shows");
			}
			this.suspects.forEach((record) -> leaveOut(record, found.contains(record.unfinishedId())));
		}
		this.suspects.clear();
	}

	/**
	 * Whether a record with a stored id has committed only a part of its work. A stuck
	 * call can have stored the id only by committing on the way.
	 */
	private boolean isUnfinishedInOwnStore(InboxRecord record) {
		Set<String> id = Set.of(record.unfinishedId());
		boolean isUnfinished = this.inbox.lookUp(() -> this.store.add(id).isEmpty());
		if (!isUnfinished && (this.known.isInDoubt(record) || this.running.stuckCallFor(List.of(record)).isPresent())) {
			inTransaction(() -> this.store.add(id));
			isUnfinished = true;
		}
		this.known.setInDoubt(record, false);
		return isUnfinished;
	}

	/**
	 * Finds out whether a failed handler has committed the ids in a store of the
	 * application. If that store is down, the records stay in doubt.
	 */
	private void noteSurvivingIds() {
		this.records.forEach((record) -> this.known.setInDoubt(record, true));
		afterwards("check whether the failed handler has committed a part of its work", () -> {
			Set<String> absent = this.inbox.lookUp(() -> this.store.add(idsOf(this.records)));
			List<InboxRecord> stored = new ArrayList<>();
			for (InboxRecord record : this.records) {
				if (absent.contains(record.ids().get(0))) {
					this.known.setInDoubt(record, false);
				}
				else {
					stored.add(record);
				}
			}
			if (!stored.isEmpty()) {
				warnOfEarlyCommit("the record is dead-lettered, because the QueueInbox has its id");
				inTransaction(() -> this.store.add(unfinishedIdsOf(stored)));
			}
		});
	}

	private void leaveOut(InboxRecord record, boolean isUnfinished) {
		this.records.remove(record);
		if (isUnfinished) {
			reject(record, null);
		}
		else {
			record.skip();
		}
	}

	private void failAfterCommit(Throwable error) {
		if (!this.areUnfinishedIdsStored) {
			afterwards("note that work is missing; a merge would skip the record",
					() -> inTransaction(() -> this.store.add(unfinishedIdsOf(this.records))));
		}
		this.records.forEach((record) -> reject(record, error));
	}

	private void reject(InboxRecord record, @Nullable Throwable cause) {
		this.inbox.warn(
				"The database work of {} is committed, but its Kafka sends or other work after that commit may be missing ({}); the record is rejected",
				record.toString(), (cause != null) ? Errors.describe(cause) : "an earlier attempt did not finish");
		record.reject(new QueuePartialCommitException(cause));
	}

	private void abandon(Reservation unused) {
		afterwards("check whether the failed handler has committed a part of its work", () -> inTransaction(() -> {
			if (unused.abandon()) {
				warnOfEarlyCommit("a retry repeats the committed work");
			}
		}));
	}

	private void warnOfEarlyCommit(String result) {
		this.inbox.warn("The handler of {} committed the inbox's transaction itself, and then failed; {}. "
				+ "Leave the commit to Spring: call no commit(), run no DDL such as TRUNCATE, and give jOOQ Spring's TransactionProvider",
				this.records.get(0).toString(), result);
	}

	private void inTransaction(Runnable statements) {
		new TransactionTemplate(this.manager).executeWithoutResult((transaction) -> statements.run());
	}

	/**
	 * Runs new transactions, even if the attempt has timed out. A failure is only logged,
	 * because it must not replace the result of the call.
	 */
	private void afterwards(String purpose, Runnable transactions) {
		boolean isInterrupted = Thread.interrupted();
		try {
			TransactionGuard.runUnguarded(transactions);
		}
		catch (RuntimeException ex) {
			this.inbox.warn("For {}, the inbox could not {}: {}", this.records.get(0).toString(), purpose,
					Errors.describe(ex));
		}
		finally {
			if (isInterrupted) {
				Thread.currentThread().interrupt();
			}
		}
	}

	private static Set<String> idsOf(List<InboxRecord> records) {
		return records.stream()
			.flatMap((record) -> record.ids().stream())
			.collect(Collectors.toCollection(TreeSet::new));
	}

	private static Set<String> unfinishedIdsOf(List<InboxRecord> records) {
		return records.stream().map(InboxRecord::unfinishedId).collect(Collectors.toCollection(TreeSet::new));
	}

}
