package io.queuestarter.internal.control;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Tracks whether a queue has been idle for ten seconds. Its background checks then run
 * less often, so that idle queues put little load on the broker. <em>Thread-safe.</em>
 */
public final class IdleTracker {

	private static final long LONG_IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

	private final Queue queue;

	/** Names of the checks whose last run was skipped. */
	private final Set<String> skipped = ConcurrentHashMap.newKeySet();

	/** Volatile; when the queue last had something to do. */
	private volatile long busyNanos;

	/**
	 * Hash of the poll positions, the pauses and limits in force, and the results of
	 * one-time commands. It changes with each polled record, rebalance and command. Only
	 * the thread that calls {@link #refresh} uses it.
	 */
	private int activityHash;

	IdleTracker(Queue queue) {
		this.queue = queue;
		markBusy();
	}

	/**
	 * Checks the queue for activity. Call it every few seconds. Besides work on records
	 * and commands, these count as activity: a finding, a problem with polling, and
	 * waiting for the stored commands to be read.
	 * @return whether the queue had been idle for ten seconds, and is busy now
	 */
	boolean refresh(Commands commands) {
		int current = Objects.hash(
				this.queue.partitions().stream().map((view) -> List.of(view.partition(), view.next())).toList(),
				commands.followed(), commands.oneTimeCommands().results());
		boolean isBusy = current != this.activityHash || !this.queue.figures().isIdle()
				|| !this.queue.findings().all().isEmpty() || !this.queue.pausesAndLimits().areKnown()
				|| this.queue.consumers().pollProblem() != null;
		boolean becomesBusy = isBusy && isLongIdle();
		this.activityHash = current;
		if (isBusy) {
			markBusy();
		}
		return becomesBusy;
	}

	/** Notes that the queue has something to do, such as a job. */
	public void markBusy() {
		this.busyNanos = this.queue.time().nanoTime();
	}

	boolean isLongIdle() {
		return this.queue.time().nanoTime() - this.busyNanos >= LONG_IDLE_NANOS;
	}

	/**
	 * Whether a recurring check may skip its current run.
	 * @return {@code true} at every other call while the queue is idle
	 */
	public boolean skips(String check) {
		return !this.skipped.remove(check) && isLongIdle() && this.skipped.add(check);
	}

}
