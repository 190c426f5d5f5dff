package io.queuestarter.internal.control.browse;

/**
 * Start and end offset of a partition.
 *
 * @param start lowest offset
 * @param end offset after the last readable record
 */
public record LogSpan(long start, long end) {

	/**
	 * Number of offsets.
	 * @return the number, at least 0
	 */
	public long size() {
		return Math.max(0, this.end - this.start);
	}

}
