package io.queuestarter.internal.engine.consumer;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import io.queuestarter.internal.engine.consumer.commit.CommitSchedule;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.step.PollStep;

/**
 * The step that has the merged letters of an ordered queue checked at their turn. Their
 * job sends no further letters until it sees these in a commit. So that commit is due
 * once all have ended, and polls are short while letters come and go. <em>Consumer thread
 * only.</em>
 */
final class MergedLetters implements PollStep {

	/** For this long after a letter has come or gone, the next is likely to follow. */
	private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

	/**
	 * The longest poll of an idle consumer. The side topic of the first letters is read
	 * only after it, and nothing else may end it.
	 */
	private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/** All idle queues of a process together poll 50 times a second at most. */
	private static final long IDLE_NANOS_PER_QUEUE = TimeUnit.MILLISECONDS.toNanos(20);

	private final Supplier<List<Delivery>> check;

	private final ConsumerHost queue;

	private final CommitSchedule commits;

	private final List<Delivery> unfinished = new ArrayList<>();

	private long busyUntilNanos;

	/**
	 * Creates the step.
	 * @param check has the letters checked whose turn has come, and returns them
	 */
	MergedLetters(ConsumerHost queue, Supplier<List<Delivery>> check, CommitSchedule commits, long nowNanos) {
		this.queue = queue;
		this.check = check;
		this.commits = commits;
		this.busyUntilNanos = nowNanos;
	}

	@Override
	public void run(long nowNanos) {
		boolean haveEnded = !this.unfinished.isEmpty() && this.unfinished.removeIf(Delivery::isEnded);
		if (this.unfinished.addAll(this.check.get()) || haveEnded) {
			this.busyUntilNanos = nowNanos + BUSY_NANOS;
			if (this.unfinished.isEmpty()) {
				this.commits.hurry();
			}
		}
	}

	@Override
	public long nanosUntilDue(long nowNanos) {
		if (nowNanos - this.busyUntilNanos < 0) {
			return SOON_NANOS;
		}
		return this.queue.isOrdered() ? Math.max(IDLE_NANOS, IDLE_NANOS_PER_QUEUE * this.queue.queueCount())
				: NO_DEADLINE;
	}

}
