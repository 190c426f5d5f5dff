package io.queuestarter.internal.engine.ledger;

import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * Tracks which records of a partition are settled during one assignment, and derives the
 * watermark from that. Records finish in any order: if 40 to 44 are tracked, and 40, 41
 * and 43 are settled, the watermark is 42. <em>Restored</em> offsets were settled in an
 * earlier assignment, so their records must not run again.
 * <p>
 * <em>Consumer thread only</em>, except {@link #settle(long)}, {@link #isHead(long)},
 * {@link #isFull()} and {@link #forEachOutstanding(Consumer)}, which are thread-safe.
 *
 * @param <E> data kept for each unsettled record
 */
/*
 * Records are numbered in order of arrival: the n-th record has sequence n, whatever its
 * offset. Offsets that the broker never delivers (transaction markers, compaction,
 * retention) therefore need no memory and count as settled.
 *
 * Sequences are stored in segments, and the segments between head and tail in a ring that
 * grows on demand. A completely settled segment after the head's is removed. One million
 * settled records behind an unsettled one therefore cost only 4,000 empty ring entries.
 * One removed segment is kept for reuse.
 *
 * The consumer thread writes offset and entry before it hands over a record. Any thread
 * may settle a sequence, but only once: it clears the entry, then sets the sequence's bit
 * atomically. Only the consumer thread moves the head over set bits. It clears each word
 * of bits once the head has passed it. Because a sequence is settled once, no bit is set
 * in a cleared word or removed segment.
 *
 * After settling, a thread checks whether its sequence is the head, to wake the consumer
 * thread. After moving the head, the consumer thread checks the bit of the new head
 * again. One of the two therefore always sees the other's change.
 *
 * The watermark is the offset of the head, or the next offset if no record is tracked.
 */
public final class PartitionLedger<E> {

	private static final int WORD = Long.SIZE;

	private final int capacity;

	/** Consumer thread only. */
	private OffsetRanges restored;

	private final Ring<E> ring = new Ring<>();

	/** Sequence of the first unsettled record, as of the last {@link #advance()}. */
	private volatile long head;

	/** Sequence that the next appended record gets. */
	private volatile long tail;

	/** Lowest offset that may be appended. */
	private long next;

	/**
	 * Creates an empty ledger.
	 * @param capacity maximum number of tracked records
	 * @param watermark committed offset, where consumption resumes
	 * @param restored offsets at or above the watermark that were settled in an earlier
	 * assignment
	 */
	public PartitionLedger(int capacity, long watermark, OffsetRanges restored) {
		if (capacity < 1) {
			throw new IllegalArgumentException("'capacity' must be at least 1: " + capacity);
		}
		this.capacity = capacity;
		this.restored = restored;
		this.next = watermark;
	}

	/** Whether the offset was settled in an earlier assignment. */
	public boolean isRestored(long offset) {
		return this.restored.contains(offset);
	}

	/**
	 * Discards the restored offsets from this offset on. Call it after the log was
	 * truncated, because new records then reuse these offsets.
	 */
	public void forgetRestored(long offset) {
		this.restored = this.restored.below(offset);
	}

	/**
	 * Whether the maximum number of records is tracked, so that {@link #append} would
	 * fail. Thread-safe.
	 */
	public boolean isFull() {
		return this.tail - this.head >= this.capacity;
	}

	/**
	 * Tracks a record.
	 * @param offset its offset, at least {@link #next()}
	 * @param entry data to keep until the record is settled
	 * @return its sequence, for {@link #settle(long)}
	 * @throws IllegalStateException if the ledger is full or the offset is below
	 * {@link #next()}
	 */
	public long append(long offset, E entry) {
		return track(offset, entry);
	}

	/**
	 * Tracks a record that is already settled, so that later commits include it.
	 * @param offset its offset, at least {@link #next()}
	 * @throws IllegalStateException if the ledger is full or the offset is below
	 * {@link #next()}
	 */
	public void appendSettled(long offset) {
		settle(track(offset, null));
	}

	private long track(long offset, @Nullable E entry) {
		long sequence = this.tail;
		if (sequence - this.head >= this.capacity) {
			throw new IllegalStateException(this.capacity + " records are tracked, no room for offset " + offset);
		}
		if (offset < this.next) {
			throw new IllegalStateException("Offset " + offset + " is below the next expected " + this.next);
		}
		int index = Segment.index(sequence);
		Segment<E> segment = (index == 0) ? this.ring.add(sequence, this.head) : segmentOf(sequence);
		segment.offsets[index] = offset;
		segment.entries.lazySet(index, entry);
		this.next = offset + 1;
		this.tail = sequence + 1;
		return sequence;
	}

	/**
	 * Settles a record and clears its entry. Thread-safe and non-blocking. Call it at
	 * most once per sequence.
	 * @param sequence the result of {@link #append}
	 * @throws IllegalStateException if the sequence was never appended or is below the
	 * head
	 */
	public void settle(long sequence) {
		Segment<E> segment = (sequence >= this.head && sequence < this.tail) ? this.ring.get(sequence) : null;
		if (segment == null) {
			throw new IllegalStateException("Sequence " + sequence + " is not in the window");
		}
		segment.settle(Segment.index(sequence));
	}

	/**
	 * Moves the head to the first unsettled record.
	 * @return the watermark
	 */
	public long advance() {
		long end = this.tail;
		long position;
		do {
			position = passSettled(this.head, end);
			this.head = position;
		}
		while (position < end && isSettled(position));
		return watermark();
	}

	/**
	 * Returns the first unsettled sequence, or {@code end}. Clears the words and removes
	 * the segments that it passes.
	 */
	private long passSettled(long from, long end) {
		long position = from;
		while (position < end) {
			Segment<E> segment = this.ring.get(position);
			if (segment == null) {
				position += Segment.SIZE;
				continue;
			}
			int index = Segment.index(position);
			long reached = Math.min(position + segment.settledFrom(index), end);
			if (reached == position) {
				break;
			}
			if (reached / WORD != position / WORD) {
				segment.bits.set(index / WORD, 0);
			}
			if (reached / Segment.SIZE != position / Segment.SIZE) {
				this.ring.remove(segment, position);
			}
			position = reached;
		}
		return position;
	}

	/**
	 * Whether all records of a segment after the head's are settled. Removes the segment
	 * if so.
	 */
	private boolean removeIfSettled(long first) {
		Segment<E> segment = this.ring.get(first);
		if (segment == null) {
			return true;
		}
		if (first <= this.head || first + Segment.SIZE > this.tail || segment.settled() < Segment.SIZE) {
			return false;
		}
		segment.clear();
		this.ring.remove(segment, first);
		return true;
	}

	private boolean isSettled(long sequence) {
		return segmentOf(sequence).isSettled(Segment.index(sequence));
	}

	/** Lowest unsettled offset, as of the last {@link #advance()}. */
	public long watermark() {
		return (this.head == this.tail) ? this.next : offset(this.head);
	}

	/**
	 * Lowest offset that {@link #append} accepts.
	 * @return the last appended offset plus one, or the initial watermark
	 */
	public long next() {
		return this.next;
	}

	/**
	 * Skips offsets without records, such as transaction markers. Does nothing while
	 * records are tracked or if the position is not ahead.
	 * @param position offset of the next record to fetch
	 */
	public void skipTo(long position) {
		if (this.head == this.tail && position > this.next) {
			this.next = position;
		}
	}

	/** Number of tracked records from the head on, settled or not. */
	public int tracked() {
		return (int) (this.tail - this.head);
	}

	/** Number of tracked records that are settled. */
	public int settled() {
		int count = -Segment.index(this.head) % WORD;
		// The count starts below 0, because the head's word still has the bits of the
		// sequences before the head.
		for (long first = segmentStart(this.head); first < this.tail; first += Segment.SIZE) {
			count += removeIfSettled(first) ? Segment.SIZE : segmentOf(first).settled();
		}
		return count;
	}

	/** Maximum number of tracked records. */
	public int capacity() {
		return this.capacity;
	}

	/** Number of offsets between the watermark and the last appended record. */
	public long span() {
		return this.next - watermark();
	}

	/**
	 * The end of all offsets that the ledger knows: {@link #next()}, or the end of the
	 * restored offsets if that is higher.
	 */
	public long knownEnd() {
		return Math.max(this.next, this.restored.end());
	}

	/**
	 * Offsets from {@link #next()} to {@code end}, exclusive, that are not restored and
	 * so must still be read.
	 */
	public OffsetRanges unread(long end) {
		return this.restored.missing(this.next, end);
	}

	/**
	 * Number of restored offsets that the consumer has not reached yet, between the start
	 * and the end of the log.
	 */
	public long restoredAhead(long start, long end) {
		long from = Math.max(start, this.next);
		return (from < end) ? this.restored.between(from, end).count() : 0;
	}

	/** Number of restored ranges that the consumer has not reached yet. */
	public int restoredRangesAhead() {
		return this.restored.rangesFrom(this.next);
	}

	/**
	 * Whether a record is the head, which holds back the watermark. Thread-safe.
	 * <p>
	 * Call it after {@link #settle(long)}: if it returns {@code true}, wake the consumer
	 * thread. Otherwise {@link #advance()} sees the settled record without a wake-up.
	 * @param sequence the result of {@link #append}
	 * @return {@code true} if it was the head at the last {@link #advance()}
	 */
	public boolean isHead(long sequence) {
		return this.head == sequence;
	}

	/**
	 * Entry of the record that holds back the watermark.
	 * @return the entry, or {@code null} if no record is tracked or it was just settled
	 */
	public @Nullable E head() {
		return (this.head == this.tail) ? null : segmentOf(this.head).entry(this.head);
	}

	/**
	 * Visits the entries of unsettled records, lowest offset first. Thread-safe. Records
	 * that are appended or settled meanwhile may be missed or visited twice.
	 */
	public void forEachOutstanding(Consumer<? super E> visitor) {
		forEachOutstanding(Integer.MAX_VALUE, visitor);
	}

	/** Visits the entries of the first {@code maxRecords} unsettled records. */
	public void forEachOutstanding(int maxRecords, Consumer<? super E> visitor) {
		long end = this.tail;
		long sequence = this.head;
		int left = maxRecords;
		while (sequence < end && left > 0) {
			Segment<E> segment = this.ring.get(sequence);
			long segmentEnd = Math.min(segmentStart(sequence) + Segment.SIZE, end);
			for (; segment != null && sequence < segmentEnd && left > 0; sequence++) {
				E entry = segment.entry(sequence);
				if (entry != null) {
					left--;
					visitor.accept(entry);
				}
			}
			sequence = segmentEnd;
		}
	}

	/**
	 * End of the highest record that is settled or matches a condition.
	 * @param condition called for entries, highest offset first
	 * @return the offset after that record, or the watermark if there is none; may
	 * include later offsets without records
	 */
	public long endOf(Predicate<? super E> condition) {
		long end = this.next;
		for (long sequence = this.tail - 1; sequence >= this.head; sequence--) {
			Segment<E> segment = this.ring.get(sequence);
			if (segment == null) {
				return end;
			}
			E entry = segment.entry(sequence);
			end = segment.offsets[Segment.index(sequence)];
			if (entry == null || condition.test(entry)) {
				return end + 1;
			}
		}
		return watermark();
	}

	/**
	 * Settled offsets at or above the watermark. The result includes offsets without
	 * records and restored offsets that the consumer has not reached yet.
	 */
	public OffsetRanges settledAboveWatermark() {
		OffsetRanges.Builder ranges = new OffsetRanges.Builder();
		collectSettled(ranges);
		return ranges.build();
	}

	/**
	 * Adds the offsets of {@link #settledAboveWatermark()} to an empty builder.
	 */
	void collectSettled(OffsetRanges.Builder ranges) {
		long end = this.tail;
		long from = watermark();
		// Workers settle records meanwhile, those of a key from the lowest up. So the
		// bits are read from the highest down: if a record is seen as settled, so are
		// the earlier records of its key.
		for (long first = segmentStart(end - 1); first >= segmentStart(this.head); first -= Segment.SIZE) {
			if (!removeIfSettled(first)) {
				segmentOf(first).takeSnapshot();
			}
		}
		for (long first = segmentStart(this.head); first < end; first += Segment.SIZE) {
			Segment<E> segment = this.ring.get(first);
			if (segment != null) {
				from = segment.collectSettled(ranges, from, (int) Math.max(this.head - first, 0),
						(int) Math.min(end - first, Segment.SIZE));
			}
		}
		if (from < this.next) {
			ranges.add(from, this.next - 1);
		}
		ranges.addAllFrom(this.restored, this.next);
	}

	private long offset(long sequence) {
		return segmentOf(sequence).offsets[Segment.index(sequence)];
	}

	private static long segmentStart(long sequence) {
		return sequence - Segment.index(sequence);
	}

	/** Segment of a tracked sequence; it must not be completely settled. */
	private Segment<E> segmentOf(long sequence) {
		return Objects.requireNonNull(this.ring.get(sequence));
	}

}
