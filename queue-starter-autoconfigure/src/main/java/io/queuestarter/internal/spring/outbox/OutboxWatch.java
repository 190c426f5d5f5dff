package io.queuestarter.internal.spring.outbox;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.DataAccessException;
import org.springframework.transaction.TransactionException;
import org.springframework.util.StringUtils;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.thread.RecurringTask;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * A background task that counts the due and scheduled rows of the outbox for operators.
 * If a row has been due for over a minute, it reports {@code OUTBOX_BEHIND}: as a finding
 * of the queues that consume the row's topic, or else in the log. All queues report
 * {@link StrandedRows} as {@code OUTBOX_STRANDED}. <em>Thread-safe.</em>
 */
public final class OutboxWatch implements AutoCloseable {

	private static final Logger LOGGER = LoggerFactory.getLogger(OutboxWatch.class);

	private static final Duration INTERVAL = Duration.ofSeconds(2);

	private static final long BEHIND_MILLIS = 60_000;

	/** From this age, the status text mentions a due row. */
	private static final long SLOW_MILLIS = 5_000;

	/** If a count takes longer, the status says that the database does not answer. */
	private static final long SILENT_SECONDS = 10;

	/**
	 * Counting reads each row. So the pause after a count of the due rows grows by this
	 * multiple of the count's duration, by at most 30 seconds: after a count of 100 ms,
	 * it is 3 seconds instead of 2.
	 */
	private static final int DUE_PAUSE_FACTOR = 10;

	/**
	 * The time between two counts of the scheduled rows, as a multiple of a count's
	 * duration: 20 seconds for counts of 100 ms.
	 */
	private static final int SCHEDULED_PAUSE_FACTOR = 200;

	private static final long LONGEST_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(2);

	private static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(10);

	private final OutboxTable table;

	private final StrandedRows strandedRows;

	private final Queues queues;

	private final TimeSource time;

	private final BooleanSupplier isStarted;

	private volatile OutboxStatus status = new OutboxStatus(null, null, null, null, false,
			"The rows are not counted yet.");

	private volatile boolean isClosed;

	/** Volatile; the rows that nobody sends. */
	private volatile List<StrandedRows.Rows> stranded = List.of();

	/** Confined to the task. */
	private long nextHeartbeatNanos;

	/** Volatile; the start of the count that runs, or null. */
	private volatile @Nullable Long countStartNanos;

	/** Confined to the task; -1 before the first count. */
	private long scheduled = -1;

	/** Confined to the task. */
	private long nextScheduledNanos;

	/** Confined to the task; how long the last count of scheduled rows took. */
	private long lastCountNanos;

	public OutboxWatch(OutboxTable table, Queues queues, TimeSource time, BooleanSupplier isStarted) {
		this.table = table;
		this.strandedRows = new StrandedRows(table);
		this.nextHeartbeatNanos = time.nanoTime();
		this.queues = queues;
		this.time = time;
		this.isStarted = isStarted;
		this.nextScheduledNanos = time.nanoTime();
	}

	public OutboxTable table() {
		return this.table;
	}

	public OutboxStatus status() {
		Long countStart = this.countStartNanos;
		boolean isSilent = countStart != null
				&& TimeUnit.NANOSECONDS.toSeconds(this.time.nanoTime() - countStart) >= SILENT_SECONDS;
		return isSilent ? new OutboxStatus(null, null, null, null, true,
				"The database does not answer, or has no free connection.") : withStranded(this.status);
	}

	private OutboxStatus withStranded(OutboxStatus own) {
		String text = strandedText();
		return (own.behind() || text.isEmpty()) ? own
				: new OutboxStatus(own.due(), own.oldestSeconds(), own.refused(), own.scheduled(), true, text);
	}

	private String strandedText() {
		return this.stranded.stream().map(StrandedRows.Rows::text).collect(Collectors.joining("\n"));
	}

	/** The number of rows that no running instance sends, or null if it is unknown. */
	public @Nullable Long strandedCount() {
		return (status().due() != null) ? this.stranded.stream().mapToLong(StrandedRows.Rows::count).sum() : null;
	}

	public RecurringTask task() {
		return new RecurringTask(() -> this.isStarted.getAsBoolean() ? refresh() : INTERVAL, () -> this.isClosed);
	}

	/** The number of due rows now. Waits for the database. */
	public long countDue() {
		return this.table.inSeparateTransaction(this::countDueByTopic).stream().mapToLong(Due::rows).sum();
	}

	private Duration refresh() {
		this.countStartNanos = this.time.nanoTime();
		try {
			countScheduledIfDue();
			reportStrandedIfDue();
			long start = this.time.nanoTime();
			report(this.table.inTransaction(this::countDueByTopic));
			return INTERVAL
				.plusNanos(Math.min(DUE_PAUSE_FACTOR * (this.time.nanoTime() - start), LONGEST_PAUSE_NANOS / 4));
		}
		catch (DataAccessException | TransactionException | QueueException ex) {
			// Not logged here, because the relay logs such failures.
			this.status = new OutboxStatus(null, null, null, null, true, "The table cannot be read: "
					+ NestedExceptionUtils.getMostSpecificCause(ex).getClass().getName() + ".");
			return INTERVAL;
		}
		finally {
			this.countStartNanos = null;
		}
	}

	/**
	 * Counts the due rows of each topic. The second query adds the rows that wait for a
	 * retry, which have a {@code held_key} and a future {@code send_at}.
	 */
	private List<Due> countDueByTopic(OutboxSession session) {
		this.table.relayDatabase().learnFrom(session);
		long now = session.now();
		String select = "SELECT topic, COUNT(*), MIN(due_at), COUNT(last_error), MAX(last_error) FROM "
				+ this.table.name() + " WHERE ";
		List<Due> parts = session.jdbc()
			.query(select + "service = ? AND send_at <= ? GROUP BY topic UNION ALL " + select
					+ "held_key IS NOT NULL AND CONCAT(service, '') = ? AND send_at + 0 > ? GROUP BY topic",
					(row, number) -> new Due(row.getString(1), row.getLong(2), Math.max(0, now - row.getLong(3)),
							row.getLong(4), row.getString(5)),
					this.table.service(), now, this.table.service(), now);
		return List
			.copyOf(parts.stream().collect(Collectors.toMap(Due::topic, Function.identity(), Due::plus)).values());
	}

	private void countScheduledIfDue() {
		long start = this.time.nanoTime();
		if (start - this.nextScheduledNanos >= 0) {
			if (this.scheduled < 0) {
				this.strandedRows.warnOfOtherServices();
				this.strandedRows.warnOfOtherSchemas();
			}
			this.scheduled = this.table.inTransaction((session) -> session.queryNumber(
					"SELECT COUNT(*) FROM " + this.table.name() + " WHERE service = ? AND send_at > ? AND attempts = 0",
					this.table.service(), session.now()));
			// Use the shorter of the last two counts, because one slow answer is no sign
			// of a large table.
			long took = this.time.nanoTime() - start;
			this.nextScheduledNanos = start
					+ Math.min(SCHEDULED_PAUSE_FACTOR * Math.min(took, this.lastCountNanos), LONGEST_PAUSE_NANOS);
			this.lastCountNanos = took;
		}
	}

	private void reportStrandedIfDue() {
		if (this.time.nanoTime() - this.nextHeartbeatNanos < 0) {
			return;
		}
		boolean isLogged = !this.stranded.isEmpty();
		this.strandedRows.writeHeartbeat();
		this.stranded = this.strandedRows.find();
		this.nextHeartbeatNanos = this.time.nanoTime() + HEARTBEAT_NANOS;
		List<Finding> found = this.stranded.isEmpty() ? List.of()
				: List.of(Finding.of(Finding.Kind.OUTBOX_STRANDED, null, this.time.now(), strandedText()));
		this.queues.all().forEach((queue) -> queue.findings().report("stranded rows", found));
		if (!isLogged && this.queues.all().isEmpty()) {
			found.forEach((finding) -> LOGGER.warn("{}: {}", finding.kind(), finding.text()));
		}
	}

	private void report(List<Due> all) {
		Comparator<Due> byAge = Comparator.comparingLong(Due::ageMillis);
		Optional<Due> late = all.stream().filter(Due::isLate).max(byAge);
		boolean isLogged = this.status.behind();
		for (Queue queue : this.queues.all()) {
			List<Finding> found = all.stream()
				.filter((due) -> due.isLate() && queue.topics().consumes(due.topic()))
				.max(byAge)
				.map((due) -> Finding.of(Finding.Kind.OUTBOX_BEHIND, null, this.time.now(), due.text()))
				.stream()
				.toList();
			queue.findings().report("outbox", found);
			isLogged |= !found.isEmpty();
		}
		// Log only when the outbox falls behind, and only if no queue reports the
		// finding.
		if (late.isPresent() && !isLogged) {
			LOGGER.warn("{}: {}", Finding.Kind.OUTBOX_BEHIND, late.get().text());
		}
		if (late.isEmpty() && this.status.behind() && this.status.due() != null) {
			LOGGER.info("The outbox has caught up");
		}
		String text = late
			.or(() -> all.stream().filter((due) -> due.refused() > 0 || due.ageMillis() >= SLOW_MILLIS).max(byAge))
			.map(Due::text)
			.orElse("the outbox keeps up.");
		this.status = new OutboxStatus(all.stream().mapToLong(Due::rows).sum(),
				all.stream().mapToLong(Due::ageMillis).max().orElse(0) / 1000.0,
				all.stream().mapToLong(Due::refused).sum(), this.scheduled, late.isPresent(),
				StringUtils.capitalize(text));
	}

	@Override
	public void close() {
		this.isClosed = true;
	}

	/**
	 * The due rows of one topic, with the age of the oldest and the number that have
	 * failed.
	 */
	private record Due(String topic, long rows, long ageMillis, long refused, @Nullable String error) {

		Due plus(Due other) {
			return new Due(this.topic, this.rows + other.rows, Math.max(this.ageMillis, other.ageMillis),
					this.refused + other.refused, (this.error != null) ? this.error : other.error);
		}

		boolean isLate() {
			return this.ageMillis > BEHIND_MILLIS;
		}

		String text() {
			return "a record for '" + this.topic + "' has been due in the outbox for " + this.ageMillis / 1000 + " s."
					+ ((this.error != null) ? " Its error: " + this.error : "");
		}

	}

}
