package io.queuestarter.internal.control;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Whether a queue has had nothing to do for a while. Its background checks then ask the
 * broker less often. <em>Thread-safe.</em>
 */
public final class IdleTracker {

	private static final long AFTER_NANOS = TimeUnit.SECONDS.toNanos(10);

	private final Queue queue;

	/** Checks that were left out at their last turn. */
	private final Set<String> skipped = ConcurrentHashMap.newKeySet();

	/** Volatile; when the queue last had something to do. */
	private volatile long busyNanos;

	/**
	 * For the thread that looks; changes with each polled record, rebalance and command.
	 */
	private int outline;

	IdleTracker(Queue queue) {
		this.queue = queue;
		markBusy();
	}

	/** Call it every few seconds. Returns whether the queue has just become busy. */
	boolean look(Commands commands) {
		int current = Objects.hash(
				this.queue.partitions().stream().map((view) -> List.of(view.partition(), view.next())).toList(),
				commands.followed(), commands.oneTimeCommands().results());
		boolean isBusy = current != this.outline || !this.queue.isIdle() || !this.queue.findings().all().isEmpty()
				|| !this.queue.pausesAndLimits().areKnown() || this.queue.pollProblem() != null;
		boolean becomesBusy = isBusy && isLongIdle();
		this.outline = current;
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
		return this.queue.time().nanoTime() - this.busyNanos >= AFTER_NANOS;
	}

	/**
	 * Whether a check may leave out its turn.
	 * @param check its name
	 * @return {@code true} at every other call while the queue is idle
	 */
	public boolean skips(String check) {
		return !this.skipped.remove(check) && isLongIdle() && this.skipped.add(check);
	}

}
