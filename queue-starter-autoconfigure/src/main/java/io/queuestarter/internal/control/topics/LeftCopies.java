package io.queuestarter.internal.control.topics;

import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.QueueException;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Schedules two checks for copies that were left behind in side and schedule topics:
 * after an offset reset of their source ({@link ResetSources}), or by a consumer group
 * that has stopped ({@link StoppedGroups}).
 * <p>
 * The checks read whole topics, so they may use at most a fifth of the time. If they take
 * 10 seconds, they run every 50 seconds. <em>Confined to the survey</em>, the task that
 * checks the queue's topics, except {@link #startsFrom}.
 */
final class LeftCopies {

	private static final String CHECK = "left copies";

	private static final long MIN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(25);

	private static final int INTERVAL_FACTOR = 5;

	private final Queue queue;

	private final ResetSources resets;

	private final StoppedGroups groups;

	/** Whether the checks must run before they are due. Set by the consumer threads. */
	private final AtomicBoolean isUrgent = new AtomicBoolean(true);

	private long nextNanos;

	private boolean hasFailed;

	LeftCopies(Queue queue, TopicCatalog catalog) {
		this.queue = queue;
		this.resets = new ResetSources(queue);
		this.groups = new StoppedGroups(queue, catalog);
	}

	/**
	 * Notes the commits from which newly assigned partitions start. Returns whether a
	 * survey should run at once, because the offsets may have been reset.
	 */
	boolean startsFrom(Map<TopicPartition, OffsetAndMetadata> commits) {
		return this.resets.startsFrom(commits) && !this.isUrgent.getAndSet(true);
	}

	/**
	 * Runs both checks if they are due, and reports their findings. Waits for the broker.
	 */
	void checkIfDue() {
		long start = this.queue.time().nanoTime();
		if (!this.isUrgent.getAndSet(false) && start - this.nextNanos < 0) {
			return;
		}
		this.nextNanos = start;
		try {
			this.queue.findings()
				.report(CHECK, Stream.concat(this.resets.find().stream(), this.groups.find().stream()).toList());
			this.nextNanos += Math.max(MIN_INTERVAL_NANOS, INTERVAL_FACTOR * (this.queue.time().nanoTime() - start));
			this.hasFailed = false;
		}
		catch (QueueException ex) {
			// One failure is normal for a topic that was just created.
			if (this.hasFailed) {
				this.queue.findings()
					.reportFailedCheck(CHECK,
							"side and schedule topics could not be checked for records that were left behind", ex);
			}
			this.hasFailed = true;
		}
	}

}
