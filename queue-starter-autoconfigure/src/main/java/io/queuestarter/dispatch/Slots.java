package io.queuestarter.dispatch;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

/**
 * Slots of a {@link Dispatcher} and the tasks in them. The dispatcher's lock guards all
 * state; tasks can be read without it.
 *
 * @param <T> type of the tasks
 */
final class Slots<T> {

	static final int NONE = -1;

	/** Tasks by slot. Written under the lock, read without it. */
	private final AtomicReferenceArray<@Nullable T> tasks;

	/** Queues of the tasks, by slot. */
	private final TaskQueue<T>[] owners;

	/** Stack of free slots. */
	private final int[] freeSlots;

	/** Number of free slots. */
	private int free;

	/** Number of slots that may be occupied. */
	private int limit;

	/** Null if tasks may start at any rate. */
	private @Nullable Throttle<T> throttle;

	Slots(int size) {
		this.tasks = new AtomicReferenceArray<>(size);
		this.owners = newOwners(size);
		this.freeSlots = new int[size];
		for (int slot = 0; slot < size; slot++) {
			this.freeSlots[slot] = size - 1 - slot;
		}
		this.free = size;
		this.limit = size;
	}

	@SuppressWarnings("unchecked")
	private static <T> TaskQueue<T>[] newOwners(int size) {
		return new TaskQueue[size];
	}

	int size() {
		return this.tasks.length();
	}

	int occupied() {
		return size() - this.free;
	}

	/** Number of slots that may be occupied now. */
	int available() {
		int available = Math.max(0, this.limit - occupied());
		return (this.throttle != null) ? Math.min(available, this.throttle.left()) : available;
	}

	int limit() {
		return this.limit;
	}

	void limit(int newLimit) {
		this.limit = newLimit;
	}

	void throttle(Throttle<T> limits) {
		this.throttle = limits;
	}

	boolean isThrottled() {
		return this.throttle != null && this.throttle.left() == 0;
	}

	/** Needs no lock: the throttle is set before the first task. */
	void refund(T task) {
		if (this.throttle != null) {
			this.throttle.refund(task);
		}
	}

	/** Puts a task into the slot that was freed last. There must be a free slot. */
	int occupy(TaskQueue<T> queue, T task) {
		int slot = this.freeSlots[--this.free];
		this.tasks.set(slot, task);
		this.owners[slot] = queue;
		queue.share.occupied();
		if (this.throttle != null) {
			this.throttle.started(task);
		}
		return slot;
	}

	/** Frees a slot and returns its task. */
	T free(int slot) {
		T task = this.tasks.getAndSet(slot, null);
		if (task == null) {
			throw new IllegalStateException("Slot " + slot + " is already free");
		}
		this.owners[slot].share.freed();
		this.freeSlots[this.free++] = slot;
		return task;
	}

	/** Task in an occupied slot. Needs no lock. */
	T task(int slot) {
		return Objects.requireNonNull(this.tasks.get(slot));
	}

	/**
	 * Visits the tasks. Needs no lock. Tasks that start or end meanwhile may be missed.
	 */
	void forEach(Consumer<? super T> visitor) {
		for (int slot = 0; slot < this.tasks.length(); slot++) {
			T task = this.tasks.get(slot);
			if (task != null) {
				visitor.accept(task);
			}
		}
	}

}
