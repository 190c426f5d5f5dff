package io.queuestarter.inbox;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueInbox;
import io.queuestarter.thread.QueueThreads;

/**
 * Removes old records from the inbox, in its own thread. Age is the only safe sign: a
 * merge by another group or an offset reset can bring any record back.
 * <em>Thread-safe.</em>
 */
final class InboxCleaner {

	private static final Logger LOGGER = LoggerFactory.getLogger(InboxCleaner.class);

	/**
	 * Short, because an instance may not live long.
	 */
	private static final Duration FIRST_DELAY = Duration.ofSeconds(2);

	private static final Duration INTERVAL = Duration.ofSeconds(30);

	private static final Duration LONGEST_INTERVAL = Duration.ofHours(1);

	/**
	 * Without an index, a search that finds nothing reads the whole table. The pause is
	 * this many times as long.
	 */
	private static final int REST = 100;

	private final QueueInbox store;

	private final TransactionTemplate transactions;

	private final Duration retention;

	private final Thread thread;

	private final CountDownLatch closed = new CountDownLatch(1);

	/**
	 * Cleaning thread only.
	 */
	private boolean failing;

	/**
	 * Creates a cleaner and starts its thread.
	 * @param store the inbox
	 * @param transactions its transactions
	 * @param retention age at which records are removed
	 * @param threads creates its thread
	 */
	InboxCleaner(QueueInbox store, TransactionTemplate transactions, Duration retention, QueueThreads threads) {
		this.store = store;
		this.transactions = transactions;
		this.retention = retention;
		this.thread = threads.create("queue-inbox", this::run);
		this.thread.start();
	}

	private void run() {
		try {
			long pauseNanos = FIRST_DELAY.toNanos();
			while (!this.closed.await(pauseNanos, TimeUnit.NANOSECONDS)) {
				Instant time = Instant.now().minus(this.retention);
				long start = System.nanoTime();
				while (this.closed.getCount() > 0 && removeBatch(time)) {
					start = System.nanoTime();
				}
				long rest = this.failing ? 0 : REST * (System.nanoTime() - start);
				pauseNanos = Math.min(Math.max(rest, INTERVAL.toNanos()), LONGEST_INTERVAL.toNanos());
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	/**
	 * Returns whether more may be left.
	 */
	private boolean removeBatch(Instant time) {
		try {
			Integer removed = this.transactions.execute((transaction) -> this.store.removeBefore(time));
			this.failing = false;
			return removed != null && removed > 0;
		}
		catch (RuntimeException ex) {
			if (!this.failing && this.closed.getCount() > 0) {
				LOGGER.warn("Could not remove old records from the inbox; trying again every {} s: {}",
						INTERVAL.toSeconds(), ex.toString());
			}
			this.failing = true;
			return false;
		}
	}

	void close() {
		this.closed.countDown();
	}

}
