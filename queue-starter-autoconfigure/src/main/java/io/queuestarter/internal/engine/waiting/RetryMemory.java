package io.queuestarter.internal.engine.waiting;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;

/**
 * Limits the retries whose content is fetched again. Otherwise records that keep failing
 * would keep the memory full, and their partitions would not be read further. Those of
 * side partitions get only the memory that is free. The first records of an ordered queue
 * hold up their keys, so they have a share that no backlog can take. <em>Consumer thread
 * only.</em>
 */
final class RetryMemory {

	/** Within this time, a record that has failed is dropped again, if it can be. */
	private static final long DROP_NANOS = TimeUnit.SECONDS.toNanos(1);

	private final Set<Delivery> restored = new LinkedHashSet<>();

	private final Set<Delivery> restoredFirsts = new LinkedHashSet<>();

	private final long bytesForFirsts;

	private final TimeSource time;

	private long restoredNanos;

	RetryMemory(long bytesForFirsts, TimeSource time) {
		this.bytesForFirsts = bytesForFirsts;
		this.time = time;
	}

	/**
	 * Whether a retry may be restored. If it does not fit, retries run one at a time, so
	 * that neither their size nor other records stop them.
	 */
	boolean allows(Delivery retry) {
		RangeMemory memory = retry.range().memory();
		if (isFirst(retry)) {
			forgetFreed();
			// Calls that never return, or letters that are refused, may keep the share.
			return this.restoredFirsts.stream().mapToLong((each) -> each.polled().size()).sum() <= this.bytesForFirsts
					|| (memory.hasRoomFor(retry.polled().size())
							&& this.restoredFirsts.stream().noneMatch(RetryMemory::runsSoon));
		}
		if (memory.hasRoomFor(retry.polled().size())) {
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
		return retry.waits().waitedFor(WaitReason.FETCH) && !retry.polled().isDropped()
				&& (retry.state() == DeliveryState.IN_FLIGHT || (retry.waits().isQueued()
						&& retry.waitsFor() != WaitReason.PAUSE && !retry.waits().isHeld()));
	}

	static boolean isFirst(Delivery retry) {
		return retry.range().role().buffer() == TopicRole.Buffer.COMMON;
	}

	/** The first records that take a part of their share. */
	Set<Delivery> restoredFirsts() {
		return this.restoredFirsts;
	}

	void restored(Delivery retry) {
		(isFirst(retry) ? this.restoredFirsts : this.restored).add(retry);
		this.restoredNanos = this.time.nanoTime();
	}

	/** Forgets the records that have ended or were dropped again. */
	void forgetFreed() {
		this.restored.removeIf((retry) -> retry.record() == null);
		this.restoredFirsts.removeIf((retry) -> retry.record() == null);
	}

}
