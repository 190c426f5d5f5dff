package io.queuestarter.internal.spring.inbox;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueInbox;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.thread.RecurringTask;

/**
 * Removes the ids that no queue needs any more from the inbox. An id must outlive the
 * commit of its offset, because its record can still arrive again: an operator may reset
 * the offsets, or another group may send its dead letter back to the shared source topic.
 * <em>Thread-safe.</em>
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

	private final Supplier<List<IdLifetime>> lifetimes;

	private final TimeSource time;

	/** Volatile; set once. */
	private volatile boolean isClosed;

	/** Confined to the task; whether the last removal failed. */
	private boolean failing;

	/** Confined to the task; the age of ids that the log has last named. */
	private Duration loggedAge = IdLifetime.USUAL;

	InboxCleaner(QueueInbox store, TransactionTemplate transactions, Supplier<List<IdLifetime>> lifetimes,
			TimeSource time) {
		this.store = store;
		this.transactions = transactions;
		this.lifetimes = lifetimes;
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

		try {
			Duration age = longestLifetime();
			long searchNanos = age.equals(IdLifetime.UNLIMITED) ? 0 : removeBefore(this.time.now().minus(age));
			this.failing = false;
			return Duration.ofNanos(
					Math.min(Math.max(PAUSE_FACTOR * searchNanos, INTERVAL.toNanos()), LONGEST_INTERVAL.toNanos()));
		}
		catch (DuplicateKeyException ex) {
			LOGGER.debug("Another instance has just noted how long ids are needed", ex);
		}
		catch (RuntimeException ex) {
			if (!this.failing && !this.isClosed) {
				LOGGER.warn("Could not remove old records from the inbox; trying again every {} s: {}",
						INTERVAL.toSeconds(), ex.toString());
			}
			this.failing = true;
		}
		return INTERVAL;
	}

	/** There is no limit until the queues know what they need. */
	private Duration longestLifetime() {
		List<IdLifetime> own = this.lifetimes.get();
		if (own.isEmpty()) {
			return IdLifetime.UNLIMITED;
		}
		List<IdLifetime> all = new ArrayList<>(own);
		if (this.store instanceof JdbcInbox table) {
			all.addAll(Objects.requireNonNull(this.transactions.execute((transaction) -> table.exchange(own))));
		}
		IdLifetime longest = Collections.max(all, Comparator.comparing(IdLifetime::age));
		if (!longest.isConfigured() && !longest.age().equals(this.loggedAge)) {
			LOGGER.info("The inbox keeps its ids {}, because {}", longest.age().equals(IdLifetime.UNLIMITED)
					? "without a limit" : "for " + longest.age().toDays() + " days", longest.reason());
			this.loggedAge = longest.age();
		}
		return longest.age();
	}

	/** Returns the duration of the last search, in nanoseconds. */
	private long removeBefore(Instant limit) {
		long start;
		Integer removed;
		do {
			start = this.time.nanoTime();
			removed = this.transactions.execute((transaction) -> this.store.removeBefore(limit));
		}
		while (!this.isClosed && removed != null && removed > 0);
		return this.time.nanoTime() - start;
	}

	void close() {
		this.isClosed = true;
	}

}
