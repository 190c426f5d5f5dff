package io.queuestarter.internal.engine.dispatch;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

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
public final class RateLimiter<T> {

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

	/** Time since {@link #need()}. */
	@GuardedBy("this")
	private double watchedSeconds;

	/** How much of that time tasks waited for the rate. */
	@GuardedBy("this")
	private double waitedSeconds;

	/** How long the tasks of that time would have taken at the full rate. */
	@GuardedBy("this")
	private double usedSeconds;

	/**
	 * Creates a limit. No task starts before the first refill.
	 * @param rate the limits
	 * @param sizeOf size of a task in bytes
	 * @param nowNanos current time
	 */
	public RateLimiter(Rate rate, ToLongFunction<? super T> sizeOf, long nowNanos) {
		this.rate = rate;
		this.sizeOf = sizeOf;
		this.filledNanos = nowNanos;
	}

	/**
	 * Limits a dispatcher.
	 * @param dispatcher a dispatcher without a limit
	 */
	public void limit(Dispatcher<T> dispatcher) {
		dispatcher.allocator.change(() -> dispatcher.allocator.slots.throttle(this));
		this.dispatchers.add(dispatcher);
	}

	/**
	 * Ends the limit of a dispatcher.
	 * @param dispatcher the dispatcher
	 * @param next the limit that replaces this one, or {@code null}
	 */
	public void release(Dispatcher<T> dispatcher, @Nullable RateLimiter<T> next) {
		this.dispatchers.remove(dispatcher);
		if (next != null) {
			next.limit(dispatcher);
		}
		else {
			dispatcher.allocator.change(() -> dispatcher.allocator.slots.throttle(null));
		}
	}

	/**
	 * Part of the limits that the tasks need, judged by the time since the last call.
	 * @return 1 if they mostly waited for the rate, otherwise the part that they used
	 */
	public synchronized double need() {
		double need = (2 * this.waitedSeconds >= this.watchedSeconds) ? 1 : this.usedSeconds / this.watchedSeconds;
		this.watchedSeconds = 0;
		this.waitedSeconds = 0;
		this.usedSeconds = 0;
		return need;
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
		List<Dispatcher<T>> all = List.copyOf(this.dispatchers);
		int first = fill(share, nowNanos, all.stream().anyMatch((each) -> each.waiting() > 0 && !each.isPaused()));
		for (int index = 0; index < all.size(); index++) {
			all.get((first + index) % all.size()).allocator.change(() -> {
			});
		}
	}

	/** Dispatchers take turns only when there is something to take. */
	private synchronized int fill(double share, long nowNanos, boolean isWanted) {
		boolean wasEmpty = left() == 0;
		double seconds = Math.max(0, nowNanos - this.filledNanos) / NANOS;
		this.filledNanos = Math.max(this.filledNanos, nowNanos);
		double usedTasks = this.tasks.fill(this.rate.records() * (share * seconds), saved(this.rate.records(), share));
		double usedBytes = this.bytes.fill(this.rate.bytes() * (share * seconds), saved(this.rate.bytes(), share));
		this.watchedSeconds += seconds;
		this.waitedSeconds += (wasEmpty && isWanted) ? seconds : 0;
		this.usedSeconds += Math.max(usedTasks / this.rate.records(), usedBytes / this.rate.bytes());
		if (wasEmpty && left() > 0) {
			this.turn = (this.turn + 1) % Math.max(1, this.dispatchers.size());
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

		/** The balance after the last fill; guarded by the throttle. */
		private double filled;

		/** Returns how much was used since the last fill. */
		double fill(double amount, double most) {
			double used = Math.max(0, this.filled - get());
			add(amount, most);
			this.filled = Math.min(this.filled - used + amount, most);
			return used;
		}

		double get() {
			return Double.longBitsToDouble(this.bits.get());
		}

		void add(double amount, double most) {
			this.bits.updateAndGet(
					(before) -> Double.doubleToRawLongBits(Math.min(Double.longBitsToDouble(before) + amount, most)));
		}

	}

}
