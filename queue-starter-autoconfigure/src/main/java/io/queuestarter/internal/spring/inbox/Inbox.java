package io.queuestarter.internal.spring.inbox;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueInbox;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.thread.RecurringTask;

/**
 * Calls a handler in a database transaction that also stores the ids of its records, and
 * skips records whose ids are stored already. So a record has its effect once, although
 * it may be delivered several times. <em>Thread-safe.</em>
 */
public final class Inbox implements AutoCloseable {

	private static final Logger LOGGER = LoggerFactory.getLogger(Inbox.class);

	/** A limit for each kind of warning, by its text. */
	private final Map<String, LogLimit> warnings = new ConcurrentHashMap<>();

	private final RunningIds running = new RunningIds();

	private final QueueInbox store;

	private final PlatformTransactionManager manager;

	private final InboxCleaner cleaner;

	private final TimeSource time;

	/**
	 * Creates an inbox.
	 * @param lifetimes returns how long the queues need their ids; nothing while that is
	 * unknown
	 */
	public Inbox(QueueInbox store, PlatformTransactionManager manager, Supplier<List<IdLifetime>> lifetimes,
			TimeSource time) {
		this.store = store;
		this.manager = manager;
		this.cleaner = new InboxCleaner(store, new TransactionTemplate(manager), lifetimes, time);
		this.time = time;
	}

	public RecurringTask cleanupTask() {
		return this.cleaner.task();
	}

	/**
	 * Calls a handler, unless all its records are duplicates.
	 * @param known what is known about the handler's transactions
	 * @param handler returns whether it has succeeded
	 */
	public void run(List<InboxRecord> records, InboxHandler known, BooleanSupplier handler) {
		InboxCall call = new InboxCall(this, this.store, this.manager, this.running, known, records);
		if (this.store instanceof JdbcInbox table) {
			table.checkIfUnchecked(this.manager);
		}
		this.running.runAlone(records, () -> call.run(handler));
	}

	/**
	 * Returns those of the ids that are stored. It adds them and rolls back, because that
	 * waits for a call that still runs elsewhere, whereas a query would miss its id.
	 */
	Set<String> findStored(Set<String> ids) {
		Set<String> stored = new HashSet<>(ids);
		if (!ids.isEmpty()) {
			if (this.store instanceof JdbcInbox table) {
				table.checkIfUnchecked(this.manager);
			}
			stored.removeAll(lookUp(
					() -> (this.store instanceof JdbcInbox table) ? table.addToOwnTable(ids) : this.store.add(ids)));
		}
		return stored;
	}

	/** Runs a query in a transaction that is rolled back. */
	<T> T lookUp(Supplier<T> query) {
		return Objects.requireNonNull(new TransactionTemplate(this.manager).execute((transaction) -> {
			transaction.setRollbackOnly();
			return query.get();
		}));
	}

	/** Logs a warning, but not one for each record. */
	void warn(String text, Object... arguments) {
		this.warnings.computeIfAbsent(text, (first) -> new LogLimit(this.time::nanoTime)).warn(LOGGER, text, arguments);
	}

	/**
	 * Postpones a send until the inbox's transaction of this thread has committed.
	 * Returns false if there is no such transaction.
	 */
	public static boolean sendAfterCommit(Callable<Future<?>> send) {
		Optional<InboxTransaction> current = InboxTransaction.current();
		current.ifPresent((transaction) -> transaction.sendAfterCommit(send));
		return current.isPresent();
	}

	/**
	 * Lets the inbox's transaction of this thread, if any, end with an error although the
	 * handler returns.
	 */
	public static void failTransaction(RuntimeException error) {
		InboxTransaction.current().ifPresent((transaction) -> transaction.fail(error));
	}

	@Override
	public void close() {
		this.cleaner.close();
	}

}
