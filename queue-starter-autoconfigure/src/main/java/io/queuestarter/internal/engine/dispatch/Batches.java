package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.locks.Condition;

import org.jspecify.annotations.Nullable;

/**
 * Workers of a {@link Dispatcher} that run tasks in batches. Retries run alone. The
 * dispatcher's lock guards all state.
 *
 * @param <T> type of the tasks
 */
/*
 * A worker takes the waiting tasks, up to the batch size, and then lingers for more.
 * Tasks that arrive meanwhile should join its batch. Therefore no other worker starts for
 * them or takes them while the batch has room.
 *
 * Each task occupies its own slot. Slots of tasks that finish with their worker are
 * released together. If they were released one by one, the next batches would have one
 * task each.
 */
final class Batches<T> {

	private final Roster<T> roster;

	private final int size;

	private final long lingerNanos;

	private final BatchRunner<T> runner;

	/** Signalled when tasks arrive or slots become free. */
	private final Condition more;

	/** Number of tasks that lingering workers can still add to their batches. */
	private int open;

	Batches(Roster<T> roster, Batching<T> batching, Condition more) {
		if (batching.size() < 1) {
			throw new IllegalArgumentException("'size' must be at least 1: " + batching.size());
		}
		this.roster = roster;
		this.size = batching.size();
		this.lingerNanos = batching.lingerNanos();
		this.runner = batching.runner();
		this.more = more;
	}

	/**
	 * Number of workers needed for the waiting tasks that do not fit into lingering
	 * batches.
	 */
	int workers(int alone, int together, int free) {
		int left = Math.min(free, Math.max(0, together - this.open));
		return Math.min(free, alone + (left + this.size - 1) / this.size);
	}

	/** Wakes lingering workers. */
	void signal() {
		if (this.open > 0) {
			this.more.signalAll();
		}
	}

	int size() {
		return this.size;
	}

	/** Main loop of a worker. Called without the lock. */
	void work() {
		List<Taken<T>> batch = next(List.of(), 1);
		while (!batch.isEmpty()) {
			batch = next(run(batch), 0);
		}
	}

	private Collection<Taken<T>> run(List<Taken<T>> batch) {
		try {
			return this.runner.run(batch);
		}
		catch (Throwable ex) {
			batch.forEach((taken) -> this.roster.release(taken.slot()));
			throw ex;
		}
	}

	/** Releases the slots of finished tasks and takes the next batch. */
	private List<Taken<T>> next(Collection<Taken<T>> ended, int reservations) {
		List<Taken<T>> batch = new ArrayList<>();
		boolean room = false;
		boolean lingers = false;
		int start;
		this.roster.lock.lock();
		try {
			this.roster.ended(ended, reservations);
			TaskQueue<T> queue = this.roster.mayTake() ? this.roster.queues.nextBeside(this.open) : null;
			if (queue != null) {
				room = take(queue, batch);
				room |= queue.counted && fill(batch);
				while (queue.batched && hasPlace(batch) && this.roster.queues.again(queue)) {
					take(queue, batch);
				}
				lingers = queue.counted && waits(batch, this.lingerNanos);
				this.open += lingers ? this.size - batch.size() : 0;
			}
			start = this.roster.reserve();
		}
		finally {
			this.roster.lock.unlock();
		}
		this.roster.tell(room, start);
		if (lingers) {
			linger(batch);
		}
		return batch;
	}

	/** Waits for more tasks until the batch is full or the linger time is over. */
	private void linger(List<Taken<T>> batch) {
		long left = this.lingerNanos;
		boolean waits = true;
		while (waits) {
			boolean room;
			int start;
			this.roster.lock.lock();
			try {
				int before = batch.size();
				room = fill(batch);
				if (batch.size() == before && waits(batch, left)) {
					left = await(left);
					room |= fill(batch);
				}
				waits = waits(batch, left);
				this.open -= (waits ? batch.size() : this.size) - before;
				start = this.roster.reserve();
			}
			finally {
				this.roster.lock.unlock();
			}
			this.roster.tell(room, start);
		}
	}

	private boolean waits(List<Taken<T>> batch, long nanos) {
		return nanos > 0 && batch.size() < this.size && !this.roster.isStopped()
				&& !this.roster.isWithheldFrom(batch.get(0).task());
	}

	/** Returns the remaining time; zero or less if the wait is over. */
	private long await(long nanos) {
		try {
			return this.more.awaitNanos(nanos);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return 0;
		}
	}

	/** Adds tasks with the same keys first, then tasks of all queues in turn. */
	private boolean fill(List<Taken<T>> batch) {
		boolean room = false;
		for (int member = 0; member < batch.size(); member++) {
			follow(batch, batch.get(member).task());
		}
		TaskQueue<T> queue = hasPlace(batch) ? this.roster.queues.next(true) : null;
		while (queue != null) {
			room |= take(queue, batch);
			follow(batch, batch.get(batch.size() - 1).task());
			queue = hasPlace(batch) ? this.roster.queues.next(true) : null;
		}
		return room;
	}

	private boolean hasPlace(List<Taken<T>> batch) {
		return batch.size() < this.size && this.roster.mayTake();
	}

	private boolean take(TaskQueue<T> queue, List<Taken<T>> batch) {
		batch.add(taken(this.roster.take(queue)));
		return this.roster.queues.isRoom(queue);
	}

	private void follow(List<Taken<T>> batch, T task) {
		Taken<T> next = hasPlace(batch) ? follower(task) : null;
		while (next != null) {
			batch.add(next);
			next = hasPlace(batch) ? follower(task) : null;
		}
	}

	private @Nullable Taken<T> follower(T task) {
		int slot = this.roster.takeBehind(task);
		return (slot != Slots.NONE) ? taken(slot) : null;
	}

	private Taken<T> taken(int slot) {
		return new Taken<>(this.roster.slots.task(slot), slot);
	}

}
