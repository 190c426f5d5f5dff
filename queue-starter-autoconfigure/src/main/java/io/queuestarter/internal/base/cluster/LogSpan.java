package io.queuestarter.internal.base.cluster;

/**
 * A span of offsets in a partition, often from its start to its end.
 *
 * @param start lowest offset
 * @param end offset after the last record, so it is exclusive
 */
public record LogSpan(long start, long end) {

	/** Number of offsets; never negative. */
	public long size() {
		return Math.max(0, this.end - this.start);
	}

}
