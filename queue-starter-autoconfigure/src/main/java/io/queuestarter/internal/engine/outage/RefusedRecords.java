package io.queuestarter.internal.engine.outage;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the records that a busy service has refused since its last success. Each counts
 * only at its first refusal, so that the retries of one account whose quota is spent stop
 * nobody else. <em>Thread-safe.</em>
 */
final class RefusedRecords {

	private static final int MANY = 10;

	private final AtomicInteger count = new AtomicInteger();

	/** Notes a refusal, and returns whether the service seems to refuse all records. */
	boolean add(boolean isFirstOfRecord) {
		return this.count.updateAndGet((before) -> Math.min(MANY, before + (isFirstOfRecord ? 1 : 0))) == MANY;
	}

	void succeeded() {
		if (this.count.get() != 0) {
			this.count.set(0);
		}
	}

}
