package io.queuestarter.internal.engine.consumer;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.errors.TopicAuthorizationException;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.Consumers;
import io.queuestarter.internal.engine.consumer.client.CombinedConsumer;
import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.consumer.client.DeniedTopics;
import io.queuestarter.internal.engine.consumer.client.PollBudget;
import io.queuestarter.internal.engine.consumer.client.Positions;
import io.queuestarter.internal.engine.consumer.commit.CommitSchedule;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.intake.FetchFlowControl;
import io.queuestarter.internal.engine.crash.CrashSearch;

/**
 * Polls Kafka's client once, or waits for the workers if all partitions are paused. Among
 * very many consumers, the {@link PollBudget} prolongs short polls. <em>Consumer thread
 * only.</em>
 */
final class Poller {

	/**
	 * Maximum wait behind busy workers, because a stop or a rebalance does not end it.
	 */
	private static final long BEHIND_WORKERS_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private static final long AFTER_DENIAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	private final ConsumerHost queue;

	private final CombinedConsumer combined;

	private final Consumer<byte[], byte[]> consumer;

	private final FetchFlowControl flowControl;

	private final CommitSchedule commits;

	private final CrashSearch crashSearch;

	private final DeniedTopics deniedTopics;

	private final ConsumerSignal signal;

	private final TimeSource time;

	Poller(ConsumerHost queue, CombinedConsumer combined, FetchFlowControl flowControl, CommitSchedule commits,
			CrashSearch crashSearch, DeniedTopics deniedTopics, ConsumerSignal signal, TimeSource time) {
		this.queue = queue;
		this.combined = combined;
		this.consumer = Consumers.proxy(combined);
		this.flowControl = flowControl;
		this.commits = commits;
		this.crashSearch = crashSearch;
		this.deniedTopics = deniedTopics;
		this.signal = signal;
		this.time = time;
	}

	/**
	 * The budget may prolong a poll, but neither past its limit nor past the end of the
	 * commit interval. A commit that is overdue, because it awaits an answer, can be one
	 * longer poll late.
	 * @param dueNanos time until the next step is due
	 */
	ConsumerRecords<byte[], byte[]> poll(long dueNanos, long limitNanos, long nowNanos) {
		long limitOfReader = this.combined.longestPollNanos();
		boolean isAllPaused = this.flowControl.isAllPaused();
		long wanted = Math.min(dueNanos, isAllPaused ? limitNanos : Math.min(limitNanos, limitOfReader));
		long longest = Math.max(wanted, Math.min(limitNanos, this.commits.nanosLeftOfInterval(nowNanos)));
		return this.queue.shared()
			.pollBudget()
			.poll(wanted, (nanos) -> pollOrWait(Math.min(nanos, longest), isAllPaused));
	}

	/**
	 * With all partitions paused, the thread waits here instead of in Kafka's poll, so
	 * that a worker can wake it.
	 */
	private ConsumerRecords<byte[], byte[]> pollOrWait(long nanos, boolean isAllPaused) {
		ConsumerRecords<byte[], byte[]> records = Positions
			.withoutEmptyLists(this.consumer.poll(isAllPaused ? Duration.ZERO : Duration.ofNanos(nanos)));
		if (isAllPaused && records.isEmpty()) {
			awaitSignal(nanos);
		}
		return records;
	}

	/**
	 * Waits for room. With a backlog in hundreds of queues, waking each consumer for each
	 * settled record would take half of the processor time. So busy workers go first,
	 * until the next commit is due.
	 */
	private void awaitSignal(long nanos) {
		long start = this.time.nanoTime();
		if (!this.crashSearch.needsShortPoll()) {
			this.queue.waitBehindWorkers(Math.min(BEHIND_WORKERS_NANOS, this.commits.nanosUntilDue(start)));
		}
		this.signal.await(nanos - (this.time.nanoTime() - start));
	}

	/**
	 * Whether polls can go on after a failure. They can if only side or schedule topics
	 * were denied, which are then no longer read.
	 */
	boolean continuesAfter(RuntimeException error) {
		Set<String> names = (error instanceof TopicAuthorizationException denial) ? denial.unauthorizedTopics()
				: Set.of();
		this.deniedTopics.add(names, this.time.nanoTime());
		if (names.isEmpty() || !names.stream().allMatch(this.queue.sideTopics()::isRead)) {
			return false;
		}
		names.forEach((topic) -> this.queue.sideTopics().deny(topic, true));
		this.signal.await(AFTER_DENIAL_NANOS);
		return true;
	}

}
