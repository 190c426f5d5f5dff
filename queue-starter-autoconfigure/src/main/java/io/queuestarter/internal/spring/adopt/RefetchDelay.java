package io.queuestarter.internal.spring.adopt;

/**
 * Estimates how long Spring Kafka's container needs to get a failed record again, so that
 * a {@code @KafkaListener} retries no faster when it runs as a queue. The container
 * seeks, and then waits for the fetch that is under way. That fetch ends with the next
 * new record, or after {@code fetch.max.wait.ms}. So ten attempts "without delay" outlast
 * an outage of four seconds on a quiet topic, and applications rely on that.
 * <p>
 * The estimate is the average time between new records: 100 ms if the lag has grown by 10
 * in the second since the first failure. <em>For one record, and one thread at a
 * time.</em>
 */
final class RefetchDelay {

	private final long fetchMaxWaitMillis;

	private final int maxPollRecords;

	/** The partition's lag at the first failure; 0 until it is known. */
	private long firstLag;

	private long firstMillis;

	RefetchDelay(long fetchMaxWaitMillis, int maxPollRecords) {
		this.fetchMaxWaitMillis = fetchMaxWaitMillis;
		this.maxPollRecords = maxPollRecords;
	}

	long nextMillis(long lag, long nowMillis) {
		if (this.firstLag == 0) {
			this.firstLag = lag;
			this.firstMillis = nowMillis;
		}
		// With a backlog, a fetch returns at once.
		if (lag > this.maxPollRecords) {
			return 0;
		}
		long arrived = lag - this.firstLag;
		return (arrived > 0) ? Math.min(this.fetchMaxWaitMillis, (nowMillis - this.firstMillis) / arrived)
				: this.fetchMaxWaitMillis;
	}

}
