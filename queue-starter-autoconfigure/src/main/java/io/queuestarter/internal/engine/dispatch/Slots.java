package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

/**
 * The numbered slots of a {@link Dispatcher} and the tasks in them. A slot is available
 * if fewer than the limit are occupied, and the rate limit allows a start. The
 * dispatcher's lock guards all state; tasks can be read without it.
 */
final class Slots<T> {

	static final int NONE = -1;

	/**
	 * Tasks by slot; read without the lock. A longer list keeps the references, because
	 * {@link #replace} writes them without the lock.
	 */
	private volatile List<AtomicReference<@Nullable T>> tasks = List.of();

	/** Queues of the tasks, by slot. */
	@SuppressWarnings("unchecked")
	private TaskQueue<T>[] owners = new TaskQueue[0];

	/** Stack of free slots. */
	private int[] freeSlots = {};

	/** Number of free slots. */
	private int free;

	/** Number of slots that may be occupied. */
	private int limit;

	/** Null if tasks may start at any rate. */
	volatile @Nullable RateLimiter<T> rateLimiter;

	private final BacklogShare backlogShare;

	Slots(int size, BacklogShare backlogShare) {
		this.backlogShare = backlogShare;
		this.limit = size;
		grow(size);
	}

	int size() {
		return this.tasks.size();
	}

	/** Adds slots until there are {@code size} in total. */
	void grow(int size) {
		int added = size - size();
		if (added <= 0) {
			return;
		}
		List<AtomicReference<@Nullable T>> more = new ArrayList<>(this.tasks);
		while (more.size() < size) {
			more.add(new AtomicReference<>());
		}
		int[] stack = new int[size];
		Arrays.setAll(stack, (index) -> size - 1 - index);
		System.arraycopy(this.freeSlots, 0, stack, added, this.free);
		this.tasks = more;
		this.owners = Arrays.copyOf(this.owners, size);
		this.freeSlots = stack;
		this.free += added;
	}

	int occupied() {
		return size() - this.free;
	}

	/** Number of free slots below the limit. */
	int unused() {
		return Math.max(0, this.limit - occupied());
	}

	/** Whether the rate runs out before the slots do. */
	boolean isRateScarcer() {
		RateLimiter<T> limiter = this.rateLimiter;
		return available() < unused() || (limiter != null && limiter.wasInDebt());
	}

	/** Number of slots that may be occupied now. */
	int available() {
		int available = unused();
		RateLimiter<T> limiter = this.rateLimiter;
		return (limiter != null) ? Math.min(available, limiter.available()) : available;
	}

	/** See {@link RateLimiter#secondsOf}; 0 without a rate. */
	double secondsOfRate(T task) {
		RateLimiter<T> limiter = this.rateLimiter;
		return (limiter != null) ? limiter.secondsOf(task) : 0;
	}

	/** Whether a batch of so many tasks need not wait for the rate. */
	boolean hasRateFor(int count) {
		RateLimiter<T> limiter = this.rateLimiter;
		return limiter == null || limiter.covers(count);
	}

	int limit() {
		return this.limit;
	}

	void limit(int newLimit) {
		this.limit = newLimit;
	}

	/**
	 * Whether there is a rate limit, and a slot is free. A task that waits nevertheless
	 * is assumed to wait for the rate.
	 */
	boolean isThrottled() {
		return this.rateLimiter != null && occupied() < this.limit;
	}

	/** Refunds the rate limit for a task that did not start after all. Needs no lock. */
	void refund(T task) {
		RateLimiter<T> limiter = this.rateLimiter;
		if (limiter != null) {
			limiter.refund(task);
		}
	}

	/** Puts a task into the slot that was freed last. There must be a free slot. */
	int occupy(TaskQueue<T> queue, T task) {
		int slot = this.freeSlots[--this.free];
		replace(slot, task);
		this.owners[slot] = queue;
		queue.quota.occupied();
		this.backlogShare.started(queue);
		RateLimiter<T> limiter = this.rateLimiter;
		if (limiter != null) {
			limiter.started(task);
		}
		return slot;
	}

	/** Puts a task into the caller's own slot. Needs no lock. */
	void replace(int slot, T task) {
		this.tasks.get(slot).setRelease(task);
	}

	/** Frees a slot and returns its task. */
	T free(int slot) {
		T task = this.tasks.get(slot).getAndSet(null);
		if (task == null) {
			throw new IllegalStateException("Slot " + slot + " is already free");
		}
		this.owners[slot].quota.freed();
		this.backlogShare.ended(this.owners[slot]);
		this.freeSlots[this.free++] = slot;
		return task;
	}

	/** Task in an occupied slot. Needs no lock. */
	T task(int slot) {
		return Objects.requireNonNull(this.tasks.get(slot).get());
	}

	/**
	 * Visits the tasks. Needs no lock. Tasks that start or end meanwhile may be missed.
	 */
	void forEach(Consumer<? super T> visitor) {
		for (AtomicReference<@Nullable T> slot : this.tasks) {
			T task = slot.get();
			if (task != null) {
				visitor.accept(task);
			}
		}
	}

}
