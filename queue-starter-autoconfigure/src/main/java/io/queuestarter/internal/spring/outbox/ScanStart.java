package io.queuestarter.internal.spring.outbox;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * Chooses where in the index the outbox's search for due rows starts on PostgreSQL. While
 * any old transaction is open, deleted rows stay in the index, and a search from the
 * beginning would read them all. <em>Relay thread only.</em>
 */
/*
 * Rows commit out of order, so a search may not simply start behind the last row. A row
 * before that position belongs to a transaction that was running when the position was
 * reached. So the search may start there while all those transactions are still running.
 * If one has ended, the search is repeated from the beginning.
 *
 * Each second, a mark notes the position and the next transaction id. Say that row 900
 * was reached at second 1. By second 2, each writer of an earlier row has its id, so that
 * id is below the one noted then. At second 3, the transactions with such an id that
 * still run are remembered, and searches start at row 900.
 *
 * An operator may also make an old row due. So a complete search runs now and then.
 */
final class ScanStart {

	private static final long MARK_NANOS = TimeUnit.SECONDS.toNanos(1);

	/**
	 * A start needs the position of the oldest mark, the transaction id of the second,
	 * and the transactions that run at the third.
	 */
	private static final int MARKS = 3;

	/** The time between two complete searches is this many times their duration. */
	private static final int PAUSE_FACTOR = 200;

	private static final long LONGEST_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

	private final TimeSource time;

	/** The oldest is first. */
	private final List<Mark> marks = new ArrayList<>();

	/** The highest position at which a search has found a row. */
	private Position reached = Position.FIRST;

	private Start start = Start.FIRST;

	private long nextCompleteNanos;

	ScanStart(TimeSource time) {
		this.time = time;
		this.nextCompleteNanos = time.nanoTime();
	}

	/** Makes the next search complete, because old rows may have become due. */
	void reset() {
		this.start = Start.FIRST;
	}

	/** Like {@link #reset()}, but only for scheduled, named and retried rows. */
	void resetTimed() {
		this.start = new Start(new Position(this.start.position().seq(), Position.FIRST.sendAt()),
				this.start.writers());
	}

	/** Runs a search from a position before which no row is due. */
	DueRows.Found search(OutboxSession session, Function<Position, DueRows.Found> search) {
		if (session.dialect() != Dialect.POSTGRESQL) {
			return search.apply(Position.FIRST);
		}
		Start next = nextStart(session);
		long begun = this.time.nanoTime();
		Start used = (begun - this.nextCompleteNanos >= 0) ? Start.FIRST : this.start;
		DueRows.Found found = search.apply(used.position());
		// A remembered transaction has ended, and may have committed a row before the
		// start.
		if (!used.writers().isEmpty() && !Snapshot.of(session).running().containsAll(used.writers())) {
			reset();
			return search(session, search);
		}
		if (used.equals(Start.FIRST)) {
			this.nextCompleteNanos = begun
					+ Math.min(PAUSE_FACTOR * (this.time.nanoTime() - begun), LONGEST_PAUSE_NANOS);
		}
		this.start = new Start(found.lower(next.position()), next.writers());
		this.reached = found.raise(this.reached);
		return found;
	}

	/**
	 * The start for later searches. The caller moves it back if the current search finds
	 * a row before it.
	 */
	private Start nextStart(OutboxSession session) {
		long now = this.time.nanoTime();
		boolean isMarkDue = this.marks.isEmpty() || now - this.marks.getLast().nanos() >= MARK_NANOS;
		if (!isMarkDue && !this.start.equals(Start.FIRST)) {
			return this.start;
		}
		Snapshot snapshot = Snapshot.of(session);
		if (isMarkDue) {
			this.marks.add(new Mark(now, this.reached, snapshot.nextId()));
			this.marks.subList(0, Math.max(0, this.marks.size() - MARKS)).clear();
		}
		return (this.marks.size() < MARKS) ? Start.FIRST : new Start(this.marks.get(0).position(),
				snapshot.running().stream().filter((id) -> id < this.marks.get(1).nextId()).toList());
	}

	/**
	 * A position in the index.
	 *
	 * @param seq the sequence number, for rows that are sent at once and in order
	 * @param sendAt the time to send, for scheduled, named and retried rows
	 */
	record Position(long seq, long sendAt) {

		static final Position FIRST = new Position(Long.MIN_VALUE, 1);

	}

	/** A position, and the transactions that may still commit a row before it. */
	private record Start(Position position, List<Long> writers) {

		static final Start FIRST = new Start(Position.FIRST, List.of());

	}

	/**
	 * The position that searches had reached at some time, and the next transaction id at
	 * that time.
	 */
	private record Mark(long nanos, Position position, long nextId) {
	}

	/**
	 * A snapshot of PostgreSQL's transactions.
	 *
	 * @param nextId its {@code xmax}, the id after the highest one whose transaction has
	 * ended
	 * @param running the lower ids whose transactions still run
	 */
	private record Snapshot(long nextId, List<Long> running) {

		/** Reads a text such as {@code 10:20:10,14}: lowest, next and running ids. */
		static Snapshot of(OutboxSession session) {
			String text = String
				.valueOf(session.jdbc().queryForObject("SELECT txid_current_snapshot()::text", String.class));
			List<Long> ids = Stream.of(text.split("[:,]")).map(Long::valueOf).toList();
			return new Snapshot(ids.get(1), ids.subList(2, ids.size()));
		}

	}

}
