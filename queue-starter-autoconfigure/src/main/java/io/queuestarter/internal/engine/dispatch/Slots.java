package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.gate.Limit;

/**
 * The numbered slots of a {@link Dispatcher}, and the limit that their number sets. A
 * slot is the right to run one task. The dispatcher's lock guards all state; tasks can be
 * read without it.
 */
final class Slots<T> implements Limit<T> {

	/** Volatile; by number. */
	private volatile List<Slot<T>> all = List.of();

	/** The top of the stack of free slots. */
	@Nullable Slot<T> free;

	int occupied;

	/** Volatile; number of slots that may be occupied. */
	private volatile int limit;

	Slots(int size) {
		this.limit = size;
		grow(size);
	}

	@Override
	public int grantLane() {
		return unused();
	}

	int size() {
		return this.all.size();
	}

	/** Adds slots until there are {@code size} in total. They are used last. */
	void grow(int size) {
		Slot<T> bottom = this.free;
		while (bottom != null && bottom.nextFree != null) {
			bottom = bottom.nextFree;
		}
		List<Slot<T>> more = new ArrayList<>(this.all);
		while (more.size() < size) {
			Slot<T> added = new Slot<>(more.size());
			more.add(added);
			if (bottom != null) {
				bottom.nextFree = added;
			}
			else {
				this.free = added;
			}
			bottom = added;
		}
		this.all = more;
	}

	/** Number of free slots below the limit. */
	int unused() {
		return Math.max(0, this.limit - this.occupied);
	}

	int limit() {
		return this.limit;
	}

	void limit(int newLimit) {
		this.limit = newLimit;
	}

	/** Puts a task into the slot that was freed last. There must be a free slot. */
	Slot<T> occupy(Entry<T> entry) {
		Slot<T> slot = Objects.requireNonNull(this.free);
		this.free = slot.nextFree;
		this.occupied++;
		slot.put(entry);
		return slot;
	}

	void free(Slot<T> slot) {
		slot.put(null);
		slot.nextFree = this.free;
		this.free = slot;
		this.occupied--;
	}

	/** Needs no lock. */
	Slot<T> get(int number) {
		return this.all.get(number);
	}

	/**
	 * Visits the tasks. Needs no lock. Tasks that start or end meanwhile may be missed.
	 */
	void forEach(Consumer<? super T> visitor) {
		for (Slot<T> slot : this.all) {
			Entry<T> entry = slot.entry();
			if (entry != null) {
				visitor.accept(entry.task);
			}
		}
	}

	/** Only the thread that occupies or frees a slot writes to it. */
	static final class Slot<T> {

		final int number;

		/** Null while it is free. */
		private final AtomicReference<@Nullable Entry<T>> entry = new AtomicReference<>();

		/** The free slot below this one. */
		@Nullable Slot<T> nextFree;

		Slot(int number) {
			this.number = number;
		}

		void put(@Nullable Entry<T> occupant) {
			this.entry.setRelease(occupant);
		}

		/** Null while it is free. */
		@Nullable Entry<T> entry() {
			return this.entry.get();
		}

		Entry<T> occupant() {
			Entry<T> current = entry();
			if (current == null) {
				throw new IllegalStateException("Slot " + this.number + " is already free");
			}
			return current;
		}

	}

}
