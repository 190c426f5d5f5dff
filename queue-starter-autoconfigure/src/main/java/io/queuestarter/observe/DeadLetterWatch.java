package io.queuestarter.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.browse.DeadLetterBrowser;
import io.queuestarter.browse.LetterDepth;
import io.queuestarter.browse.LetterSource;
import io.queuestarter.cluster.ClusterException;
import io.queuestarter.cluster.UnreadableException;
import io.queuestarter.queue.Queue;
import io.queuestarter.queue.Queues;

/**
 * Counts the unresolved dead letters of each queue at regular intervals, in its own
 * thread. Reading the latest count sends no request to the broker. <em>Thread-safe.</em>
 */
public final class DeadLetterWatch implements AutoCloseable {

	private static final Logger LOGGER = LoggerFactory.getLogger(DeadLetterWatch.class);

	private final Queues queues;

	private final DeadLetterBrowser browser;

	private final Duration interval;

	private final ScheduledExecutorService thread;

	private final Map<String, LetterDepth> depths = new ConcurrentHashMap<>();

	/** Confined to the counting thread. */
	private boolean failing;

	/**
	 * Creates a watch; {@link #start()} starts it.
	 * @param queues the queues
	 * @param browser reads the dead letters
	 * @param interval time between two counts
	 */
	public DeadLetterWatch(Queues queues, DeadLetterBrowser browser, Duration interval) {
		this.queues = queues;
		this.browser = browser;
		this.interval = interval;
		this.thread = Executors.newSingleThreadScheduledExecutor((task) -> {
			Thread created = new Thread(task, "queue-dead-letter-watch");
			created.setDaemon(true);
			return created;
		});
	}

	/**
	 * Starts counting.
	 */
	public void start() {
		long nanos = this.interval.toNanos();
		Future<?> unused = this.thread.scheduleWithFixedDelay(this::look, nanos, nanos, TimeUnit.NANOSECONDS);
	}

	private void look() {
		boolean failed = false;
		for (Queue queue : this.queues.all()) {
			failed |= !look(queue);
		}
		this.failing = failed;
	}

	/** A failed count removes the old one, which would look current. */
	private boolean look(Queue queue) {
		Set<String> topics = queue.deadLetterTopics();
		if (topics.isEmpty()) {
			this.depths.remove(queue.id());
			return true;
		}
		try {
			this.depths.put(queue.id(), this.browser.depth(new LetterSource(queue.cluster(), topics, queue.group())));
			return true;
		}
		catch (RuntimeException ex) {
			// An exception would end the schedule.
			this.depths.remove(queue.id());
			if (ex instanceof UnreadableException || (ex instanceof ClusterException cause && cause.isDenied())) {
				// These have a finding of their own.
				return true;
			}
			if (this.failing || this.thread.isShutdown()) {
				LOGGER.debug("Counting the dead letters of queue '{}' failed again", queue.id(), ex);
			}
			else {
				LOGGER.warn("Counting the dead letters of queue '{}' failed: {}; next count in {}", queue.id(),
						ex.getMessage(), this.interval);
			}
			return false;
		}
	}

	/**
	 * Number of unresolved dead letters of a queue, over all partitions.
	 * @param queue the queue
	 * @return the last count, or {@code null} if there is none or it failed
	 */
	public @Nullable Long depth(Queue queue) {
		LetterDepth depth = this.depths.get(queue.id());
		return (depth != null) ? depth.count() : null;
	}

	/**
	 * Age of the oldest unresolved dead letter of a queue.
	 * @param queue the queue
	 * @return the age, zero without dead letters, or {@code null} without a count
	 */
	public @Nullable Duration oldestAge(Queue queue) {
		LetterDepth depth = this.depths.get(queue.id());
		if (depth == null) {
			return null;
		}
		Instant oldest = depth.oldest();
		Duration age = (oldest != null) ? Duration.between(oldest, Instant.now()) : Duration.ZERO;
		return age.isNegative() ? Duration.ZERO : age;
	}

	@Override
	public void close() {
		this.thread.shutdownNow();
		try {
			if (!this.thread.awaitTermination(5, TimeUnit.SECONDS)) {
				LOGGER.warn("Dead-letter count thread did not stop within 5 seconds");
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

}
