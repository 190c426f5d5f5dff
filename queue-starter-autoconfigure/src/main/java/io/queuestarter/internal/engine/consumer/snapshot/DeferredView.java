package io.queuestarter.internal.engine.consumer.snapshot;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.DeferralObstacle;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * A snapshot of the backlogs that have left the window of one partition: those of
 * deferred keys, tenants and lanes.
 *
 * @param keys number of deferred keys; tenants and lanes do not count
 * @param recordsInLog roughly the number of the backlogs' records that were read once,
 * and wait in the log
 * @param from the lowest offset that may hold such a record, or {@link Long#MAX_VALUE}
 * @param refusal why backlogs that stop the partition are not deferred, or {@code null}
 */
public record DeferredView(int keys, long recordsInLog, long from, @Nullable DeferralObstacle refusal) {

	/** Nothing is deferred. */
	public static final DeferredView NONE = new DeferredView(0, 0, Long.MAX_VALUE, null);

	static DeferredView of(PartitionRange range) {
		BacklogStrategy backlogs = range.backlogs();
		return (backlogs.isEmpty() && backlogs.refusal() == null) ? NONE
				: new DeferredView(backlogs.deferredKeys(),
						backlogs.all().stream().mapToLong(BacklogStrategy.Backlog::shownInLog).sum(), backlogs.from(),
						backlogs.refusal());
	}

	public boolean hasBacklogs() {
		return this.from != Long.MAX_VALUE;
	}

}
