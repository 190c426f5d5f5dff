package io.queuestarter.internal.engine.deferred;

import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * The unfinished records of one {@linkplain PartyRule party} that are in memory, and the
 * offsets between them at which the party has only finished records. If the party has 10,
 * 14, 20 and 25, and 14 and 20 have finished, those offsets are 14 to 20. <em>Consumer
 * thread only</em>, except that any thread may read the records.
 */
final class OpenOffsets {

	private final ConcurrentNavigableMap<Long, Delivery> records = new ConcurrentSkipListMap<>();

	/** The last offset of each finished range, by its first. */
	private final NavigableMap<Long, Long> finished = new TreeMap<>();

	private long bytes;

	OpenOffsets(OffsetRanges finished) {
		for (int range = 0; range < finished.size(); range++) {
			this.finished.put(finished.first(range), finished.last(range));
		}
	}

	/** The records, by offset. */
	ConcurrentNavigableMap<Long, Delivery> records() {
		return this.records;
	}

	long bytes() {
		return this.bytes;
	}

	/**
	 * The space that the commit may need for the finished offsets, in units of two bytes,
	 * in whatever order the records finish. It stores ranges or a bitmap, whichever is
	 * shorter. A range takes two units, and at most every second record begins one.
	 * @param further number of records that are about to be added
	 * @param last the highest offset among them
	 */
	long units(int further, long last) {
		if (this.records.isEmpty() && this.finished.isEmpty()) {
			return further;
		}
		long first = Math.min(this.records.isEmpty() ? last : this.records.firstKey(),
				this.finished.isEmpty() ? Long.MAX_VALUE : this.finished.firstKey());
		long end = Math.max(Math.max(last, this.records.isEmpty() ? last : this.records.lastKey()),
				this.finished.isEmpty() ? last : this.finished.lastEntry().getValue());
		return Math.min(this.records.size() + further + 2L * this.finished.size(), (end - first) / (2 * Byte.SIZE) + 1);
	}

	/** Number of finished ranges. */
	int ranges() {
		return this.finished.size();
	}

	void add(Delivery delivery) {
		this.records.put(delivery.offset(), delivery);
		this.bytes += BacklogInLog.RECORD_BYTES + (long) delivery.polled().size();
	}

	/** Forgets a record, and returns whether it was there. */
	boolean remove(Delivery delivery) {
		boolean isRemoved = this.records.remove(delivery.offset(), delivery);
		this.bytes -= isRemoved ? BacklogInLog.RECORD_BYTES + (long) delivery.polled().size() : 0;
		return isRemoved;
	}

	/**
	 * Notes that the record at an offset has finished, and joins the ranges that no
	 * unfinished record separates.
	 * @param unread all unfinished records before this offset are in memory
	 */
	void finish(long offset, long unread) {
		long first = offset;
		long last = offset;
		if (offset < unread) {
			long before = Objects.requireNonNullElse(this.records.lowerKey(offset), -1L);
			long after = Math.min(unread, Objects.requireNonNullElse(this.records.higherKey(offset), unread));
			NavigableMap<Long, Long> between = this.finished.subMap(before, false, after, false);
			if (!between.isEmpty()) {
				first = Math.min(first, between.firstKey());
				last = Math.max(last, between.lastEntry().getValue());
				between.clear();
			}
		}
		this.finished.put(first, last);
	}

	/** The first offset from this one on that no finished range has. */
	long nextUnfinished(long offset) {
		Map.Entry<Long, Long> range = this.finished.floorEntry(offset);
		return (range != null) ? Math.max(offset, range.getValue() + 1) : offset;
	}

	boolean isFinished(long offset) {
		return nextUnfinished(offset) > offset;
	}

	/** Forgets the ranges that end before the first unfinished record. */
	void forgetBefore(long offset) {
		while (!this.finished.isEmpty() && this.finished.firstEntry().getValue() < offset) {
			this.finished.pollFirstEntry();
		}
	}

	/** Forgets what has finished from an offset on, because the log was truncated. */
	void forgetFrom(long offset) {
		this.finished.tailMap(offset, true).clear();
		this.finished.replaceAll((first, last) -> Math.min(last, offset - 1));
	}

	/** The finished offsets from one on. */
	OffsetRanges finishedFrom(long offset) {
		OffsetRanges.Builder ranges = new OffsetRanges.Builder();
		this.finished.forEach(ranges::add);
		return ranges.build().between(offset, Long.MAX_VALUE);
	}

}
