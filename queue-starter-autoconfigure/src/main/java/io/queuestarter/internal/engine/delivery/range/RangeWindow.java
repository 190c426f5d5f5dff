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

	static final double NEARLY_FULL = 0.9;

	private static final double SOON_FULL = 0.75;

	/**
	 * Number of unsettled records that may each need an entry in the commit metadata.
	 */
	static int neededEntries(PartitionRange range) {
		return Math.max(0, range.outstanding() - range.dropped().savedEntries());
	}

	/**
	 * Whether to stop adding records, because the ledger is full, or the commit metadata
	 * might have no space for more settled offsets.
	 */
	public boolean isFull() {
		return this.range.ledger().isFull()
				|| !this.range.ranges().hasMetadataSpace(this.range, neededEntries(this.range));
	}

	/**
	 * Whether the unsettled records may need more than half of the commit metadata.
	 */
	public boolean isMetadataHalfFull() {
		return this.range.ranges().metadataLoad(this.range, RangeWindow::neededEntries) > 0.5;
	}

	/**
	 * Whether the commit metadata is so full that {@link #mayFetch} is about to refuse.
	 */
	public boolean isMetadataNearlyFull() {
		return this.range.ranges().metadataLoad(this.range, (each) -> neededEntries(each) / 3 * 4) > NEARLY_FULL;
	}

	/**
	 * Whether the offsets above the watermark need more than half of a bitmap.
	 */
	public boolean exceedsHalfBitmap() {
		return this.range.ranges().metadataLoad(this.range, (each) -> Integer.MAX_VALUE) > 0.5;
	}

	/**
	 * Estimated number of records that can be tracked. It assumes that records waiting
	 * for their first attempt are settled soon.
	 */
	public int size() {
		double load = this.range.ranges()
			.metadataLoad(this.range,
					(each) -> Math.max(0, Math.min(neededEntries(each), each.outstanding() - each.queues().waiting())));
		return (int) Math.min(this.range.ledger().capacity(),
				(load > 0) ? Math.max(1, Math.ceil(this.range.ledger().tracked() / load)) : Integer.MAX_VALUE);
	}

	/**
	 * Whether the window is nearly full.
	 */
	public boolean isNearlyFull() {
		return this.range.ledger().tracked() >= NEARLY_FULL * size();
	}

	/**
	 * Whether the window or the memory will soon be full, or waiting records keep {@code
	 * fresh-first} from splitting the range.
	 */
	public boolean isSoonFull() {
		return this.range.memory().isSpent(SOON_FULL) || isMetadataHalfFull() || this.range.ranges().awaitsSplit()
				|| this.range.ledger().tracked() >= SOON_FULL * this.range.ledger().capacity();
	}

	/**
	 * Whether a dropped record may be fetched again in order to run. It may if the commit
	 * metadata has space for a third more unsettled records than there are. Otherwise it
	 * must be the first or last of its run of dropped records, so that it adds no run,
	 * and few others may be about to run. That exception ensures that the partition
	 * always makes progress.
	 * @param hasFewFetched whether hardly any other fetched record is about to run
	 */
	public boolean mayFetch(long offset, boolean hasFewFetched) {
		// While the range's offsets fit into a bitmap, there is space for any order.
		return this.range.ranges().hasMetadataSpace(this.range, neededEntries(this.range) / 3 * 4)
				|| (hasFewFetched && !this.range.dropped().splitsRun(offset));
	}

}
