package io.queuestarter.internal.engine.consumer.intake;

/**
 * Limits on the records that a queue holds in memory. A partition that reaches a limit is
 * not fetched. A <em>buffered</em> record is ready to run and waits for a slot.
 *
 * @param capacity maximum number of records per partition from the watermark on
 * @param records maximum number of buffered records, over all partitions
 * @param bytes maximum bytes of unsettled records, over all partitions
 * @param partitionRecords maximum number of buffered records per partition
 * @param partitionBytes maximum bytes of unsettled records per partition
 * @param share lowers the limits in bytes if the heap is small
 */
public record IntakeLimits(int capacity, int records, long bytes, int partitionRecords, long partitionBytes,
		HeapShare share) {

	/** The part of a heap share that a small record takes besides its content. */
	private static final int RECORD_BYTES = 300;

	private static final int FEW_RECORDS = 1_000;

	public IntakeLimits(int capacity, int records, long bytes, int partitionRecords, long partitionBytes) {
		this(capacity, records, bytes, partitionRecords, partitionBytes, HeapShare.unlimited());
	}

	public IntakeLimits within(HeapShare other) {
		return new IntakeLimits(this.capacity, this.records, this.bytes, this.partitionRecords, this.partitionBytes,
				other);
	}

	/** Lowers a high limit of records to what fits into the share of the heap. */
	public IntakeLimits withRecordsThatFit() {
		int fitting = Math.clamp(this.share.buffer() / RECORD_BYTES, Math.min(FEW_RECORDS, this.records), this.records);
		return (fitting == this.records) ? this : new IntakeLimits(this.capacity, fitting, this.bytes,
				Math.min(this.partitionRecords, fitting / 2), this.partitionBytes, this.share);
	}

	/**
	 * Maximum bytes of polled records that do not fit into these limits yet, over all
	 * partitions. Above it, a consumer stops fetching.
	 */
	long pendingBytes() {
		return Math.min((long) (2.0 * this.bytes), this.share.pending());
	}

}
