package io.queuestarter.internal.engine.delivery.range;

/**
 * How many more records a range of a partition can track, in its ledger and in the commit
 * metadata. <em>Consumer thread only.</em>
 *
 * @param range the range
 */
public record RangeWindow(PartitionRange range) {

	static final double NEARLY = 0.9;

	private static final double TIGHT = 0.75;

	/** Unsettled records that may each need an entry in the commit metadata. */
	static int open(PartitionRange range) {
		return Math.max(0, range.outstanding() - range.dropped().saved());
	}

	/**
	 * Whether to stop adding records. This is the case when the ledger is full, or when
	 * the commit metadata might not have room for more settled offsets.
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
	 * Whether window or memory will soon be full.
	 */
	public boolean isTight() {
		return this.range.memory().isSpent(TIGHT) || isCrowded() || this.range.ranges().awaitsCut()
				|| this.range.ledger().tracked() >= TIGHT * this.range.ledger().capacity();
	}

	/**
	 * Whether the commit metadata has room for a dropped record to run.
	 * @param offset its offset
	 * @param isAlone whether hardly any other fetched record is about to run
	 * @return {@code true} also if it is at the edge of a run and alone, so that the
	 * partition always moves on
	 */
	public boolean mayFetch(long offset, boolean isAlone) {
		// Until the span outgrows a bitmap, any order fits.
		return this.range.ranges().hasRoom(this.range, open(this.range) / 3 * 4)
				|| (isAlone && !this.range.dropped().splits(offset));
	}

}
