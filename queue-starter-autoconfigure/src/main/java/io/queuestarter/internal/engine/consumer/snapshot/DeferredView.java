package io.queuestarter.internal.engine.consumer.snapshot;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.deferred.DeferralObstacle;
import io.queuestarter.internal.engine.deferred.DeferredBacklog;
import io.queuestarter.internal.engine.deferred.DeferredKeys;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * A snapshot of the deferred keys of one partition.
 *
 * @param keys their number
 * @param recordsInLog roughly the number of their records that were read once, and wait
 * in the log
 * @param from the lowest offset that may hold such a record, or {@link Long#MAX_VALUE}
 * @param refusal why keys that stop the partition are not deferred, or {@code null}
 */
public record DeferredView(int keys, long recordsInLog, long from, @Nullable DeferralObstacle refusal) {

	/** No key is deferred. */
	public static final DeferredView NONE = new DeferredView(0, 0, Long.MAX_VALUE, null);

	static DeferredView of(PartitionRange range) {
		DeferredKeys keys = DeferredKeys.of(range);
		return (keys != null)
				? new DeferredView(keys.size(), keys.all().stream().mapToLong(DeferredBacklog::recordsInLog).sum(),
						keys.from(), keys.obstacles().current())
				: NONE;
	}

}
