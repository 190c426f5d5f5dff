package io.queuestarter.deadletter;

import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

import org.jspecify.annotations.Nullable;

import io.queuestarter.cluster.WriteWindow;

/**
 * Letters that wait after a failed write to their topic. <em>Publisher thread only</em>,
 * except where a method says otherwise.
 */
final class TopicBacklog {

	private final ArrayDeque<Letter> held = new ArrayDeque<>();

	/**
	 * Retry delays in a row; increased by the publisher thread and reset by the producer
	 * thread.
	 */
	private final AtomicInteger pauses = new AtomicInteger();

	/** Whether the topic's retry delay is running. */
	private boolean pausing;

	/** Volatile; error of the last write, or null after a successful one. */
	private volatile @Nullable String problem;

	/** Letters that wait for room in the window. */
	private final ArrayDeque<Letter> queued = new ArrayDeque<>();

	private final WriteWindow window;

	TopicBacklog(LongSupplier nanoTime) {
		this.window = new WriteWindow(nanoTime);
	}

	/** Any thread. */
	WriteWindow window() {
		return this.window;
	}

	void queue(Letter letter) {
		this.queued.add(letter);
	}

	/** The next queued letter, if it has room or must be held anyway. */
	@Nullable Letter next() {
		return (!this.queued.isEmpty() && (this.pausing || this.window.hasRoom())) ? this.queued.remove() : null;
	}

	void hold(Letter letter) {
		this.held.add(letter);
	}

	/** Lets records run here that are due by now. */
	void takeBack(long nowNanos) {
		this.held.removeIf((letter) -> {
			boolean isDue = letter.isDue(nowNanos);
			if (isDue) {
				letter.takeBack();
			}
			return isDue;
		});
	}

	/** Queues the held letters, in front of the later ones. */
	void requeue() {
		while (!this.held.isEmpty()) {
			this.queued.addFirst(this.held.removeLast());
		}
	}

	int size() {
		return this.held.size();
	}

	boolean isPausing() {
		return this.pausing;
	}

	/** Starts a retry delay and returns the number of delays in a row. */
	int pause() {
		this.pausing = true;
		return this.pauses.incrementAndGet();
	}

	/** Ends the retry delay. Clears the error if all waiting records were released. */
	void resume() {
		this.pausing = false;
		if (this.held.stream().allMatch(Letter::isOver)) {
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
		return this.problem;
	}

}
