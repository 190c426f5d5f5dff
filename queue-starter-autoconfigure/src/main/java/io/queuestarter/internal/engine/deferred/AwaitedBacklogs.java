package io.queuestarter.internal.engine.deferred;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.PolledRecord;
import io.queuestarter.internal.engine.delivery.WaitReason;

/**
 * Keeps the order of keys beside the backlogs of an ordered partition, by one rule: a
 * record stays out of the dispatcher while an earlier record of its key may be in the
 * log. A scheduled record counts as later than all that were read before it came.
 * <em>Thread-safe</em>, except where a method says otherwise.
 */
/*
 * Records enter and leave the dispatcher under this object's lock, so that none can slip
 * in between. They do not wait in the line of their key, because the earlier record would
 * queue behind them. The lowest unfinished record never waits here.
 */
final class AwaitedBacklogs {

	@GuardedBy("this")
	private final KeysInLog keys;

	/** The records that wait here, by the digest of their key. */
	@GuardedBy("this")
	private final Map<Long, Line> lines = new LinkedHashMap<>();

	/** Volatile; the number of those records. */
	private volatile int waiting;

	/** Volatile; see {@link #setUnknown}. */
	private volatile long unknownFrom = Long.MAX_VALUE;

	@GuardedBy("this")
	private long unknownEnd = -1;

	/** Volatile; whether further keys would exceed the budget. */
	private volatile boolean isFull;

	@GuardedBy("this")
	private long arrivals;

	@GuardedBy("this")
	private boolean isClosed;

	AwaitedBacklogs(KeyBudget budget) {
		this.keys = new KeysInLog(budget);
	}

	/** Notes that a backlog has a record of a key in the log. */
	synchronized void add(long key, BacklogInLog backlog, long offset) {
		if (!this.isClosed) {
			this.keys.add(key, backlog, offset);
			this.isFull = this.keys.isFull();
		}
	}

	/** Sets the offsets at which any key may have a record, because they are unread. */
	synchronized void setUnknown(long from, long end) {
		this.unknownFrom = (from < end) ? from : Long.MAX_VALUE;
		this.unknownEnd = (from < end) ? end : -1;
	}

	/** The first of those offsets, or {@link Long#MAX_VALUE}. */
	long unknownFrom() {
		return this.unknownFrom;
	}

	boolean isFull() {
		return this.isFull;
	}

	int waiting() {
		return this.waiting;
	}

	/** Whether a key may have a record in the log up to an offset. */
	synchronized boolean mayBeInLog(long key, long offset) {
		return this.unknownFrom <= offset || holding(key, offset) != null;
	}

	/** The backlog that may have it, by the offsets that have been read; or null. */
	synchronized @Nullable BacklogInLog holding(long key, long offset) {
		return (this.keys.findUpTo(key, offset) instanceof KeysInLog.Hit hit) ? hit.backlog() : null;
	}

	/** The last offset at which a key may have a record in the log, or -1. */
	synchronized long lastOf(long key) {
		return Math.max(this.unknownEnd - 1, this.keys.lastOf(key));
	}

	/** Whether a backlog has a later record of the key of a record in the log. */
	synchronized boolean hasLater(BacklogInLog backlog, Delivery delivery) {
		return this.keys.hasAfter(DeliveryOrder.digestOf(delivery), backlog, delivery.offset());
	}

	/** Whether a record of a key has ended while it waited here, or is about to. */
	synchronized boolean hasEnded(long key) {
		Line line = this.lines.get(key);
		return line != null && line.records.stream()
			.anyMatch((held) -> held.delivery().order().isDeferrable()
					&& held.delivery().state() != DeliveryState.WAITING);
	}

	/**
	 * Holds a queued record that has not entered the dispatcher, if it must wait.
	 * @param enter runs if it need not wait
	 * @return whether it must wait
	 */
	synchronized boolean holdOr(Delivery delivery, Runnable enter) {
		long key = DeliveryOrder.digestOf(delivery);
		Line line = this.lines.get(key);
		long place = placeOf(delivery, key, line);
		if ((line == null || line.records.first().place() > place) && !mayBeInLog(key, place / 2)) {
			enter.run();
			return false;
		}
		if (park(delivery)) {
			hold(key, new Held(delivery, place, ++this.arrivals));
		}
		return true;
	}

	/**
	 * Twice the offset of a record, or one more for a record that follows that offset.
	 */
	private long placeOf(Delivery delivery, long key, @Nullable Line line) {
		if (delivery.order().isDeferrable()) {
			return 2 * delivery.offset();
		}
		PolledRecord polled = delivery.polled();
		long last = (polled.goesBeforeWaiting() || polled.isMovedAside()) ? -1
				: Math.max(lastOf(key), (line != null) ? line.records.last().place() / 2 : -1);
		return 2 * Math.max(polled.sourceOffset(), last) + 1;
	}

	private static boolean park(Delivery delivery) {
		boolean isParked = delivery.park(DeliveryState.QUEUED, WaitReason.KEY, Delivery.NOT_KNOWN);
		if (isParked) {
			delivery.order().setOutOfLine(true);
		}
		return isParked;
	}

	private synchronized void hold(long key, Held held) {
		Line line = this.lines.computeIfAbsent(key, (same) -> new Line());
		line.records.add(held);
		line.awaited = null;
		this.waiting = waiting() + 1;
	}

	/**
	 * Returns the newest of some records of a key to the log, as far as they only wait.
	 * The later records of that key then wait here. Consumer thread only.
	 * @param records by offset; at least one
	 * @param forget takes each of them out of the backlog's memory, the newest first
	 */
	void returnToLog(List<Delivery> records, BacklogInLog backlog, Consumer<Delivery> forget) {
		for (Delivery delivery : withdraw(records, backlog).reversed()) {
			forget.accept(delivery);
			delivery.release();
		}
	}

	/** They leave the dispatcher first, because ending one there starts the next. */
	private synchronized List<Delivery> withdraw(List<Delivery> records, BacklogInLog backlog) {
		long key = DeliveryOrder.digestOf(records.getFirst());
		int left = records.size();
		while (left > 0 && remove(key, records.get(left - 1))) {
			left--;
		}
		left -= (left > 0) ? withdrawFromLine(key, records.subList(0, left)) : 0;
		List<Delivery> returned = records.subList(left, records.size());
		for (Delivery delivery : returned) {
			backlog.returned(delivery.offset());
			add(key, backlog, delivery.offset());
		}
		return returned;
	}

	private synchronized boolean remove(long key, Delivery delivery) {
		Line line = this.lines.get(key);
		if (line == null) {
			return false;
		}
		int before = line.records.size();
		long place = 2 * delivery.offset();
		line.records.subSet(new Held(delivery, place, Long.MIN_VALUE), new Held(delivery, place, Long.MAX_VALUE))
			.clear();
		this.waiting = waiting() - before + line.records.size();
		if (line.records.isEmpty()) {
			this.lines.remove(key);
		}
		return line.records.size() < before;
	}

	/** Returns how many were taken from the end of the list. */
	private synchronized int withdrawFromLine(long key, List<Delivery> records) {
		List<Delivery> left = new ArrayList<>(records);
		List<Held> later = new ArrayList<>();
		int count = Objects.requireNonNull(records.getFirst().queue()).withdrawNewest(records, (next) -> {
			if (next == left.getLast()) {
				return !next.isBegun() && next.move(DeliveryState.QUEUED, DeliveryState.DECIDING)
						&& left.removeLast() == next;
			}
			long place = next.order().isDeferrable() ? 2 * next.offset() : 2 * left.getLast().offset() + 1;
			return place > 2 * left.getLast().offset() && park(next) && later.add(new Held(next, place, 0));
		});
		// They go before the records that have waited here longer, in the order of the
		// line.
		this.arrivals += later.size();
		long arrival = -this.arrivals;
		long before = 0;
		for (Held held : later.reversed()) {
			before = (held.place() % 2 == 0) ? held.place() : Math.max(held.place(), before | 1);
			hold(key, new Held(held.delivery(), before, arrival++));
		}
		return count;
	}

	/**
	 * Dispatches the records that need not wait any more, and frees memory.
	 * @param taken a number that grows with each record that leaves the log
	 * @param hasBacklogs whether any is left
	 */
	synchronized void advance(long taken, boolean hasBacklogs) {
		if (hasBacklogs) {
			this.keys.tidy(taken);
		}
		else {
			this.keys.clear();
			setUnknown(0, 0);
		}
		this.isFull = this.keys.isFull();
		this.lines.entrySet().removeIf((line) -> dispatch(line.getKey(), line.getValue()));
	}

	/** Returns whether the line is empty. */
	private synchronized boolean dispatch(long key, Line line) {
		while (!line.records.isEmpty() && (line.awaited == null || !line.awaited.isInLog())) {
			long offset = line.records.first().place() / 2;
			line.awaited = this.keys.findUpTo(key, offset);
			if (line.awaited != null || this.unknownFrom <= offset) {
				return false;
			}
			Delivery delivery = line.records.first().delivery();
			if (delivery.waits().waitedFor(WaitReason.KEY)
					&& delivery.move(DeliveryState.WAITING, DeliveryState.QUEUED)) {
				delivery.order().setOutOfLine(false);
				Objects.requireNonNull(delivery.queue()).resubmit(delivery);
			}
			else if (delivery.order().isOutOfLine() && !delivery.isEnded() && !this.isClosed) {
				// Its letter is being written, and it may still have to run.
				return false;
			}
			line.records.removeFirst();
			this.waiting = waiting() - 1;
		}
		return line.records.isEmpty();
	}

	/** Ends all waits, because the partition is no longer read. */
	synchronized void close() {
		this.isClosed = true;
		advance(0, false);
	}

	/** The records of one key; at least one. */
	private static final class Line {

		final NavigableSet<Held> records = new TreeSet<>(
				Comparator.comparingLong(Held::place).thenComparingLong(Held::arrival));

		/** What the first record waits for, if that is known. */
		KeysInLog.@Nullable Hit awaited;

	}

	private record Held(Delivery delivery, long place, long arrival) {
	}

}
