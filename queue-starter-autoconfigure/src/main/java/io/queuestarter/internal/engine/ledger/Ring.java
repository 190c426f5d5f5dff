package io.queuestarter.internal.engine.ledger;

import org.jspecify.annotations.Nullable;

/**
 * A growing ring buffer with the segments of a {@link PartitionLedger}. The ledger gives
 * each record a <em>sequence</em>, its number in order of arrival, and stores 256
 * sequences in each segment. A completely settled segment is removed, so an entry between
 * the ledger's head and tail may be null.
 * <p>
 * Only the consumer thread changes the ring. The ledger's volatile tail publishes the
 * changes.
 *
 * @param <E> data kept for each unsettled record
 */
final class Ring<E> {

	/**
	 * Replaced by a larger array when full. Threads that still read the old array find
	 * the same segments.
	 */
	private volatile @Nullable Segment<E>[] segments = newArray(2);

	/** A cleared segment for reuse. */
	private @Nullable Segment<E> spare;

	@SuppressWarnings("unchecked")
	private static <E> @Nullable Segment<E>[] newArray(int number) {
		return (Segment<E>[]) new Segment<?>[number];
	}

	/** The mask works because the length of the array is a power of two. */
	private static int indexOf(@Nullable Object[] segments, long sequence) {
		return (int) (sequence / Segment.SIZE) & (segments.length - 1);
	}

	/**
	 * Segment of a sequence, or null if the segment is completely settled. Thread-safe.
	 */
	@Nullable Segment<E> get(long sequence) {
		@Nullable Segment<E>[] current = this.segments;
		return current[indexOf(current, sequence)];
	}

	/** Adds the segment that starts with a sequence. */
	Segment<E> add(long sequence, long head) {
		Segment<E> segment = (this.spare != null) ? this.spare : new Segment<>();
		this.spare = null;
		@Nullable Segment<E>[] current = this.segments;
		if (sequence / Segment.SIZE - head / Segment.SIZE >= current.length) {
			current = grow(current, sequence, head);
			this.segments = current;
		}
		current[indexOf(current, sequence)] = segment;
		return segment;
	}

	private static <E> @Nullable Segment<E>[] grow(@Nullable Segment<E>[] current, long sequence, long head) {
		@Nullable Segment<E>[] longer = newArray(2 * current.length);
		for (long each = head; each / Segment.SIZE < sequence / Segment.SIZE; each += Segment.SIZE) {
			longer[indexOf(longer, each)] = current[indexOf(current, each)];
		}
		return longer;
	}

	/** Removes a cleared segment. */
	void remove(Segment<E> segment, long sequence) {
		@Nullable Segment<E>[] current = this.segments;
		current[indexOf(current, sequence)] = null;
		this.spare = segment;
	}

}
