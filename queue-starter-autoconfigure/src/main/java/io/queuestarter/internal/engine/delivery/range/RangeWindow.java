package io.queuestarter.internal.engine.delivery.range;

/**
 * Decides how far a range (a span of a partition's offsets, usually the whole partition)
 * may read ahead of its watermark. There are two limits. The ledger, which tracks the
 * polled offsets, has a fixed capacity. And the commit metadata must be able to list all
 * settled offsets, in whatever order the records finish.
 * <p>
 * The metadata is either a bitmap of up to about 24,000 offsets, or a list in which each
 * unsettled record may need an entry. Its "load" is the used fraction in the smaller
 * form. So ten slow records among 100,000 settled ones have a low load. Waiting records
 * whose content was dropped from memory cannot finish, so a run of consecutive dropped
 * records shares an entry. <em>Consumer thread only.</em>
 *
 * @param range the range
 */
public record RangeWindow(PartitionRange range) {

	static final double NEARLY = 0.9;

	private static final double TIGHT = 0.75;

	/**
	 * Number of unsettled records that may each need an entry in the commit metadata.
	 */
	static int open(PartitionRange range) {
		return Math.max(0, range.outstanding() - range.dropped().saved());
	}

	/**
	 * Whether to stop adding records, because the ledger is full, or the commit metadata
	 * might have no space for more settled offsets.
	 */
	public boolean isFull() {
		return this.range.ledger().isFull() || !this.range.ranges().hasRoom(this.range, open(this.range));
	}

	/**
	 * Whether the unsettled records may need more than half of the commit metadata.
	 */
	public boolean isCrowded() {
		return this.range.ranges().load(this.range, RangeWindow::open) > 0.5;
	}

	/**
	 * Whether the commit metadata is so full that {@link #mayFetch} is about to refuse.
	 */
	public boolean isFragmented() {
		return this.range.ranges().load(this.range, (each) -> open(each) / 3 * 4) > NEARLY;
	}

	/**
	 * Whether the offsets above the watermark need more than half of a bitmap.
	 */
	public boolean isWide() {
		return this.range.ranges().load(this.range, (each) -> Integer.MAX_VALUE) > 0.5;
	}

	/**
	 * Estimated number of records that can be tracked. It assumes that records waiting
	 * for their first attempt are settled soon.
	 */
	public int size() {
		double load = this.range.ranges()
			.load(this.range,
					(each) -> Math.max(0, Math.min(open(each), each.outstanding() - each.queues().waiting())));
		return (int) Math.min(this.range.ledger().capacity(),
				(load > 0) ? Math.max(1, Math.ceil(this.range.ledger().tracked() / load)) : Integer.MAX_VALUE);
	}

	/**
	 * Whether the window is nearly full.
	 */
	public boolean isNearlyFull() {
		return this.range.ledger().tracked() >= NEARLY * size();
	}

	/**
	 * Whether the window or the memory will soon be full, or waiting records keep {@code
	 * fresh-first} from splitting the range.
	 */
	public boolean isTight() {
		return this.range.memory().isSpent(TIGHT) || isCrowded() || this.range.ranges().awaitsCut()
				|| this.range.ledger().tracked() >= TIGHT * this.range.ledger().capacity();
	}

	/**
	 * Whether a dropped record may be fetched again in order to run. It may if the commit
	 * metadata has space for a third more unsettled records than there are. Otherwise it
	 * must be the first or last of its run of dropped records, so that it adds no run,
	 * and few others may be about to run. That exception ensures that the partition
	 * always makes progress.
	 * @param isAlone whether hardly any other fetched record is about to run
	 */
	public boolean mayFetch(long offset, boolean isAlone) {
		// While the range's offsets fit into a bitmap, there is space for any order.
		return this.range.ranges().hasRoom(this.range, open(this.range) / 3 * 4)
				|| (isAlone && !this.range.dropped().splits(offset));
	}

}
