package io.queuestarter.internal.engine.waiting;

import java.time.Instant;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;

/**
 * Parks records in memory until a time of day, and then wakes them, which queues them for
 * a slot. Records are woken in the order of their due time, then of their offset in the
 * source topic. <em>Thread-safe.</em>
 */
/*
 * One timer task serves all records. With a task for each record, rounding errors would
 * decide the order of records with the same due time.
 *
 * Records are woken under this object's lock, which is taken before the dispatcher's.
 */
final class DueTimeQueue {

	private static final Comparator<Entry> ORDER = Comparator.comparingLong(Entry::dueMillis)
		.thenComparingLong(Entry::sourceOffset)
		.thenComparingLong(Entry::sequence);

	/**
	 * After an overdue record arrives, nothing is woken for this time, because records
	 * that must run before it may still arrive.
	 */
	private static final long GATHER_MILLIS = 200;

	/** Further overdue records prolong that wait up to this total. */
	private static final long MAX_GATHER_MILLIS = 1_000;

	private final ScheduledExecutorService timer;

	private final TimeSource time;

	/** The clock that the due times refer to. */
	private final Supplier<Instant> clock;

	private final Consumer<Delivery> wake;

	@GuardedBy("this")
	private final NavigableSet<Entry> entries = new TreeSet<>(ORDER);

	@GuardedBy("this")
	private long sequence;

	@GuardedBy("this")
	private int unscheduled;

	/** No record is woken before this time. */
	@GuardedBy("this")
	private long gatherUntil;

	/** Arrival of the first overdue record that is not woken yet, or 0. */
	@GuardedBy("this")
	private long gatherSince;

	@GuardedBy("this")
	private @Nullable Future<?> alarm;

	DueTimeQueue(ScheduledExecutorService timer, TimeSource time, Supplier<Instant> clock, Consumer<Delivery> wake) {
		this.timer = timer;
		this.time = time;
		this.clock = clock;
		this.wake = wake;
	}

	synchronized void add(Delivery delivery, WaitReason reason, long dueMillis) {
		long now = this.clock.get().toEpochMilli();
		long left = dueMillis - now;
		if (delivery.record() == null || !delivery.park(DeliveryState.QUEUED, reason,
				this.time.nanoTime() + TimeUnit.MILLISECONDS.toNanos(left))) {
			return;
		}
		Entry entry = new Entry(dueMillis, delivery.polled().sourceOffset(), this.sequence++, delivery,
				reason == WaitReason.SCHEDULE);
		if (left <= 0) {
			this.gatherSince = (this.gatherSince > 0) ? this.gatherSince : now;
			this.gatherUntil = Math.min(now + GATHER_MILLIS, this.gatherSince + MAX_GATHER_MILLIS);
		}
		this.entries.add(entry);
		count(entry, 1);
		delivery.onRelease(() -> remove(entry));
		if (!this.entries.isEmpty() && this.entries.first().equals(entry)) {
			setAlarm();
		}
	}

	private synchronized void remove(Entry entry) {
		if (this.entries.remove(entry)) {
			count(entry, -1);
		}
	}

	@GuardedBy("this")
	private void count(Entry entry, int change) {
		if (entry.isScheduled()) {
			entry.delivery().range().scheduled().addAndGet(change);
		}
		else {
			this.unscheduled += change;
		}
	}

	synchronized void wakeDue() {
		if (wakeDueEntries()) {
			setAlarm();
		}
	}

	/** Wakes the records that are due, and returns whether there were any. */
	@GuardedBy("this")
	private boolean wakeDueEntries() {
		int before = this.entries.size();
		long now = this.clock.get().toEpochMilli();
		if (isGathering(now)) {
			return false;
		}
		this.gatherSince = 0;
		while (!this.entries.isEmpty() && this.entries.first().dueMillis() <= now) {
			Entry first = this.entries.first();
			remove(first);
			this.wake.accept(first.delivery());
		}
		return this.entries.size() < before;
	}

	/**
	 * Whether overdue records are still being collected. That also ends if the clock was
	 * set back.
	 */
	@GuardedBy("this")
	private boolean isGathering(long now) {
		return this.gatherSince > 0 && now >= this.gatherSince && now < this.gatherUntil;
	}

	/**
	 * Always sets the next alarm, because no record may be due yet if the clock was set
	 * back.
	 */
	private synchronized void onAlarm() {
		wakeDueEntries();
		setAlarm();
	}

	@GuardedBy("this")
	private void setAlarm() {
		if (this.alarm != null) {
			this.alarm.cancel(false);
		}
		long now = this.clock.get().toEpochMilli();
		try {
			this.alarm = this.entries.isEmpty() ? null
					: this.timer.schedule(this::onAlarm,
							(isGathering(now) ? this.gatherUntil : this.entries.first().dueMillis()) - now,
							TimeUnit.MILLISECONDS);
		}
		catch (RejectedExecutionException ex) {
			// The application is closing, and releases the records unsettled.
			this.alarm = null;
		}
	}

	/**
	 * Number of records that wait for a retry delay or for their zone, and not for a
	 * scheduled time.
	 */
	synchronized int waiting() {
		return this.unscheduled;
	}

	private record Entry(long dueMillis, long sourceOffset, long sequence, Delivery delivery, boolean isScheduled) {
	}

}
