package io.queuestarter.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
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

import io.queuestarter.QueueException;
import io.queuestarter.browse.DeadLetterBrowser;
import io.queuestarter.browse.SourceOverview;
import io.queuestarter.cluster.ClusterException;
import io.queuestarter.cluster.UnreadableException;
import io.queuestarter.queue.Queue;
import io.queuestarter.queue.Queues;
import io.queuestarter.queue.Rest;
import io.queuestarter.queue.Trouble;
import io.queuestarter.thread.QueueThreads;

/**
 * Counts the unresolved dead letters of each queue at regular intervals, in its own
 * thread. Reading the latest count sends no request to the broker. <em>Thread-safe.</em>
 */
public final class DeadLetterWatch implements AutoCloseable {

	private static final Logger LOGGER = LoggerFactory.getLogger(DeadLetterWatch.class);

	private final Queues queues;

	private final DeadLetterBrowser browser;

	private final Duration interval;

	/** Volatile; when a count was last complete. */
	private volatile Instant counted = Instant.EPOCH;

	private final InboxCheck inbox;

	private final ScheduledExecutorService thread;

	private final Map<String, SourceOverview> depths = new ConcurrentHashMap<>();

	/**
	 * Ids of the queues whose last count failed. Confined to the counting thread.
	 */
	private final Set<String> failing = new HashSet<>();

	/**
	 * Creates a watch; {@link #start()} starts it.
	 * @param queues the queues
	 * @param browser reads the dead letters
	 * @param interval time between two counts
	 * @param inboxRetention how long an inbox keeps ids
	 * @param threads creates its thread
	 */
	public DeadLetterWatch(Queues queues, DeadLetterBrowser browser, Duration interval, Duration inboxRetention,
			QueueThreads threads) {
		this.inbox = new InboxCheck(inboxRetention);
		this.queues = queues;
		this.browser = browser;
		this.interval = interval;
		this.thread = Executors.newSingleThreadScheduledExecutor(threads.named("queue-dead-letter-watch"));
	}

	/**
	 * Starts counting.
	 */
	public void start() {
		this.queues.onRemoval((queue) -> this.depths.remove(queue.id()));
		long nanos = this.interval.toNanos();
		Future<?> unused = this.thread.scheduleWithFixedDelay(this::look, nanos, nanos, TimeUnit.NANOSECONDS);
	}

	private void look() {
		try {
			boolean isCounting = !Rest.skips(this.queues.all(), "dead letters") || !this.failing.isEmpty();
			while (isCounting && !this.thread.isShutdown()) {
				List<Queue> all = List.copyOf(this.queues.all());
				List<SourceOverview> found = this.browser.overview(all.stream().map(Queue::letters).toList(), true);
				for (int index = 0; index < all.size(); index++) {
					note(all.get(index), found.get(index));
				}
				isCounting = found.stream().anyMatch(SourceOverview::isCounting);
			}
		}
		catch (Throwable ex) {
			// An exception or error would end the schedule.
			this.queues.all().forEach((queue) -> failed(queue, ex));
		}
	}

	/**
	 * A partial or old count would look complete and current.
	 */
	private void note(Queue queue, SourceOverview overview) {
		QueueException error = overview.error();
		if (error != null) {
			failed(queue, error);
			return;
		}
		this.failing.remove(queue.id());
		if (overview.topics().isEmpty() || overview.isCounting()) {
			this.depths.remove(queue.id());
		}
		else {
			this.depths.put(queue.id(), overview);
			this.counted = Instant.now();
			this.inbox.check(queue, overview);
		}
	}

	private void failed(Queue queue, Throwable error) {
		this.depths.remove(queue.id());
		boolean hasFinding = (error instanceof ClusterException cause && cause.isDenied()) || queue.troubles()
			.all()
			.keySet()
			.stream()
			.anyMatch((trouble) -> error instanceof UnreadableException
					&& trouble.kind() == Trouble.Kind.STATE_UNREADABLE);
		if (!hasFinding && !this.thread.isShutdown() && this.failing.add(queue.id())) {
			LOGGER.warn("Counting the dead letters of queue '{}' failed: {}; next count in {}", queue.id(),
					error.getMessage(), this.interval);
		}
	}

	/**
	 * Number of unresolved dead letters of a queue, over all partitions.
	 * @param queue the queue
	 * @return the last count, or {@code null} if it is unfinished or failed
	 */
	public @Nullable Long depth(Queue queue) {
		SourceOverview depth = this.depths.get(queue.id());
		return (depth != null) ? depth.depth() : null;
	}

	/**
	 * Age of the counts.
	 * @return the time since the last one was complete
	 */
	public Duration age() {
		return Duration.between(this.counted, Instant.now()).abs();
	}

	/**
	 * Age of the oldest unresolved dead letter of a queue.
	 * @param queue the queue
	 * @return the age, zero without dead letters, or {@code null} without a count
	 */
	public @Nullable Duration oldestAge(Queue queue) {
		SourceOverview depth = this.depths.get(queue.id());
		if (depth == null) {
			return null;
		}
		Instant oldest = depth.oldest().orElse(null);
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
