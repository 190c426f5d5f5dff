package io.queuestarter.dispatch;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * Limits how many tasks, and how much data, one or several {@link Dispatcher}s start per
 * second. <em>Thread-safe.</em>
 *
 * @param <T> type of the tasks
 */
/*
 * Each dispatcher checks and takes under its own lock, so two may take the last task. The
 * balance is then negative, and the next refill pays the debt.
 */
public final class Throttle<T> {

	/** What is not used is saved for this time, so that a late refill loses nothing. */
	private static final double SAVED_SECONDS = 0.25;

	private static final double NANOS = 1_000_000_000;

	private final List<Dispatcher<T>> dispatchers = new CopyOnWriteArrayList<>();

	private final Rate rate;

	private final ToLongFunction<? super T> sizeOf;

	/** Number of tasks that may start now. */
	private final Balance tasks = new Balance();

	/** Bytes that may start now; below 0 after a large task. */
	private final Balance bytes = new Balance();

	@GuardedBy("this")
	private long filledNanos;

	/** The dispatcher that goes first after the next refill. */
	@GuardedBy("this")
	private int turn;

	/**
	 * Creates a limit. No task starts before the first refill.
	 * @param rate the limits
	 * @param sizeOf size of a task in bytes
	 * @param nowNanos current time
	 */
	public Throttle(Rate rate, ToLongFunction<? super T> sizeOf, long nowNanos) {
		this.rate = rate;
		this.sizeOf = sizeOf;
		this.filledNanos = nowNanos;
	}

	/**
	 * Limits a dispatcher.
	 * @param dispatcher the dispatcher, before it gets tasks
	 */
	public void limit(Dispatcher<T> dispatcher) {
		dispatcher.roster.change(() -> dispatcher.roster.slots.throttle(this));
		this.dispatchers.add(dispatcher);
	}

	/** Number of tasks that may start now. */
	int left() {
		return (this.bytes.get() > 0) ? (int) Math.max(0, Math.min(Integer.MAX_VALUE, this.tasks.get())) : 0;
	}

	void started(T task) {
		add(-1, task);
	}

	void refund(T task) {
		add(1, task);
	}

	private void add(int count, T task) {
		this.tasks.add(count, Double.MAX_VALUE);
		this.bytes.add((double) count * this.sizeOf.applyAsLong(task), Double.MAX_VALUE);
	}

	/**
	 * Lets more tasks start. Call it several times a second.
	 * @param share part of the limits that applies, from 0 to 1
	 * @param nowNanos current time
	 */
	public void refill(double share, long nowNanos) {
		int first = fill(share, nowNanos);
		for (int index = 0; index < this.dispatchers.size(); index++) {
			this.dispatchers.get((first + index) % this.dispatchers.size()).roster.change(() -> {
			});
		}
	}

	/** Dispatchers take turns only when there is something to take. */
	private synchronized int fill(double share, long nowNanos) {
		boolean wasEmpty = left() == 0;
		double seconds = share * Math.max(0, nowNanos - this.filledNanos) / NANOS;
		this.filledNanos = Math.max(this.filledNanos, nowNanos);
		this.tasks.add(this.rate.records() * seconds, saved(this.rate.records(), share));
		this.bytes.add(this.rate.bytes() * seconds, saved(this.rate.bytes(), share));
		if (wasEmpty && left() > 0) {
			this.turn = (this.turn + 1) % this.dispatchers.size();
		}
		return this.turn;
	}

	private static double saved(double perSecond, double share) {
		return Math.max(1, perSecond * share * SAVED_SECONDS);
	}

	/**
	 * Limits per second.
	 *
	 * @param records number of tasks; {@link Double#MAX_VALUE} for no limit
	 * @param bytes their size; {@link Double#MAX_VALUE} for no limit
	 */
	public record Rate(double records, double bytes) {

	}

	/** An atomic {@code double}. */
	private static final class Balance {

		private final AtomicLong bits = new AtomicLong();

		double get() {
			return Double.longBitsToDouble(this.bits.get());
		}

		void add(double amount, double most) {
			this.bits.updateAndGet(
					(before) -> Double.doubleToRawLongBits(Math.min(Double.longBitsToDouble(before) + amount, most)));
		}

	}

}
