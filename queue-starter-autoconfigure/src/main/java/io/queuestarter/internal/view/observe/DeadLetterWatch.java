package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.UnreadableException;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.thread.RecurringTask;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.count.SourceOverview;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.jobs.LetterCleanup;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Counts the unresolved dead letters of each queue at regular intervals. After each
 * count, it checks whether letters are about to expire, and deletes old resolved ones.
 * Reading the latest count sends no request to the broker. <em>Thread-safe.</em>
 */
public final class DeadLetterWatch {

	private static final Logger LOGGER = LoggerFactory.getLogger(DeadLetterWatch.class);

	private final Queues queues;

	private final DeadLetterBrowser browser;

	private final Duration interval;

	/** Volatile; when a count was last complete. */
	private volatile long countedNanos;

	private final RecurringTask task;

	/** Whether the next count must run even if all queues are idle. */
	private final AtomicBoolean isUrgent = new AtomicBoolean();

	/** Ids of the queues that have asked for their first count. */
	private final Set<String> seen = ConcurrentHashMap.newKeySet();

	/** By queue id; when the last count started, if it found no dead letter. */
	private final Map<String, Long> emptyNanos = new ConcurrentHashMap<>();

	private final InboxCheck inbox;

	private final LetterCleanup cleanup;

	private final TimeSource time;

	private final Map<String, SourceOverview> depths = new ConcurrentHashMap<>();

	/**
	 * Ids of the queues whose last count failed. Confined to the counting thread.
	 */
	private final Set<String> failing = new HashSet<>();

	/**
	 * Creates a watch.
	 * @param interval time between two counts
	 * @param inboxRetention how long an inbox keeps ids, or {@code null} if as long as
	 * they are needed; an older dead letter causes a finding
	 */
	public DeadLetterWatch(Queues queues, DeadLetterBrowser browser, Duration interval,
			@Nullable Duration inboxRetention, TimeSource time) {
		this.inbox = new InboxCheck(inboxRetention);
		this.queues = queues;
		this.browser = browser;
		this.cleanup = new LetterCleanup(browser);
		this.interval = interval;
		this.time = time;
		this.countedNanos = time.nanoTime();
		this.task = new RecurringTask(() -> {
			count();
			// A queue may have been removed while it was counted.
			forgetRemoved();
			return interval;
		}, () -> false);
		queues.onRemoval((queue) -> forgetRemoved());
	}

	private void forgetRemoved() {
		Predicate<String> isRemoved = (id) -> this.queues.find(id).isEmpty();
		Stream.of(this.depths.keySet(), this.emptyNanos.keySet(), this.seen).forEach((ids) -> ids.removeIf(isRemoved));
		this.browser.forgetCounts(isRemoved);
		this.cleanup.forget(isRemoved);
	}

	/** The regular time between two counts. It doubles while all queues are idle. */
	public Duration interval() {
		return this.interval;
	}

	/** The task that counts for all queues. */
	public RecurringTask countingTask() {
		return this.task;
	}

	/**
	 * Starts a count without waiting for the interval, for callers that know that the
	 * last count is outdated. Never blocks.
	 */
	void countSoon() {
		this.isUrgent.set(true);
		this.task.wake();
	}

	/**
	 * Starts the first count for a queue as soon as its source partitions are known, and
	 * the other queues have started.
	 */
	void countIfNew(Queue queue) {
		if (!this.seen.contains(queue.id()) && !queue.consumers().partitionCounts().isEmpty()
				&& queue.topics().writesDeadLetters() && queue.untilFirstRecords().isZero()) {
			this.seen.add(queue.id());
			countSoon();
		}
	}

	/**
	 * Time since the start of the last count, if that has found no dead letter; otherwise
	 * null.
	 */
	@Nullable Duration sinceEmpty(Queue queue) {
		Long nanos = this.emptyNanos.get(queue.id());
		return (nanos != null) ? Duration.ofNanos(this.time.nanoTime() - nanos) : null;
	}

	/**
	 * Counts for all queues, and waits for the broker. While all queues are idle, every
	 * other count is skipped, unless it was requested or the last count has failed.
	 */
	public void count() {
		try {
			boolean isCounting = this.isUrgent.getAndSet(false)
					|| !QueueControl.skips(this.queues.all(), "dead letters") || !this.failing.isEmpty();
			// One call of the browser may leave a count unfinished, so it is called
			// until all counts are complete.
			while (isCounting && !Thread.currentThread().isInterrupted()) {
				long startNanos = this.time.nanoTime();
				List<Queue> all = List.copyOf(this.queues.all());
				List<SourceOverview> found = this.browser.overview(all.stream().map(LetterSource::of).toList(), true);
				for (int index = 0; index < all.size(); index++) {
					store(all.get(index), found.get(index));
					boolean isEmpty = Long.valueOf(0).equals(depth(all.get(index)));
					this.emptyNanos.compute(all.get(index).id(), (id, before) -> isEmpty ? startNanos : null);
				}
				isCounting = found.stream().anyMatch(SourceOverview::isCounting);
			}
		}
		catch (Throwable ex) {
			this.queues.all().forEach((queue) -> failed(queue, ex));
		}
	}

	/**
	 * Stores a complete count. Otherwise the queue has no count, because a partial or old
	 * count would look complete and current.
	 */
	private void store(Queue queue, SourceOverview overview) {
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
			this.countedNanos = this.time.nanoTime();
			this.inbox.check(queue, overview);
			LetterExpiryCheck.report(queue, overview);
			this.cleanup.run(queue, overview);
		}
	}

	/**
	 * Drops the queue's count, and warns once until a count succeeds again. It does not
	 * warn of a missing permission or unreadable state, because a finding reports these.
	 */
	private void failed(Queue queue, Throwable error) {
		this.depths.remove(queue.id());
		boolean hasFinding = (error instanceof ClusterException cause && cause.isDenied())
				|| (error instanceof UnreadableException && queue.findings().has(Finding.Kind.STATE_UNREADABLE));
		if (!hasFinding && !Thread.currentThread().isInterrupted() && this.failing.add(queue.id())) {
			LOGGER.warn("Counting the dead letters of queue '{}' failed: {}; next count in {}", queue.id(),
					error.getMessage(), this.interval);
		}
	}

	/**
	 * Number of unresolved dead letters of a queue, over all partitions.
	 * @return the last count, or {@code null} if it is unfinished or failed
	 */
	public @Nullable Long depth(Queue queue) {
		SourceOverview depth = this.depths.get(queue.id());
		return (depth != null) ? depth.depth() : null;
	}

	/** The time since a count was last complete. */
	public Duration age() {
		return Duration.ofNanos(this.time.nanoTime() - this.countedNanos);
	}

	/**
	 * Age of the oldest unresolved dead letter of a queue.
	 * @return the age, zero without dead letters, or {@code null} without a count
	 */
	public @Nullable Duration oldestAge(Queue queue) {
		SourceOverview depth = this.depths.get(queue.id());
		if (depth == null) {
			return null;
		}
		Instant oldest = depth.oldest().orElse(null);
		Duration age = (oldest != null) ? Duration.between(oldest, this.time.now()) : Duration.ZERO;
		return age.isNegative() ? Duration.ZERO : age;
	}

}
