package io.queuestarter.internal.engine.delivery.range;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * The offsets of a partition whose listener has returned without acknowledging them. With
 * manual acknowledgement, a plain {@code @KafkaListener} may acknowledge a later record
 * instead, which covers the earlier ones. Until then, this class keeps the offsets out of
 * the commits. For example, if 10 to 19 have returned and 14 is acknowledged, the
 * committed offset is 15.
 * <p>
 * The rest of the queue treats these records as settled, and only runs of consecutive
 * offsets are kept here. So memory does not grow with their number. <em>Thread-safe.</em>
 */
public final class UnacknowledgedOffsets {

	static final long NONE = Long.MAX_VALUE;

	/**
	 * With more runs than this, the last two are joined. The settled records between them
	 * may then run again.
	 */
	private static final int MAX_RUNS = 500;

	/** The last offset of each run, by its first offset. */
	@GuardedBy("this")
	private final NavigableMap<Long, Long> runs = new TreeMap<>();

	/**
	 * Adds an offset. Call it before the record is settled, so that no commit includes
	 * it.
	 */
	public synchronized void add(long offset) {
		Map.Entry<Long, Long> before = this.runs.floorEntry(offset);
		long first = (before != null && before.getValue() >= offset - 1) ? before.getKey() : offset;
		this.runs.merge(first, Objects.requireNonNullElse(this.runs.remove(offset + 1), offset), Math::max);
		if (this.runs.size() > MAX_RUNS) {
			long last = this.runs.pollLastEntry().getValue();
			this.runs.put(this.runs.lastKey(), last);
		}
	}

	/** Removes all offsets up to and including this offset. */
	public synchronized void acknowledge(long offset) {
		while (first() <= offset) {
			long last = this.runs.pollFirstEntry().getValue();
			if (last > offset) {
				this.runs.put(offset + 1, last);
			}
		}
	}

	/** The offset that no commit may pass, or {@link Long#MAX_VALUE}. */
	public synchronized long first() {
		return this.runs.isEmpty() ? NONE : this.runs.firstKey();
	}

	/**
	 * Returns the progress with the unacknowledged offsets marked as unsettled. The
	 * progress must have been read before this call.
	 */
	synchronized Progress excludeFrom(Progress progress) {
		if (this.runs.isEmpty()) {
			return progress;
		}
		OffsetRanges.Builder open = new OffsetRanges.Builder();
		this.runs.forEach(open::add);
		Progress all = progress.rewoundTo(first());
		AckedSet above = all.above();
		long end = Math.max(all.watermark(), above.settled().end());
		OffsetRanges settled = OffsetRanges.union(List.of(open.build(), above.settled().missing(all.watermark(), end)))
			.missing(all.watermark(), end);
		return new Progress(all.watermark(),
				new AckedSet(settled, above.startedEnd(), above.gapEnds(), above.deferred()), all.leaderEpoch(),
				all.mark());
	}

}
