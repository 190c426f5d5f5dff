package io.queuestarter.internal.spring.adopt;

/**
 * The time that a plain listener needs to get a failed record again. It seeks, and then
 * waits for the fetch that is under way. That ends with the next new record, or after
 * {@code fetch.max.wait.ms}. So ten attempts "without delay" outlast an outage of four
 * seconds on a quiet topic, and applications rely on that. <em>For one record, and one
 * thread at a time.</em>
 */
final class RefetchDelay {

	private final long longestMillis;

	private final int pollRecords;

	/** 0 until it is known. */
	private long firstLag;

	private long firstMillis;

	RefetchDelay(long longestMillis, int pollRecords) {
		this.longestMillis = longestMillis;
		this.pollRecords = pollRecords;
	}

	long nextMillis(long lag, long nowMillis) {
		if (this.firstLag == 0) {
			this.firstLag = lag;
			this.firstMillis = nowMillis;
		}
		// Behind a backlog, no fetch waits at the end of the partition.
		if (lag > this.pollRecords) {
			return 0;
		}
		long arrived = lag - this.firstLag;
		return (arrived > 0) ? Math.min(this.longestMillis, (nowMillis - this.firstMillis) / arrived)
				: this.longestMillis;
	}

}
