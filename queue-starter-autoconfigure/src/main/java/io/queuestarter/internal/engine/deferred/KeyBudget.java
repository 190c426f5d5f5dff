package io.queuestarter.internal.engine.deferred;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the keys that all {@link KeysInLog} remember together. <em>Thread-safe.</em>
 *
 * @param limit the number of keys
 * @param used those that are remembered now
 */
public record KeyBudget(long limit, AtomicLong used) {

	/** A key takes up to 40 bytes, so together they take up to a quarter of the heap. */
	public static final KeyBudget OF_HEAP = new KeyBudget(Runtime.getRuntime().maxMemory() / 160, new AtomicLong());

	/** Each partition may have this share of the limit, whatever the others have. */
	private static final int GUARANTEED_SHARE = 256;

	/** Whether a partition with so many keys may remember a further one. */
	boolean allowsMoreThan(long keys) {
		return keys <= this.limit / GUARANTEED_SHARE || this.used.get() < this.limit;
	}

}
