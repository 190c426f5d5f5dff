package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayDeque;
import java.util.Queue;

import org.jspecify.annotations.Nullable;

/**
 * The unfinished tasks of one key; see {@link KeyOrdering}. The chain holds its
 * followers. The {@link Dispatcher}'s lock guards all changes.
 */
final class KeyState<T> extends Chain<Entry<T>> {

	final Object key;

	T owner;

	/** The owner's last entry, which may still wait for a slot; or null. */
	@Nullable Entry<T> queued;

	/** Queue for the owner's next run, while it or its companions still have slots. */
	@Nullable TaskQueue<T> retryQueue;

	/** Number of occupied slots. */
	int slots;

	/** Slots occupied by companions. */
	int companionSlots;

	/** Companions in order of arrival. */
	@Nullable ArrayDeque<Companion<T>> companions;

	/** The overtakers, the earliest position first. */
	@Nullable Queue<Entry<T>> overtakers;

	KeyState(Object key, T owner) {
		this.key = key;
		this.owner = owner;
	}

	/** Whether the first follower gets the key when the running task has finished. */
	boolean isPlain() {
		ArrayDeque<Companion<T>> joined = this.companions;
		Queue<Entry<T>> overtaking = this.overtakers;
		return this.retryQueue == null && (joined == null || joined.isEmpty())
				&& (overtaking == null || overtaking.isEmpty());
	}

	/** The follower of a running task, which a {@link Run} may have left in the chain. */
	@Nullable Entry<T> after(Entry<T> running) {
		return (running.chain == this) ? running.next : this.first;
	}

	/** The owner or a companion has got a slot (1), or has released it (-1). */
	void countSlot(T member, int change) {
		this.slots += change;
		Companion<T> companion = (this.owner != member) ? companion(member) : null;
		if (companion != null) {
			companion.hasSlot = change > 0;
			this.companionSlots += change;
		}
	}

	ArrayDeque<Companion<T>> companions() {
		if (this.companions == null) {
			this.companions = new ArrayDeque<>();
		}
		return this.companions;
	}

	@Nullable Companion<T> nextCompanion() {
		return (this.companions != null) ? this.companions.poll() : null;
	}

	@Nullable Companion<T> companion(T task) {
		if (this.companions != null) {
			for (Companion<T> companion : this.companions) {
				if (companion.task == task) {
					return companion;
				}
			}
		}
		return null;
	}

	/** A task that joined the owner of its key. */
	static final class Companion<T> {

		final T task;

		/** Queue for its next run, while it waits for the tasks before it. */
		@Nullable TaskQueue<T> queue;

		boolean hasSlot;

		Companion(T task) {
			this.task = task;
		}

	}

}
