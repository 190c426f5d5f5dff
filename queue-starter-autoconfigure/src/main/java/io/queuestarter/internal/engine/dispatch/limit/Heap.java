package io.queuestarter.internal.engine.dispatch.limit;

import java.util.concurrent.TimeUnit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

/**
 * The heap, as the {@link HeapLimit}s of all lanes and queues share it. It spaces their
 * garbage collections, and their trials of a higher limit. <em>Thread-safe.</em>
 */
public abstract class Heap {

	/** If a collection takes 100 ms, we ask for the next after 3 s at the earliest. */
	private static final int REST_FACTOR = 30;

	private static final long MIN_REST_NANOS = TimeUnit.SECONDS.toNanos(1);

	private static final long TURN_NANOS = TimeUnit.MINUTES.toNanos(1);

	@GuardedBy("this")
	private long restsUntilNanos;

	@GuardedBy("this")
	private @Nullable Long lastTurnNanos;

	/** Volatile; written under this object's lock. */
	private volatile @Nullable Usage collected;

	/** The current figures. Reading them causes no garbage collection. */
	protected abstract Usage usage();

	/** Collects all garbage, and returns how many nanoseconds that took. */
	protected abstract long collect();

	/** Collects all garbage, unless we have done so too recently. */
	synchronized void collectIfRested(long nowNanos) {
		if (this.collected == null || nowNanos - this.restsUntilNanos >= 0) {
			this.restsUntilNanos = nowNanos + Math.max(MIN_REST_NANOS, REST_FACTOR * collect());
			this.collected = usage();
		}
	}

	/**
	 * The figures after the last collection that we have asked for, or null before it.
	 */
	@Nullable Usage collected() {
		return this.collected;
	}

	/**
	 * Returns when a lane may try a higher limit again. Lanes take turns, so that one
	 * with light calls can rise while one with heavy calls does not.
	 */
	synchronized long reserveTurn(long nowNanos) {
		Long last = this.lastTurnNanos;
		long turn = ((last != null && last - nowNanos > 0) ? last : nowNanos) + TURN_NANOS;
		this.lastTurnNanos = turn;
		return turn;
	}

	/**
	 * The heap at one moment.
	 *
	 * @param maxBytes the size that the heap may reach
	 * @param usedBytes all objects, including garbage
	 * @param keptBytes the objects that the last collection has kept, and large new ones.
	 * After a collection of young objects only, they include old garbage
	 * @param collections number of garbage collections so far
	 */
	public record Usage(long maxBytes, long usedBytes, long keptBytes, long collections) {
	}

}
