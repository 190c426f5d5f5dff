package io.queuestarter.internal.engine.waiting;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;

/**
 * Limits the retries of side partitions whose content is fetched again. They get only the
 * memory that is free. Otherwise records that keep failing would keep the memory full,
 * and no side partition would be read further. <em>Consumer thread only.</em>
 */
final class RetryMemory {

	/** Within this time, a record that has failed is dropped again, if it can be. */
	private static final long DROP_NANOS = TimeUnit.SECONDS.toNanos(1);

	private final Set<Delivery> restored = new LinkedHashSet<>();

	private final TimeSource time;

	private long restoredNanos;

	RetryMemory(TimeSource time) {
		this.time = time;
	}

	/**
	 * Whether a retry may be restored. If it does not fit, retries run one at a time, so
	 * that neither their size nor other records stop them.
	 */
	boolean allows(Delivery retry) {
		RangeMemory memory = retry.range().memory();
		if (memory.hasRoomFor(retry.size())) {
			return true;
		}
		if (this.restored.stream().anyMatch(RetryMemory::runsSoon)) {
			return false;
		}
		forgetFreed();
		return this.restored.isEmpty() || !memory.isNearlySpent()
				|| this.time.nanoTime() - this.restoredNanos >= DROP_NANOS;
	}

	/** Whether a record runs or is about to, and has not failed since it was restored. */
	private static boolean runsSoon(Delivery retry) {
		return retry.waitedFor(WaitReason.FETCH) && !retry.isDropped() && (retry.state() == DeliveryState.IN_FLIGHT
				|| (retry.state() == DeliveryState.QUEUED && retry.waitsFor() != WaitReason.PAUSE));
	}

	void restored(Delivery retry) {
		this.restored.add(retry);
		this.restoredNanos = this.time.nanoTime();
	}

	/** Forgets the records that have ended or were dropped again. */
	void forgetFreed() {
		this.restored.removeIf((retry) -> retry.record() == null);
	}

}
