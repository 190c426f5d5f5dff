package io.queuestarter.internal.view.search;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;

import org.apache.kafka.common.errors.AuthorizationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.scan.BrowseException;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.report.journal.JournalLookup;

/**
 * Looks up in the journal whether a record has passed the filters on a former owner of
 * its partition. The commit only says up to which offset records may have started.
 * Usually the journal is read once for each assignment. <em>Thread-safe.</em>
 */
public final class JournalAttempts implements Predicate<Delivery> {

	private static final Logger LOGGER = LoggerFactory.getLogger(JournalAttempts.class);

	private static final int MAX_RETRIES = 5;

	private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

	private final Map<PartitionRanges, Assignment> assignments = Collections.synchronizedMap(new WeakHashMap<>());

	private final Queue queue;

	private final Reports reports;

	private final DeadLetterBrowser browser;

	public JournalAttempts(Queue queue, Reports reports, DeadLetterBrowser browser) {
		this.queue = queue;
		this.reports = reports;
		this.browser = browser;
	}

	@Override
	public boolean test(Delivery delivery) {
		PartitionRanges ranges = delivery.range().ranges();
		Origin origin = Objects.requireNonNullElseGet(delivery.polled().copiedFrom(),
				() -> new Origin(delivery.source().topic(), delivery.source().partition(), delivery.offset(),
						delivery.polled().timestamp(), ranges.topicId()));
		Assignment assignment = this.assignments.computeIfAbsent(ranges,
				(first) -> new Assignment(delivery.polled().admittedNanos()));
		try {
			assignment.lock.lockInterruptibly();
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new QueueException("Interrupted while reading the journal", ex);
		}
		try {
			// A call that has continued on the former owner has ended only now.
			return assignment.wasAttempted(origin, delivery.waits().waitedFor(WaitReason.HANDOVER));
		}
		finally {
			assignment.lock.unlock();
		}
	}

	/** What has been read for one assignment of a partition. Guarded by its lock. */
	private final class Assignment {

		private final Lock lock = new ReentrantLock();

		private final JournalLookup journal = JournalAttempts.this.reports.journal(JournalAttempts.this.queue,
				List.of());

		/** By then, the former owner has written its last page. */
		private final long completeNanos;

		private boolean isComplete;

		private boolean isUnreadable;

		private int failedReads;

		Assignment(long polledNanos) {
			this.completeNanos = polledNanos + RecordOutcomes.MAX_PAGE_DELAY.toNanos();
		}

		boolean wasAttempted(Origin record, boolean isHandedOver) {
			TimeSource time = JournalAttempts.this.queue.time();
			if (!this.journal.hasReadAttemptsOf(record)) {
				read(record);
			}
			if (!this.journal.wasAttempted(record) && !this.isUnreadable && (isHandedOver || !this.isComplete)) {
				time.sleep(isHandedOver ? RecordOutcomes.MAX_PAGE_DELAY
						: Duration.ofNanos(Math.max(0, this.completeNanos - time.nanoTime())));
				read(record);
				this.isComplete = true;
			}
			return this.journal.wasAttempted(record);
		}

		/** If the journal cannot be read, the filter's answer holds. */
		private void read(Origin record) {
			if (this.isUnreadable) {
				return;
			}
			String problem = readPatiently(record);
			this.isUnreadable = problem != null;
			if (this.isUnreadable) {
				LOGGER.warn(
						"Queue '{}' filters the unfinished records of {}-{} again, because the journal does not show which have passed before: {}",
						JournalAttempts.this.queue.id(), record.topic(), record.partition(), problem);
			}
		}

		/** Returns why the journal is incomplete, or null. */
		private @Nullable String readPatiently(Origin record) {
			DeadLetterBrowser scanners = JournalAttempts.this.browser;
			while (true) {
				try {
					return scanners.lend(ReadAccess.of(JournalAttempts.this.queue), (scanner) -> {
						this.journal.readAttempts(scanner, record, scanners.settings().timeout());
						return this.journal;
					}).problem();
				}
				catch (BrowseException | ClusterException ex) {
					if (Thread.currentThread().isInterrupted()) {
						throw ex;
					}
					if (ex.getCause() instanceof AuthorizationException || ++this.failedReads > MAX_RETRIES) {
						return ex.getMessage();
					}
					JournalAttempts.this.queue.time().sleep(RETRY_DELAY);
				}
			}
		}

	}

}
