package io.queuestarter.internal.actuate.answer;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.consumer.snapshot.StallReason;
import io.queuestarter.internal.view.report.status.RecordDetail;

/**
 * Details of a partition.
 *
 * @param topic topic of the partition
 * @param partition number of the partition
 * @param state {@code RUNNING}, {@code DELAYED}, or {@code PAUSED} while it or its queue
 * is paused, or a full buffer or ledger pauses fetching
 * @param committed committed offset, -1 if unknown
 * @param watermark lowest unsettled offset
 * @param highestSeen highest tracked offset
 * @param end end offset, -1 if unknown
 * @param lag lag, -1 if unknown
 * @param outstanding records polled but not settled
 * @param ledger the ledger of the partition
 * @param head the record at the watermark, or {@code null}
 * @param delayedUntil when the next record may run, if it must wait, or {@code null}
 */
public record PartitionDetail(String topic, int partition, String state, long committed, long watermark,
		long highestSeen, long end, long lag, int outstanding, LedgerDetail ledger, @Nullable RecordDetail head,
		@Nullable Instant delayedUntil) {

	static PartitionDetail of(PartitionView view, boolean isQueuePaused) {
		OpenRecord head = view.head();
		return new PartitionDetail(view.partition().topic(), view.partition().partition(),
				(isQueuePaused || view.held() || view.waitsFor() == StallReason.PAUSE) ? "PAUSED" : stateOf(view),
				view.committed(), view.watermark(), view.next() - 1, view.end(), view.lag(), view.outstanding(),
				new LedgerDetail(view.tracked(), view.fill(), view.settled(), view.commit().metadataLength(),
						view.commit().truncated()),
				(head != null) ? RecordDetail.of(head, Integer.MAX_VALUE) : null, view.delayedUntil());
	}

	private static String stateOf(PartitionView view) {
		if (view.delayedUntil() != null) {
			return "DELAYED";
		}
		return view.paused() ? "PAUSED" : "RUNNING";
	}

	/**
	 * Ledger of a partition, which tracks records from the watermark on.
	 *
	 * @param tracked number of tracked records
	 * @param fill fill level, from 0 to 1
	 * @param acked number of settled records among them
	 * @param metadataLength length of the last committed metadata, in characters
	 * @param truncated whether that metadata had no room for all settled offsets
	 */
	public record LedgerDetail(int tracked, double fill, int acked, int metadataLength, boolean truncated) {

	}

}
