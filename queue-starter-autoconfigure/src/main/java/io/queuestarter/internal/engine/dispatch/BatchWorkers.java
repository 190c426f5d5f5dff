package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.gate.Obstacle;

/**
 * The loop that the worker threads of a {@link Dispatcher} run if the handler takes
 * batches. Tasks of regular queues, which hold first attempts, share batches. So do the
 * retries that return to these queues; other retries run alone. The dispatcher's lock
 * guards all state.
 */
/*
 * A worker takes the waiting tasks, up to the batch size, and then lingers for more, like
 * a Kafka producer with linger.ms. Tasks that arrive meanwhile should join its batch.
 * Therefore no other batch of regular tasks begins until this one is full. Batches that
 * lingered side by side could share all slots, and each would wait for those of the
 * others.
 *
 * Each task occupies its own slot. Slots of tasks that finish with their worker are
 * released together. If they were released one by one, the next batches would have one
 * task each.
 */
final class BatchWorkers<T> {

	private final Dispatcher<T> dispatcher;

	private final int size;

	private final long lingerNanos;

	private final BatchRunner<T> runner;

	/** Signalled when tasks arrive or slots become free. */
	private final Condition tasksOrSlotsAvailable;

	/** Whether a worker waits for more tasks for its batch. */
	private boolean isLingering;

	/** Number of further batches that may run now. */
	private int permits;

	private int maxConcurrentBatches;

	BatchWorkers(Dispatcher<T> dispatcher, Batching<T> batching, Condition tasksOrSlotsAvailable) {
		if (batching.size() < 1) {
			throw new IllegalArgumentException("'size' must be at least 1: " + batching.size());
		}
		this.dispatcher = dispatcher;
		this.size = batching.size();
		this.lingerNanos = batching.lingerNanos();
		this.runner = batching.runner();
		this.tasksOrSlotsAvailable = tasksOrSlotsAvailable;
		maxConcurrentBatches(batching.maxConcurrentBatches());
	}

	void maxConcurrentBatches(int batches) {
		this.permits += batches - this.maxConcurrentBatches;
		this.maxConcurrentBatches = batches;
	}

	/**
	 * Number of workers needed for the waiting tasks.
	 * @param alone waiting tasks that need a worker each
	 * @param together waiting tasks that can share batches
	 */
	int workersNeeded(int alone, int together, int freeSlots) {
		if (!hasRate()) {
			return 0;
		}
		int left = this.isLingering ? 0 : Math.min(freeSlots, together);
		return Math.min(Math.min(freeSlots, this.permits), alone + (left + this.size - 1) / this.size);
	}

	/**
	 * Whether the rate allows a batch of the tasks that wait. Otherwise each refill would
	 * start a batch of its few tasks. The rate saves up only while regular tasks wait, so
	 * a retry must not wait for the followers of its key.
	 */
	private boolean hasRate() {
		KeyOrdering<T> keys = this.dispatcher.keyOrdering;
		int regular = this.dispatcher.counts.regular();
		int waiting = (regular > 0 && keys != null) ? regular + keys.waiting() : regular;
		return this.dispatcher.rate.covers(Math.clamp(Math.min(waiting, this.dispatcher.slots.unused()), 1, this.size));
	}

	/** Wakes the lingering worker. */
	void signal() {
		if (this.isLingering) {
			this.tasksOrSlotsAvailable.signalAll();
		}
	}

	int size() {
		return this.size;
	}

	/** Main loop of a worker. Called without the lock. */
	void work() {
		try (CallGate.Worker worker = this.dispatcher.workers.enter()) {
			List<TaskInSlot<T>> batch = next(List.of(), true);
			while (!batch.isEmpty()) {
				Collection<TaskInSlot<T>> finished = run(batch);
				worker.callReturned();
				batch = next(finished, false);
			}
		}
	}

	private Collection<TaskInSlot<T>> run(List<TaskInSlot<T>> batch) {
		try {
			return this.runner.run(batch);
		}
		catch (Throwable ex) {
			this.dispatcher.workers.callFailed();
			this.dispatcher.change(() -> this.permits++);
			batch.forEach((taken) -> this.dispatcher.release(taken.slot()));
			throw ex;
		}
	}

	/**
	 * Releases the slots of finished tasks and takes the next batch.
	 * @param isNew whether the worker has just started
	 * @return the batch; if it is empty, the worker ends
	 */
	private List<TaskInSlot<T>> next(Collection<TaskInSlot<T>> ended, boolean isNew) {
		List<TaskInSlot<T>> batch = new ArrayList<>();
		boolean lingers = false;
		try {
			this.dispatcher.lock.lock();
			try {
				this.dispatcher.workers.arrived(isNew);
				ended.forEach((run) -> this.dispatcher.starts.free(this.dispatcher.slots.get(run.slot())));
				// A worker that has just run a batch returns its permit.
				this.permits += isNew ? 0 : 1;
				lingers = this.permits > 0 && this.dispatcher.starts.mayCall() && hasRate() && begin(batch);
				this.isLingering |= lingers;
			}
			finally {
				this.dispatcher.lock.unlockAndGoOn();
			}
			if (lingers) {
				linger(batch);
			}
		}
		catch (Throwable ex) {
			// No other batch could begin if this one lingered for ever.
			if (lingers) {
				this.dispatcher.change(() -> this.isLingering = false);
			}
			throw ex;
		}
		return batch;
	}

	/** Takes the tasks whose turn it is, and returns whether to wait for more. */
	private boolean begin(List<TaskInSlot<T>> batch) {
		Entry<T> first = this.isLingering ? this.dispatcher.lines.next((queue) -> !queue.regular)
				: this.dispatcher.starts.next();
		if (first == null) {
			return false;
		}
		this.permits--;
		this.dispatcher.workers.callBegins();
		take(first, batch);
		if (first.queue.regular) {
			fill(batch);
			return shouldLinger(batch, this.lingerNanos);
		}
		// Dead letters that a job runs again have no regular queue, but form batches
		// among
		// themselves.
		Predicate<TaskQueue<T>> isSame = (queue) -> queue == first.queue && queue.batched
				&& this.dispatcher.starts.hasQuotaLeft(queue);
		for (Entry<T> next = nextFor(batch, isSame); next != null; next = nextFor(batch, isSame)) {
			take(next, batch);
		}
		return false;
	}

	/** Waits for more tasks until the batch is full or the linger time is over. */
	private void linger(List<TaskInSlot<T>> batch) {
		long left = this.lingerNanos;
		boolean waits = true;
		while (waits) {
			this.dispatcher.lock.lock();
			try {
				int before = batch.size();
				fill(batch);
				if (batch.size() == before && shouldLinger(batch, left)) {
					left = await(left);
					fill(batch);
				}
				waits = shouldLinger(batch, left);
				this.isLingering = waits;
			}
			finally {
				this.dispatcher.lock.unlockAndGoOn();
			}
		}
	}

	/**
	 * Whether a batch should wait for more tasks. It does not wait if the scope of its
	 * first task may not take the free slots, because further tasks of that scope could
	 * not join. A rate does not count, because it may allow further tasks in a moment.
	 */
	private boolean shouldLinger(List<TaskInSlot<T>> batch, long nanos) {
		T first = batch.getFirst().task();
		return nanos > 0 && batch.size() < this.size && !this.dispatcher.isStoppedOrPaused()
				&& (this.dispatcher.slots.unused() == 0 || this.dispatcher.starts.mayStart(first)
						|| this.dispatcher.closedBy(first) == Obstacle.SCOPE_RATE);
	}

	/** Returns the remaining time; zero or less if the wait is over. */
	private long await(long nanos) {
		try {
			this.dispatcher.counts.show();
			return this.tasksOrSlotsAvailable.awaitNanos(nanos);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return 0;
		}
	}

	/**
	 * Fills a batch, first with tasks that wait for the keys in the batch, then with
	 * tasks of all regular queues in turn.
	 */
	private void fill(List<TaskInSlot<T>> batch) {
		for (int member = 0; member < batch.size(); member++) {
			addFollowers(batch, batch.get(member));
		}
		Predicate<TaskQueue<T>> isRegular = (queue) -> queue.regular;
		for (Entry<T> next = nextFor(batch, isRegular); next != null; next = nextFor(batch, isRegular)) {
			take(next, batch);
			addFollowers(batch, batch.getLast());
		}
	}

	private @Nullable Entry<T> nextFor(List<TaskInSlot<T>> batch, Predicate<TaskQueue<T>> isEligible) {
		return canAddTo(batch) ? this.dispatcher.lines.next(isEligible) : null;
	}

	private boolean canAddTo(List<TaskInSlot<T>> batch) {
		return batch.size() < this.size && this.dispatcher.starts.available() > 0;
	}

	private void take(Entry<T> entry, List<TaskInSlot<T>> batch) {
		batch.add(new TaskInSlot<>(entry.task, this.dispatcher.starts.take(entry).number));
	}

	/** Adds the tasks that wait for the key of a member, as far as they fit. */
	private void addFollowers(List<TaskInSlot<T>> batch, TaskInSlot<T> member) {
		KeyOrdering<T> keys = this.dispatcher.keyOrdering;
		while (keys != null && canAddTo(batch)) {
			Entry<T> follower = keys.join(this.dispatcher.slots.get(member.slot()).occupant(),
					this.dispatcher.starts::mayStart);
			if (follower == null) {
				return;
			}
			this.dispatcher.lines.enter(follower);
			take(follower, batch);
		}
	}

}
