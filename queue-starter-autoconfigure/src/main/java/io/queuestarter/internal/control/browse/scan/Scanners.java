package io.queuestarter.internal.control.browse.scan;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

import io.queuestarter.internal.base.clock.Deadline;

/**
 * A pool of {@link LetterScanner}s, each of which has a Kafka consumer. At most four are
 * in use at once, which limits the memory of searches. One idle scanner is kept for each
 * cluster and isolation level, because Kafka's client logs dozens of lines for each new
 * consumer. <em>Thread-safe.</em>
 */
public final class Scanners implements AutoCloseable {

	private static final int MAX_IN_USE = 4;

	/**
	 * More callers are refused, because each waiting caller blocks a thread of the
	 * application's web server.
	 */
	private static final int MAX_WAITING = 32;

	private final Function<ReadAccess, LetterScanner> opener;

	private final Duration timeout;

	private final LongSupplier nanoTime;

	/**
	 * Each scanner holds up to one fetch of records in memory.
	 */
	private final Semaphore free = new Semaphore(MAX_IN_USE, true);

	private final Map<ReadAccess, LetterScanner> idle = new ConcurrentHashMap<>();

	/**
	 * Volatile; set once.
	 */
	private volatile boolean closed;

	public Scanners(Function<ReadAccess, LetterScanner> opener, Duration timeout, LongSupplier nanoTime) {
		this.opener = opener;
		this.timeout = timeout;
		this.nanoTime = nanoTime;
	}

	/** The deadline of a request that begins now. */
	public Deadline deadline() {
		return new Deadline(this.timeout, this.nanoTime);
	}

	/**
	 * Runs a task. Its scanner is opened on first use, because most queues have no dead
	 * letters, and is closed after an error.
	 */
	public <T> T lend(ReadAccess access, Function<Supplier<LetterScanner>, T> task) {
		if (!acquire(this.free)) {
			throw new BrowseException("Waited " + this.timeout.toSeconds() + " s for other searches; at most "
					+ MAX_IN_USE + " run at once", null);
		}
		List<LetterScanner> lent = new ArrayList<>();
		try {
			T result = task.apply(() -> {
				if (lent.isEmpty()) {
					LetterScanner kept = this.idle.remove(access);
					lent.add((kept != null) ? kept : this.opener.apply(access));
				}
				return lent.get(0);
			});
			lent.removeIf((scanner) -> this.idle.putIfAbsent(access, scanner) == null);
			return result;
		}
		finally {
			this.free.release();
			lent.forEach(LetterScanner::close);
			if (this.closed) {
				close();
			}
		}
	}

	/** Waits for a permit until the timeout, unless too many wait already. */
	public boolean acquire(Semaphore permits) {
		if (permits.getQueueLength() >= MAX_WAITING) {
			throw new BrowseException(MAX_WAITING + " searches or counts wait already; try again in a few seconds",
					null);
		}
		try {
			return permits.tryAcquire(this.timeout.toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new BrowseException("Interrupted while waiting for other searches", ex);
		}
	}

	@Override
	public void close() {
		this.closed = true;
		this.idle.keySet().stream().map(this.idle::remove).filter(Objects::nonNull).forEach(LetterScanner::close);
	}

}
