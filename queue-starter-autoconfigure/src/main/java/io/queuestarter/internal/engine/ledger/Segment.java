package io.queuestarter.internal.engine.ledger;

import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;

import org.jspecify.annotations.Nullable;

/**
 * Stores 256 consecutive records of a {@link PartitionLedger}, by their
 * <em>sequence</em>, which is their number in order of arrival. Each record has an
 * offset, an entry, and a bit that says whether it is settled. The bits are kept in words
 * of 64. Any thread may settle a record; only the consumer thread makes other changes.
 *
 * @param <E> data kept for each unsettled record
 */
final class Segment<E> {

	static final int SIZE = 256;

	final long[] offsets = new long[SIZE];

	final AtomicReferenceArray<@Nullable E> entries = new AtomicReferenceArray<>(SIZE);

	final AtomicLongArray bits = new AtomicLongArray(SIZE / Long.SIZE);

	/** The bits as of the last {@link #takeSnapshot()}. Consumer thread only. */
	private final long[] snapshot = new long[SIZE / Long.SIZE];

	static int index(long sequence) {
		return (int) sequence & (SIZE - 1);
	}

	@Nullable E entry(long sequence) {
		return this.entries.get(index(sequence));
	}

	void settle(int index) {
		this.entries.lazySet(index, null);
		long bit = 1L << index;
		int word = index / Long.SIZE;
		long before = this.bits.get(word);
		while (!this.bits.weakCompareAndSetVolatile(word, before, before | bit)) {
			before = this.bits.get(word);
		}
	}

	boolean isSettled(int index) {
		return (this.bits.get(index / Long.SIZE) & (1L << index)) != 0;
	}

	/**
	 * Number of consecutive settled sequences from an index on, at most to the end of its
	 * word.
	 */
	int settledFrom(int index) {
		int bit = index % Long.SIZE;
		return Math.min(Long.numberOfTrailingZeros(~(this.bits.get(index / Long.SIZE) >>> bit)), Long.SIZE - bit);
	}

	void clear() {
		for (int word = 0; word < SIZE / Long.SIZE; word++) {
			this.bits.set(word, 0);
		}
	}

	/** Reads the bits, the highest word first. */
	void takeSnapshot() {
		for (int word = this.snapshot.length - 1; word >= 0; word--) {
			this.snapshot[word] = this.bits.get(word);
		}
	}

	/**
	 * Adds the settled offsets before each unsettled record of the snapshot to a builder.
	 * Offsets without a record count as settled.
	 * @param from offset at which the first settled range may start
	 * @param begin first index to examine
	 * @param end index after the last to examine
	 * @return the offset after the last unsettled record, or {@code from} if there is
	 * none
	 */
	long collectSettled(OffsetRanges.Builder ranges, long from, int begin, int end) {
		long first = from;
		for (int word = begin / Long.SIZE; word * Long.SIZE < end; word++) {
			long unsettledBits = ~this.snapshot[word] & (-1L << Math.max(begin - word * Long.SIZE, 0));
			for (; unsettledBits != 0; unsettledBits &= unsettledBits - 1) {
				int index = word * Long.SIZE + Long.numberOfTrailingZeros(unsettledBits);
				if (index >= end) {
					break;
				}
				if (this.offsets[index] > first) {
					ranges.add(first, this.offsets[index] - 1);
				}
				first = this.offsets[index] + 1;
			}
		}
		return first;
	}

	int settled() {
		int count = 0;
		for (int word = 0; word < SIZE / Long.SIZE; word++) {
			count += Long.bitCount(this.bits.get(word));
		}
		return count;
	}

}
