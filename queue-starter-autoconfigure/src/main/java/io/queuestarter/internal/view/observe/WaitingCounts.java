package io.queuestarter.internal.view.observe;

import java.util.Map;
import java.util.concurrent.TimeUnit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The waiting records of a queue by reason, counted once for all gauges of a scrape.
 * <em>Thread-safe.</em>
 */
final class WaitingCounts {

	private static final long VALID_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	@GuardedBy("this")
	private @Nullable Map<WaitReason, Integer> counts;

	@GuardedBy("this")
	private long countedNanos;

	synchronized int of(Queue queue, WaitReason reason) {
		if (this.counts == null || queue.time().nanoTime() - this.countedNanos >= VALID_NANOS) {
			this.counts = queue.waiting();
			this.countedNanos = queue.time().nanoTime();
		}
		return this.counts.getOrDefault(reason, 0);
	}

}
