package io.queuestarter.internal.engine.consumer.client;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;

/**
 * Limits how often the consumers of a process wake up without new records. A consumer
 * that waits for room or for an answer looks again every few milliseconds. Hundreds of
 * them would leave no processor for the work that they wait for.
 * <p>
 * Eight waiting consumers for each processor are free. If the others want more than 250
 * polls a second for each processor, all short waits grow by the same factor.
 * <em>Thread-safe.</em>
 */
public final class PollBudget {

	private static final int FREE_PER_PROCESSOR = 8;

	private static final int POLLS_PER_PROCESSOR = 250;

	/** No wait grows beyond this time, and a longer one does not count. */
	private static final long LONGEST_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

	/** A shorter wait counts like this one, because it does not repeat for long. */
	private static final long SHORTEST_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

	private final int processors;

	private final AtomicInteger waiting = new AtomicInteger();

	/** The polls a second that the current waits would cause if none were longer. */
	private final AtomicInteger wanted = new AtomicInteger();

	public PollBudget(int processors) {
		this.processors = Math.max(2, processors);
	}

	/**
	 * Runs a poll, which gets its duration in nanoseconds: the wanted one, or a longer
	 * one if the budget is exceeded.
	 */
	public <T> T poll(long wantedNanos, LongFunction<T> poll) {
		if (wantedNanos <= 0 || wantedNanos >= LONGEST_NANOS) {
			return poll.apply(wantedNanos);
		}
		int own = (int) (TimeUnit.SECONDS.toNanos(1) / Math.max(SHORTEST_NANOS, wantedNanos));
		this.wanted.addAndGet(own);
		this.waiting.incrementAndGet();
		try {
			return poll.apply(Math.min(LONGEST_NANOS, (long) (wantedNanos * factor())));
		}
		finally {
			this.waiting.decrementAndGet();
			this.wanted.addAndGet(-own);
		}
	}

	public boolean isExceeded() {
		return factor() > 1;
	}

	private double factor() {
		int all = this.waiting.get();
		int counted = all - FREE_PER_PROCESSOR * this.processors;
		return (counted > 0)
				? Math.max(1, (double) this.wanted.get() * counted / all / (POLLS_PER_PROCESSOR * this.processors)) : 1;
	}

}
