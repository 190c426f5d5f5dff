package io.queuestarter.internal.engine.consumer.intake;

/**
 * Limits on the records that a queue holds.
 *
 * @param capacity maximum number of records per partition from the watermark on
 * @param records maximum number of buffered records, over all partitions
 * @param bytes maximum bytes of unsettled records, over all partitions
 * @param partitionRecords maximum number of buffered records per partition
 * @param partitionBytes maximum bytes of unsettled records per partition
 */
public record IntakeLimits(int capacity, int records, long bytes, int partitionRecords, long partitionBytes) {

	/**
	 * Bytes of pending records, over all partitions, at which a consumer stops polling.
	 */
	long pendingBytes() {
		return (long) (2.0 * this.bytes);
	}

}
