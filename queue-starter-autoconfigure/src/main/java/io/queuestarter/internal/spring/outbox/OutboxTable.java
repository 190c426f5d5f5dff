package io.queuestarter.internal.spring.outbox;

import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.TransactionException;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.spring.jdbc.TableCheck;

/**
 * Gives access to the rows of one service in the table {@code kafka_queue_outbox}. It
 * finds, creates and checks the table, opens the outbox's own database sessions, and
 * derives the ids of rows. If the database is unavailable at startup, the first use
 * repeats the search for the table. <em>Thread-safe.</em>
 */
public final class OutboxTable {

	private static final Logger LOGGER = LoggerFactory.getLogger(OutboxTable.class);

	private static final long LONGEST_WAIT_SECONDS = 90;

	private static final long CALLERS_WAIT_SECONDS = 5;

	private static final Consumer<String> NO_SCRIPT = (script) -> LOGGER.debug("Only startup may run {}", script);

	private final DataSource database;

	private final String service;

	private final RelayDatabase relayDatabase = new RelayDatabase();

	private final QueueThreads threads = QueueThreads.likeCurrent();

	/** The latest search for the table. */
	@GuardedBy("this")
	private @Nullable CompletableFuture<OutboxSchema> search;

	/**
	 * That search with the shorter timeout for application threads; null until such a
	 * thread waits for it.
	 */
	@GuardedBy("this")
	private @Nullable CompletableFuture<OutboxSchema> callersWait;

	/** Volatile; whether the service had never sent a row when this instance started. */
	private volatile boolean isNewService;

	public OutboxTable(DataSource database, String service) {
		this.database = database;
		this.service = service;
	}

	/**
	 * Checks the table at startup.
	 * @param initializer runs a script of the class path, if the settings allow that
	 * @param mustCreate whether nobody else would create the table, so that startup needs
	 * the database
	 * @return whether the database was available
	 */
	public boolean prepare(Consumer<String> initializer, boolean mustCreate) {
		try {
			await(search(initializer));
			return true;
		}
		catch (DataAccessException | TransactionException ex) {
			// Then the DataSource itself has refused, for example because the thread has
			// no tenant.
			if (!ex.contains(SQLException.class) && !ex.contains(TimeoutException.class)) {
				throw new QueueConfigurationException(
						"The outbox got no connection on a thread of its own: " + ex.getMostSpecificCause(),
						"Give the DataSource a default target or schema for threads without a tenant.");
			}
			// Startup continues without the database, unless the SQL is wrong or the
			// table must be created now. A lock conflict never fails it.
			if (TableCheck.isUnusable(ex) || (mustCreate && !(ex instanceof ConcurrencyFailureException))) {
				throw ex;
			}
			LOGGER.warn("The database is not available, so the table of the outbox is checked later: {}",
					OutboxClaims.textOf(ex));
			return false;
		}
	}

	/** Waits for the check of the table if startup has not made it. */
	OutboxSchema schema() {
		return await(search(NO_SCRIPT));
	}

	/**
	 * Like {@link #schema()}, for an application thread that holds a connection. All such
	 * threads share one timeout of five seconds, because the check may need one of their
	 * connections.
	 */
	OutboxSchema schemaForCaller() {
		CompletableFuture<OutboxSchema> result;
		synchronized (this) {
			result = search(NO_SCRIPT);
			if (!result.isDone()) {
				result = (this.callersWait != null) ? this.callersWait
						: result.copy().orTimeout(CALLERS_WAIT_SECONDS, TimeUnit.SECONDS);
				this.callersWait = result;
			}
		}
		return await(result);
	}

	private synchronized CompletableFuture<OutboxSchema> search(Consumer<String> initializer) {
		if (this.search == null || this.search.isCompletedExceptionally()) {
			this.search = onOwnThread(() -> find().orElseGet(() -> create(initializer)));
			this.callersWait = null;
		}
		return this.search;
	}

	private Optional<OutboxSchema> find() {
		try (OutboxSession session = OutboxSession.open(this.database, OutboxSession.LONG_TIMEOUT)) {
			Optional<OutboxSchema> found = OutboxSchema.find(session);
			found.ifPresent((schema) -> {
				this.isNewService = session.inTransaction((own) -> {
					this.relayDatabase.learnFrom(own);
					return own.queryNumber(
							"SELECT COUNT(*) FROM " + schema.table() + " WHERE id = ? AND name IS NOT NULL",
							leaseId()) == 0;
				});
				LOGGER.info("The outbox sends the rows of service '{}' in table {}", this.service, schema.table());
			});
			return found;
		}
	}

	/**
	 * Creates the table. The script may fail because another instance is creating the
	 * table too.
	 */
	private OutboxSchema create(Consumer<String> initializer) {
		Dialect dialect;
		try (OutboxSession session = OutboxSession.open(this.database, OutboxSession.LONG_TIMEOUT)) {
			dialect = session.dialect();
		}
		try {
			initializer.accept(dialect.script());
		}
		catch (DataAccessException ex) {
			OutboxSchema existing = find().orElseThrow(() -> ex);
			LOGGER.info("Using the existing table of the outbox, although its script failed: {}",
					ex.getMostSpecificCause().toString());
			return existing;
		}
		return find().orElseThrow(() -> OutboxSchema.missing(dialect));
	}

	/**
	 * Runs work on a new thread, which has neither a tenant nor a transaction. So it sees
	 * the same table as the relay, which sends the rows.
	 */
	private <T> CompletableFuture<T> onOwnThread(Supplier<T> work) {
		return CompletableFuture.supplyAsync(work, (task) -> this.threads.create("queue-outbox", task).start());
	}

	private static <T> T await(CompletableFuture<T> result) {
		try {
			return result.orTimeout(LONGEST_WAIT_SECONDS, TimeUnit.SECONDS).get();
		}
		catch (ExecutionException ex) {
			throw (ex.getCause() instanceof RuntimeException cause) ? cause : new DataAccessResourceFailureException(
					"The outbox could not read its table; the database does not answer, or the pool has no free connection",
					ex.getCause());
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new QueueException("Interrupted while reading the table of the outbox", ex);
		}
	}

	/** Borrows a connection. For the outbox's own threads only. */
	OutboxSession open(Duration timeout) {
		// Finish the check of the table first, because it needs a connection too, and
		// the pool may have only one.
		schema();
		return OutboxSession.open(this.database, timeout);
	}

	/** Runs one transaction. For the outbox's own threads only. */
	<T> T inTransaction(Function<OutboxSession, T> work) {
		try (OutboxSession session = open(OutboxSession.LONG_TIMEOUT)) {
			return session.inTransaction(work);
		}
	}

	/** Runs one transaction apart from any that the calling thread has. */
	<T> T inSeparateTransaction(Function<OutboxSession, T> work) {
		return await(onOwnThread(() -> inTransaction(work)));
	}

	public TableCheck check() {
		return schemaForCaller().check(this.database);
	}

	RelayDatabase relayDatabase() {
		return this.relayDatabase;
	}

	boolean isNewService() {
		return this.isNewService;
	}

	/** Runs statements in the transaction of the calling thread. */
	JdbcTemplate jdbc() {
		return new JdbcTemplate(this.database);
	}

	/** The table's name with its schema, for use in statements. */
	String name() {
		return schema().table();
	}

	String service() {
		return this.service;
	}

	String leaseId() {
		return idOf("lease");
	}

	/**
	 * The id of a row that all instances of the service must find: a named record or the
	 * lease. It is a hash, so that comparisons do not depend on the database's collation.
	 */
	String idOf(String... parts) {
		return "n" + HexFormat.of().formatHex(digest(parts), 0, 17);
	}

	byte[] digest(String... parts) {
		String text = this.service
				+ Stream.of(parts).map((part) -> "/" + part.length() + "/" + part).collect(Collectors.joining());
		return Digests.sha256().digest(text.getBytes(StandardCharsets.UTF_8));
	}

	/**
	 * A random id for a row without a name. It starts with the time, so that new rows are
	 * neighbours in the index.
	 */
	static String newId() {
		return HexFormat.of().toHexDigits(TimeSource.SYSTEM.now().toEpochMilli(), 12)
				+ UUID.randomUUID().toString().replace("-", "").substring(8);
	}

	/**
	 * A random id that directly follows the id of a named row in the index. A cancel that
	 * waits while the row changes its id can end up with InnoDB's lock on the gap that
	 * the row has left. Two cancels in one gap would deadlock, so the row stays between
	 * their gaps.
	 */
	static String newIdAfter(String namedId) {
		return namedId.substring(0, 17) + "z" + newId().substring(18);
	}

	/** For tests: brings the time of all scheduled rows forward. */
	public void advance(Duration time) {
		inSeparateTransaction((session) -> session.jdbc()
			.update("UPDATE " + name()
					+ " SET send_at = GREATEST(send_at - ?, #), due_at = GREATEST(due_at - ?, #) WHERE service = ? AND send_at > #"
						.replace("#", session.dialect().now()),
					time.toMillis(), time.toMillis(), this.service));
	}

}
