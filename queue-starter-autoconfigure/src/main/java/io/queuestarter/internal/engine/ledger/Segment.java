package io.queuestarter.internal.engine.ledger;

import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;

import org.jspecify.annotations.Nullable;

/**
 * A fixed number of consecutive sequences of a {@link PartitionLedger}. Each has an
 * offset, an entry and a settled bit.
 *
 * @param <E> data kept for each unsettled record
 */
final class Segment<E> {

	static final int SIZE = 256;

	final long[] offsets = new long[SIZE];

	final AtomicReferenceArray<@Nullable E> entries = new AtomicReferenceArray<>(SIZE);

	final AtomicLongArray bits = new AtomicLongArray(SIZE / Long.SIZE);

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

	/**
	 * Adds the settled ranges before each unsettled record. Returns the offset after the
	 * last unsettled record.
	 */
	long collectSettled(OffsetRanges.Builder ranges, long from, int begin, int end) {
		long first = from;
		for (int word = begin / Long.SIZE; word * Long.SIZE < end; word++) {
			long open = ~this.bits.get(word) & (-1L << Math.max(begin - word * Long.SIZE, 0));
			for (; open != 0; open &= open - 1) {
				int index = word * Long.SIZE + Long.numberOfTrailingZeros(open);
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
