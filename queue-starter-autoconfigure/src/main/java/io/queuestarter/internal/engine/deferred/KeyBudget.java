package io.queuestarter.internal.engine.deferred;

import java.util.concurrent.atomic.AtomicLong;

import org.springframework.util.unit.DataSize;

/**
 * Limits the keys that all {@link KeysInLog} remember together. <em>Thread-safe.</em>
 *
 * @param limit the number of keys
 * @param used those that are remembered now
 */
public record KeyBudget(long limit, AtomicLong used) {

	/**
	 * A key takes up to 40 bytes. Together they take up to a quarter of a heap of 256 MB
	 * or less, 64 MB of one up to 1 GB, and a sixteenth of a larger one.
	 */
	public static final KeyBudget OF_HEAP = ofHeap(Runtime.getRuntime().maxMemory());

	/** Each partition may have this share of the limit, whatever the others have. */
	private static final int GUARANTEED_SHARE = 256;

	private static KeyBudget ofHeap(long bytes) {
		return new KeyBudget(Math.clamp(DataSize.ofMegabytes(64).toBytes(), bytes / 16, bytes / 4) / 40,
				new AtomicLong());
	}

	/** Whether a partition with so many keys may remember a further one. */
	boolean allowsMoreThan(long keys) {
		return keys <= this.limit / GUARANTEED_SHARE || this.used.get() < this.limit;
	}

}
