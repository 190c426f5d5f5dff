package io.queuestarter.internal.engine.copies;

import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.CopyTimestamps;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.WriteWindow;

/**
 * The copies that wait to be written to one topic, in two lists. "Queued" copies wait
 * because the {@link WriteWindow} is full, which limits the bytes that the broker has not
 * acknowledged yet. "Held" copies wait because the topic is failing. After a failed
 * write, all its copies wait for one common retry delay, which is called a pause here.
 * <em>Only for the thread that writes the copies</em>, except where a method says
 * otherwise.
 */
final class TopicBacklog {

	/**
	 * Time after a failure in which the window is ignored, because copies for one broken
	 * partition would fill it.
	 */
	private static final long UNLIMITED_NANOS = TimeUnit.MINUTES.toNanos(1);

	private final ArrayDeque<PendingCopy> held = new ArrayDeque<>();

	/**
	 * Retry delays in a row; increased by the writing thread and reset by the producer's
	 * thread.
	 */
	private final AtomicInteger pauses = new AtomicInteger();

	/** Whether the topic's retry delay is running. */
	private boolean pausing;

	/** Volatile; error of the last write, or null after a successful one. */
	private volatile @Nullable String problem;

	/** Copies that wait for space in the window. */
	private final ArrayDeque<PendingCopy> queued = new ArrayDeque<>();

	private final WriteWindow window;

	private final UnansweredWrites unanswered = new UnansweredWrites();

	private final String topic;

	private final TimeSource time;

	private final CopyTimestamps timestamps;

	private long pausedNanos;

	TopicBacklog(String topic, TimeSource time) {
		this.window = new WriteWindow(time::nanoTime);
		this.topic = topic;
		this.time = time;
		this.timestamps = new CopyTimestamps(time);
		this.pausedNanos = time.nanoTime() - UNLIMITED_NANOS;
	}

	String topic() {
		return this.topic;
	}

	UnansweredWrites unanswered() {
		return this.unanswered;
	}

	CopyTimestamps timestamps() {
		return this.timestamps;
	}

	/** Any thread. */
	WriteWindow window() {
		return this.window;
	}

	/**
	 * Queues a copy if others are queued before it, or the window is full, and returns
	 * whether it was queued. During a retry delay, a full window does not count, because
	 * the caller then holds the copy.
	 */
	boolean queue(PendingCopy copy) {
		return (!this.queued.isEmpty() || !(this.pausing || windowAllowsWrite())) && this.queued.add(copy);
	}

	/** Removes the next queued copy if it may be written now; otherwise returns null. */
	@Nullable PendingCopy next() {
		return (!this.queued.isEmpty() && !this.pausing && windowAllowsWrite()) ? this.queued.remove() : null;
	}

	/**
	 * Whether a copy may pass the window. The window is ignored for a minute after a
	 * failure. It is also ignored while writes are overdue (unanswered for 15 seconds),
	 * because {@link #holdsBack} decides then.
	 */
	private boolean windowAllowsWrite() {
		return this.window.maySend() || this.unanswered.isOverdue()
				|| this.time.nanoTime() - this.pausedNanos < UNLIMITED_NANOS;
	}

	/**
	 * Whether a copy must be held instead of written. That applies to all copies during a
	 * retry delay. While writes are overdue, it applies if the window is at its maximum,
	 * or if the record could run here instead, because a copy cannot be taken back from
	 * the producer.
	 */
	boolean holdsBack(PendingCopy copy) {
		return !copy.isOver()
				&& (this.pausing || (this.unanswered.isOverdue() && (copy.mayRunHere() || this.window.isAtMaximum())));
	}

	void hold(PendingCopy copy) {
		this.held.add(copy);
	}

	/** Lets held records run here without a copy if their wait has ended meanwhile. */
	private void runDueRecordsHere() {
		this.held.removeIf((copy) -> {
			boolean isDue = copy.isDue(this.time);
			if (isDue) {
				copy.runHereInstead(this.time.nanoTime());
			}
			return isDue;
		});
	}

	/** Removes and returns the next held copy. */
	PendingCopy removeHeld() {
		return this.held.remove();
	}

	int heldCount() {
		return this.held.size();
	}

	boolean isPausing() {
		return this.pausing;
	}

	/** Starts a retry delay and returns the number of delays in a row. */
	int pause() {
		this.pausing = true;
		this.pausedNanos = this.time.nanoTime();
		return this.pauses.incrementAndGet();
	}

	/**
	 * Ends the retry delay. Clears the error if no record waits any more, because
	 * otherwise no write might be tried again.
	 */
	void resume() {
		this.pausing = false;
		// Queued copies join the held ones only now, so that they stay behind the failed
		// copies that were in flight.
		this.queued.forEach(PendingCopy::hold);
		this.held.addAll(this.queued);
		this.queued.clear();
		runDueRecordsHere();
		if (this.held.stream().allMatch(PendingCopy::isOver)) {
			this.problem = null;
		}
	}

	void failed(String text) {
		this.problem = text;
	}

	/** A write has succeeded. Any thread. */
	void written() {
		this.pauses.set(0);
		this.problem = null;
	}

	/** Error of the last write, or null. Any thread. */
	@Nullable String problem() {
		String error = this.problem;
		return (error == null && this.unanswered.isStillOverdue())
				? "TimeoutException for '" + this.topic + "': writes are not acknowledged yet" : error;
	}

}
