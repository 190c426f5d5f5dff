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
 * Keeps calls that have returned without an acknowledgement out of the commits of a
 * partition. The ledger counts their records as settled, so any number of them costs no
 * memory. <em>Thread-safe.</em>
 */
public final class UnacknowledgedOffsets {

	static final long NONE = Long.MAX_VALUE;

	/**
	 * Beyond that, the last runs are joined. The records between them may then run again.
	 */
	private static final int MOST_RUNS = 500;

	/** Last offset by first. */
	@GuardedBy("this")
	private final NavigableMap<Long, Long> runs = new TreeMap<>();

	/** Call it before the record is settled. */
	public synchronized void add(long offset) {
		Map.Entry<Long, Long> before = this.runs.floorEntry(offset);
		long first = (before != null && before.getValue() >= offset - 1) ? before.getKey() : offset;
		this.runs.merge(first, Objects.requireNonNullElse(this.runs.remove(offset + 1), offset), Math::max);
		if (this.runs.size() > MOST_RUNS) {
			long last = this.runs.pollLastEntry().getValue();
			this.runs.put(this.runs.lastKey(), last);
		}
	}

	/** Covers the offsets up to this one that were added so far. */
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

	/** Takes the offsets out of progress that was read before this call. */
	synchronized Progress limit(Progress progress) {
		if (this.runs.isEmpty()) {
			return progress;
		}
		OffsetRanges.Builder open = new OffsetRanges.Builder();
		this.runs.forEach(open::add);
		Progress all = progress.from(first());
		AckedSet above = all.above();
		long end = Math.max(all.watermark(), above.settled().end());
		OffsetRanges settled = OffsetRanges.union(List.of(open.build(), above.settled().missing(all.watermark(), end)))
			.missing(all.watermark(), end);
		return new Progress(all.watermark(), new AckedSet(settled, above.begun(), above.gapEnds()), all.leaderEpoch(),
				all.mark());
	}

}
