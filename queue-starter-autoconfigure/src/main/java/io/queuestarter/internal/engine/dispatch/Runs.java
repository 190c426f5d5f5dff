package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

/**
 * Decides how many tasks a worker takes at once, and takes back those that would wait
 * behind a slow one. A {@link Run} has as many tasks as the last one finished in 100
 * microseconds, so slow tasks run alone. The dispatcher's lock guards all state.
 */
/*
 * The later tasks of a run are in no queue and have no slot. So they return to the head
 * of their queue before any change that could concern them, such as a pause. For the same
 * reason, a task runs alone if its start must be counted or ranked: with keys, tenants, a
 * rate or priorities.
 */
final class Runs<T> {

	private static final long USUAL_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

	private static final long LONGEST_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

	private static final int MAX_LENGTH = 256;

	private final Dispatcher<T> dispatcher;

	/** Both are null if every task runs alone. Set once, before the first task. */
	private @Nullable QueuesInTurn<T> queues;

	private @Nullable RunRules<T> rules;

	/** The runs that may have tasks left, the oldest first. */
	private final ArrayList<Run<T>> open = new ArrayList<>();

	private int length = 1;

	/** Whether the timer will look at the open runs. */
	private boolean isWatched;

	Runs(Dispatcher<T> dispatcher) {
		this.dispatcher = dispatcher;
	}

	void allow(QueuesInTurn<T> waiting, RunRules<T> runRules) {
		this.queues = waiting;
		this.rules = runRules;
	}

	/** The number of regular tasks that one worker would take now. */
	int length() {
		return (this.length > 1 && this.dispatcher.slots.rateLimiter == null
				&& !this.dispatcher.waitingTasks.hasPrecedences()) ? this.length : 1;
	}

	/** Needs no lock. */
	long nanoTime() {
		return (this.rules != null) ? this.rules.nanoTime().getAsLong() : 0;
	}

	/** Whether a run may go on after this task. Needs no lock. */
	boolean hasSucceeded(T task) {
		return this.rules != null && this.rules.hasSucceeded().test(task);
	}

	/**
	 * Takes the next tasks of the queue whose turn it is, or returns null. It allocates
	 * first, because an {@code OutOfMemoryError} during a turn would strand that queue.
	 */
	@Nullable Run<T> begin(long nowNanos) {
		int most = Math.min(length(), this.dispatcher.waitingTasks.regular()) - 1;
		boolean isLong = most > 0 && watch(LONGEST_NANOS);
		List<@Nullable T> later = isLong ? new ArrayList<>(most) : List.of();
		Run<T> run = new Run<>(later, nowNanos);
		this.open.ensureCapacity(this.open.size() + 1);
		TaskQueue<T> queue = this.dispatcher.waitingTasks.next();
		if (queue == null) {
			return null;
		}
		run.begin(queue, this.dispatcher.take(queue));
		if (isLong && this.queues != null && queue.regular && !queue.yields && !queue.tasks.isEmpty()) {
			this.open.add(run);
			this.queues.takeMore(queue, Math.min(most, queue.tasks.size()), later);
		}
		return run;
	}

	/** Takes back what a worker has left of its run, and learns from its time. */
	void ended(Run<T> run, long nowNanos) {
		if (run.laterTasks() > 0 && this.open.remove(run)) {
			takeBack(run);
		}
		this.length = Math.clamp(run.succeeded * USUAL_NANOS / Math.max(1, nowNanos - run.startNanos), 1,
				Math.min(2 * this.length, MAX_LENGTH));
	}

	/** Ends all runs after their current task. */
	void takeBackAll() {
		while (!this.open.isEmpty()) {
			takeBack(this.open.removeLast());
		}
	}

	private void takeBack(Run<T> run) {
		List<T> rest = run.takeRest();
		if (this.queues != null && !rest.isEmpty()) {
			this.queues.putBack(run.queue(), rest);
		}
	}

	/** Returns false if the timer has been shut down. */
	private boolean watch(long nanos) {
		try {
			if (!this.isWatched && this.rules != null) {
				Future<?> unused = this.rules.timer().schedule(this::takeBackOverdue, nanos, TimeUnit.NANOSECONDS);
				this.isWatched = true;
			}
		}
		catch (RejectedExecutionException ex) {
			takeBackAll();
		}
		return this.isWatched;
	}

	/** Called by the timer, without the lock. */
	private void takeBackOverdue() {
		this.dispatcher.workers.tryStart(this.dispatcher.locked(() -> {
			this.isWatched = false;
			long now = nanoTime();
			long left = LONGEST_NANOS;
			for (Run<T> run : List.copyOf(this.open.reversed())) {
				long age = now - run.startNanos;
				if (age >= LONGEST_NANOS) {
					this.open.remove(run);
					takeBack(run);
					this.length = 1;
				}
				else {
					left = Math.min(left, LONGEST_NANOS - age);
				}
			}
			if (!this.open.isEmpty()) {
				watch(left);
			}
			return this.dispatcher.reserveWorkers();
		}));
	}

}
