package io.queuestarter.internal.spring.inbox;

import java.time.Duration;
import java.time.Instant;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueInbox;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.thread.RecurringTask;

/**
 * Removes the ids that are older than the retention from the inbox. An id must outlive
 * the commit of its offset, because its record can still arrive again: an operator may
 * reset the offsets, or another group may send its dead letter back to the shared source
 * topic. <em>Thread-safe.</em>
 */
final class InboxCleaner {

	private static final Logger LOGGER = LoggerFactory.getLogger(InboxCleaner.class);

	private static final Duration INTERVAL = Duration.ofSeconds(30);

	private static final Duration LONGEST_INTERVAL = Duration.ofHours(1);

	/**
	 * The pause after a run is this many times as long as its last search, but between 30
	 * seconds and an hour. The reason is that without an index, a search that finds
	 * nothing reads the whole table.
	 */
	private static final int PAUSE_FACTOR = 100;

	private final QueueInbox store;

	private final TransactionTemplate transactions;

	private final Duration retention;

	private final TimeSource time;

	/** Volatile; set once. */
	private volatile boolean isClosed;

	/** Confined to the task; whether the last removal failed. */
	private boolean failing;

	InboxCleaner(QueueInbox store, TransactionTemplate transactions, Duration retention, TimeSource time) {
		this.store = store;
		this.transactions = transactions;
		this.retention = retention;
		this.time = time;
	}

	RecurringTask task() {
		return new RecurringTask(this::clean, () -> this.isClosed);
	}

	/**
	 * Removes batches until no old id is left, and returns the time until the next run.
	 * The limit is a time on this instance's clock; {@link JdbcInbox} converts it to the
	 * database's clock.
	 */
	private Duration clean() {

		Instant limit = this.time.now().minus(this.retention);
		long start = this.time.nanoTime();
		while (!this.isClosed && removeBatch(limit)) {
			start = this.time.nanoTime();
		}
		long pauseNanos = this.failing ? 0 : PAUSE_FACTOR * (this.time.nanoTime() - start);
		return Duration.ofNanos(Math.min(Math.max(pauseNanos, INTERVAL.toNanos()), LONGEST_INTERVAL.toNanos()));
	}

	/** Returns whether more old ids may be left. */
	private boolean removeBatch(Instant time) {
		try {
			Integer removed = this.transactions.execute((transaction) -> this.store.removeBefore(time));
			this.failing = false;
			return removed != null && removed > 0;
		}
		catch (RuntimeException ex) {
			if (!this.failing && !this.isClosed) {
				LOGGER.warn("Could not remove old records from the inbox; trying again every {} s: {}",
						INTERVAL.toSeconds(), ex.toString());
			}
			this.failing = true;
			return false;
		}
	}

	void close() {
		this.isClosed = true;
	}

}
