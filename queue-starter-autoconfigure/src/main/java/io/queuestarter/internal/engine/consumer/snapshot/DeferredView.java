package io.queuestarter.internal.engine.consumer.snapshot;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.range.DeferredKeys;

/**
 * A snapshot of the deferred keys of one partition.
 *
 * @param keys their number
 * @param recordsInLog roughly the number of their records that were read once, and wait
 * in the log
 * @param from the lowest offset that may hold such a record, or {@link Long#MAX_VALUE}
 * @param refusal why keys that stop the partition are not deferred, or {@code null}
 */
public record DeferredView(int keys, long recordsInLog, long from, DeferredKeys.@Nullable Refusal refusal) {

	/** No key is deferred. */
	public static final DeferredView NONE = new DeferredView(0, 0, Long.MAX_VALUE, null);

	static DeferredView of(DeferredKeys deferred) {
		return new DeferredView(deferred.all().size(), deferred.recordsInLog(), deferred.from(), deferred.refusal());
	}

}
