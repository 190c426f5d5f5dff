package io.queuestarter.internal.engine.ledger;

import java.util.Arrays;
import java.util.List;

/**
 * Immutable set of offsets, stored as sorted, disjoint ranges. <em>Thread-safe.</em>
 */
public final class OffsetRanges {

	/**
	 * The empty set.
	 */
	public static final OffsetRanges EMPTY = new OffsetRanges(new long[0]);

	/** The first and the last offset of each range, in pairs. */
	private final long[] bounds;

	private OffsetRanges(long[] bounds) {
		this.bounds = bounds;
	}

	/** Number of ranges, not of offsets. */
	public int size() {
		return this.bounds.length / 2;
	}

	public boolean isEmpty() {
		return size() == 0;
	}

	/** First offset of the range with this index. */
	public long first(int range) {
		return this.bounds[2 * range];
	}

	/** Last offset, inclusive, of the range with this index. */
	public long last(int range) {
		return this.bounds[2 * range + 1];
	}

	/** Number of offsets in the set. */
	public long count() {
		long count = 0;
		for (int range = 0; range < size(); range++) {
			count += last(range) - first(range) + 1;
		}
		return count;
	}

	public boolean contains(long offset) {
		int range = rangeFrom(offset);
		return range < size() && first(range) <= offset;
	}

	/** Number of ranges that end at or above an offset. */
	int rangesFrom(long offset) {
		return size() - rangeFrom(offset);
	}

	/** Index of the first range that ends at or above an offset. */
	private int rangeFrom(long offset) {
		int low = 0;
		int high = size();
		while (low < high) {
			int middle = (low + high) >>> 1;
			if (last(middle) < offset) {
				low = middle + 1;
			}
			else {
				high = middle;
			}
		}
		return low;
	}

	/** Returns the offsets below a limit. */
	public OffsetRanges below(long offset) {
		return between(Long.MIN_VALUE, offset);
	}

	/**
	 * Returns the offsets of the set from {@code from}, inclusive, to {@code end},
	 * exclusive.
	 */
	public OffsetRanges between(long from, long end) {
		Builder between = new Builder();
		if (from < end) {
			between.addAll(this, from, end);
		}
		return between.build();
	}

	/** Moves each offset: shifted by 1, the range 0 to 4 becomes 1 to 5. */
	public OffsetRanges shifted(long by) {
		return new OffsetRanges(Arrays.stream(this.bounds).map((bound) -> bound + by).toArray());
	}

	/** Returns the lowest offset at or above the given offset that is not in the set. */
	public long nextMissing(long offset) {
		int range = rangeFrom(offset);
		return (range < size() && first(range) <= offset) ? last(range) + 1 : offset;
	}

	/**
	 * Returns the offsets that the set lacks from {@code from}, inclusive, to {@code
	 * end}, exclusive.
	 */
	public OffsetRanges missing(long from, long end) {
		Builder missing = new Builder();
		long position = from;
		for (int range = rangeFrom(from); range < size() && first(range) < end; range++) {
			if (first(range) > position) {
				missing.add(position, first(range) - 1);
			}
			position = last(range) + 1;
		}
		if (position < end) {
			missing.add(position, end - 1);
		}
		return missing.build();
	}

	/** The offset after the highest offset, or 0 if the set is empty. */
	public long end() {
		return isEmpty() ? 0 : last(size() - 1) + 1;
	}

	/** Returns the union of sets, which may overlap. */
	public static OffsetRanges union(List<OffsetRanges> sets) {
		if (sets.size() <= 1) {
			return sets.isEmpty() ? EMPTY : sets.get(0);
		}
		OffsetRanges left = union(sets.subList(0, sets.size() / 2));
		OffsetRanges right = union(sets.subList(sets.size() / 2, sets.size()));
		Builder both = new Builder();
		long end = 0;
		int inLeft = 0;
		int inRight = 0;
		while (inLeft < left.size() || inRight < right.size()) {
			boolean isLeft = inRight == right.size()
					|| (inLeft < left.size() && left.first(inLeft) < right.first(inRight));
			OffsetRanges set = isLeft ? left : right;
			int range = isLeft ? inLeft++ : inRight++;
			if (set.last(range) >= end) {
				both.add(Math.max(end, set.first(range)), set.last(range));
				end = set.last(range) + 1;
			}
		}
		return both.build();
	}

	@Override
	public boolean equals(Object other) {
		return other instanceof OffsetRanges that && Arrays.equals(this.bounds, that.bounds);
	}

	@Override
	public int hashCode() {
		return Arrays.hashCode(this.bounds);
	}

	@Override
	public String toString() {
		StringBuilder text = new StringBuilder("[");
		for (int range = 0; range < size(); range++) {
			text.append((range > 0) ? ", " : "").append(first(range)).append('-').append(last(range));
		}
		return text.append(']').toString();
	}

	/**
	 * Builds a set from ascending ranges. Adjacent ranges are joined. <em>Not
	 * thread-safe.</em>
	 */
	public static final class Builder {

		private long[] bounds = new long[16];

		private int ranges;

		/** Adds a range above all others. Both offsets are inclusive. */
		public void add(long first, long last) {
			if (last < first || (this.ranges > 0 && first <= this.bounds[2 * this.ranges - 1])) {
				throw new IllegalArgumentException("Range " + first + "-" + last + " is empty or not ascending");
			}
			if (this.ranges > 0 && first == this.bounds[2 * this.ranges - 1] + 1) {
				this.bounds[2 * this.ranges - 1] = last;
				return;
			}
			if (2 * this.ranges == this.bounds.length) {
				this.bounds = Arrays.copyOf(this.bounds, 2 * this.bounds.length);
			}
			this.bounds[2 * this.ranges] = first;
			this.bounds[2 * this.ranges + 1] = last;
			this.ranges++;
		}

		/** Adds the offsets of another set that are at or above {@code from}. */
		public void addAllFrom(OffsetRanges other, long from) {
			addAll(other, from, Long.MAX_VALUE);
		}

		/**
		 * Adds the offsets of another set from {@code from}, inclusive, to {@code end},
		 * exclusive.
		 */
		void addAll(OffsetRanges other, long from, long end) {
			for (int range = other.rangeFrom(from); range < other.size() && other.first(range) < end; range++) {
				add(Math.max(other.first(range), from), Math.min(other.last(range), end - 1));
			}
		}

		/**
		 * Removes all ranges and keeps the allocated memory.
		 */
		public void clear() {
			this.ranges = 0;
		}

		int size() {
			return this.ranges;
		}

		long first(int range) {
			return this.bounds[2 * range];
		}

		long last(int range) {
			return this.bounds[2 * range + 1];
		}

		public OffsetRanges build() {
			return (this.ranges == 0) ? EMPTY : new OffsetRanges(Arrays.copyOf(this.bounds, 2 * this.ranges));
		}

	}

}
