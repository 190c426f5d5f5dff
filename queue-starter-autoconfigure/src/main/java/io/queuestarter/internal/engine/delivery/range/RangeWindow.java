package io.queuestarter.internal.engine.delivery.range;

/**
 * Decides how far a range (a span of a partition's offsets, usually the whole partition)
 * may read ahead of its watermark. There are two limits. The ledger, which tracks the
 * polled offsets, has a fixed capacity. And the commit metadata must be able to list all
 * settled offsets, in whatever order the records finish.
 * <p>
 * The metadata is either a bitmap, by default of up to about 24,000 offsets, or a list in
 * which each unsettled record may need an entry. Its "load" is the used fraction in the
 * smaller form. So ten slow records among 100,000 settled ones have a low load. Waiting
 * records whose content was dropped from memory cannot finish, so a run of consecutive
 * dropped records shares an entry.
 * <p>
 * A full window stops the partition. The lower thresholds let the queue act before that,
 * by moving waiting records to another topic or dropping their content. <em>Consumer
 * thread only.</em>
 */
public record RangeWindow(PartitionRange range) {

	static final double NEARLY_FULL = 0.9;

	private static final double SOON_FULL = 0.75;

	/** So many offsets fit into the commit metadata of any broker. */
	private static final int NARROW = 500;

	/**
	 * Number of unsettled records that may each need an entry in the commit metadata.
	 * With {@code ordering = "latest"}, as many as fit into the buffer need none, so that
	 * their successors are read (ADR 22).
	 */
	static int neededEntries(PartitionRange range) {
		return Math.max(0,
				range.outstandingInLedger() - Math.max(range.dropped().savedEntries(), range.queues().beyondWindow()));
	}

	/**
	 * Whether to stop adding records, because the ledger is full, or the commit metadata
	 * might have no space for more settled offsets.
	 */
	public boolean isFull() {
		return this.range.ledger().isFull() || !commit().hasMetadataSpace(this.range, neededEntries(this.range));
	}

	/**
	 * Whether the commit metadata would have space for a ledger and deferred keys of
	 * these sizes.
	 */
	public boolean wouldFit(long span, int unsettledRecords, int deferredKeys) {
		return commit().codec().load(span, unsettledRecords, deferredKeys) <= 1;
	}

	/**
	 * Whether the window may soon need more commit metadata than some brokers allow,
	 * because it is growing, or a lack of memory may defer keys.
	 */
	public boolean dependsOnMetadataLimit() {
		return this.range.ledger().knownEnd() - this.range.ranges().watermark() > NARROW
				|| this.range.memory().isSpent(0.5);
	}

	/** The number of deferred keys for which the commit metadata has space. */
	public int maxKeys() {
		return commit().codec().maxKeys();
	}

	/**
	 * Whether the unsettled records may need more than half of the commit metadata. From
	 * then on, the queue may drop the content of waiting records, so that they share
	 * entries and the records behind them can be read.
	 */
	public boolean isMetadataHalfFull() {
		return commit().metadataLoad(this.range, RangeWindow::neededEntries) > 0.5;
	}

	/**
	 * Whether {@link #mayFetch} is about to refuse: with the extra third of entries that
	 * it demands, the load exceeds 90%. The paused records of a side partition are then
	 * moved to its end, where they have consecutive offsets and need few entries.
	 */
	public boolean isMetadataNearlyFull() {
		return commit().metadataLoad(this.range, (each) -> neededEntries(each) / 3 * 4) > NEARLY_FULL;
	}

	/**
	 * Whether the offsets above the watermark need more than half of a bitmap, so about
	 * 12,000. Below that, the number of records in memory needs no limit, because a
	 * bitmap has space for any order. The huge number of entries rules out the list, so
	 * that only the bitmap is measured.
	 */
	public boolean exceedsHalfBitmap() {
		return commit().metadataLoad(this.range, (each) -> Integer.MAX_VALUE) > 0.5;
	}

	/**
	 * Estimates how many records the window can track, up to the ledger's capacity. For
	 * example, 6,000 tracked records at a load of 0.25 give 24,000. Records that are
	 * queued for a slot get no entry in this estimate, because they are expected to be
	 * settled soon.
	 */
	public int size() {
		double load = commit().metadataLoad(this.range,
				(each) -> Math.max(0, Math.min(neededEntries(each), each.outstanding() - each.queues().waiting())));
		return (int) Math.min(this.range.ledger().capacity(),
				(load > 0) ? Math.max(1, Math.ceil(this.range.ledger().tracked() / load)) : Integer.MAX_VALUE);
	}

	/**
	 * Whether 90% of the estimated {@link #size()} are used. The queue then tries to move
	 * the records that block the partition to another topic.
	 */
	public boolean isNearlyFull() {
		return this.range.ledger().tracked() >= NEARLY_FULL * size();
	}

	/**
	 * Whether the range will soon stop reading, so that a tenant or lane that delays
	 * others should move its waiting records to the side topic. That is so if three
	 * quarters of the memory or ledger are used, or half of the commit metadata. It is
	 * also so if waiting records keep {@code fresh-first} from jumping ahead.
	 */
	public boolean isSoonFull() {
		return this.range.memory().isSpent(SOON_FULL) || isMetadataHalfFull() || this.range.ranges().awaitsSplit()
				|| this.range.ledger().tracked() >= SOON_FULL * this.range.ledger().capacity();
	}

	/**
	 * Whether a dropped record may be fetched again in order to run. A fetched record
	 * needs an entry of its own again, and may split its run in two.
	 * <p>
	 * So the commit metadata must have space for a third more entries than are needed
	 * now, such as 400 for 300. Otherwise the record must be the first or last of its
	 * run, and few others may be about to run. That exception ensures that the partition
	 * always makes progress.
	 * @param hasFewFetched whether only a few other fetched records are about to run
	 */
	public boolean mayFetch(long offset, boolean hasFewFetched) {
		// While the range's offsets fit into a bitmap, there is space for any order.
		return commit().hasMetadataSpace(this.range, neededEntries(this.range) / 3 * 4)
				|| (hasFewFetched && !this.range.dropped().splitsRun(offset));
	}

	private PartitionCommit commit() {
		return this.range.ranges().commit();
	}

}
