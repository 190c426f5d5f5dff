package io.queuestarter.internal.engine.consumer.rebalance;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * Keeps the partitions of an ordered queue after their {@link Drain}, while calls for
 * their records still run. The next owner would run later records of the same keys, which
 * such a call could then overwrite. <em>Consumer thread only.</em>
 */
/*
 * With either group protocol, a partition moves only after its owner has returned from
 * the revocation or has left. Heartbeats continue meanwhile, so the limit is
 * max.poll.interval.ms: then the client leaves the group, and the broker's rebalance
 * timeout, which has the same value, removes it.
 *
 * The last commit comes before this wait, so an eviction or a kill during it repeats no
 * finished record of these partitions. The result of a late call does not count: it was
 * cancelled, and may have done only a part of its work.
 *
 * For each call, the limit also counts from its deadline. Otherwise a call that never
 * ends would stop the consumer in every rebalance.
 */
public final class LateCalls {

	private static final Logger LOGGER = LoggerFactory.getLogger(PartitionRevoker.class);

	/** Calls that obey their cancellation end within this time, and are not logged. */
	private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(1);

	private static final long SLOW_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

	private static final int MAX_NAMED = 10;

	private final ConsumerHost queue;

	private final TimeSource time;

	private final ConsumerSignal signal;

	private final Runnable whileWaiting;

	/** The run of the queue to which this consumer belongs. */
	private final int run;

	/**
	 * Creates the wait of one consumer.
	 * @param whileWaiting the work between polls that must go on during a long wait
	 */
	public LateCalls(ConsumerHost queue, TimeSource time, ConsumerSignal signal, Runnable whileWaiting) {
		this.queue = queue;
		this.time = time;
		this.signal = signal;
		this.whileWaiting = whileWaiting;
		this.run = queue.runNumber();
	}

	/**
	 * Waits until the calls for some partitions have returned, for up to 90% of
	 * {@code max.poll.interval.ms}, and for no call longer than that after its deadline.
	 * It gives up earlier if the application closes the queue, or starts it again.
	 * @param spentNanos time for which the group has waited already
	 */
	void await(Set<TopicPartition> partitions, long spentNanos) {
		long start = this.time.nanoTime();
		long limit = patienceNanos() - spentNanos;
		List<Attempt> calls = awaitUntil(partitions, start + Math.min(limit, QUIET_NANOS), false);
		if (!calls.isEmpty() && limit > QUIET_NANOS) {
			long longest = calls.stream().mapToLong(this::nanosToWaitFor).max().orElseThrow();
			LOGGER
				.warn("Queue '{}' keeps {} for up to {} more seconds, because the calls for {} have not returned, and their keys must stay in order. "
						+ "Its consumer fetches nothing meanwhile; the action skip for such a record ends the wait for it. "
						+ "A shutdown waits no longer than spring.lifecycle.timeout-per-shutdown-phase",
						this.queue.id(), partitions,
						Duration.ofNanos(Math.min(limit - QUIET_NANOS, longest)).toSeconds(), namesOf(calls));
			calls = awaitUntil(partitions, start + limit, true);
			if (calls.isEmpty() && callsOf(partitions).isEmpty()) {
				LOGGER.info("Queue '{}' gives up {} after waiting {} ms for their calls", this.queue.id(), partitions,
						TimeUnit.NANOSECONDS.toMillis(this.time.nanoTime() - start));
			}
		}
		calls = calls.isEmpty() ? callsOf(partitions) : calls;
		if (!calls.isEmpty()) {
			LOGGER.error(
					"Queue '{}' gives up {} although the calls for {} still run, because {}. "
							+ "They may overwrite the work of later records of their keys; give these calls a timeout",
					this.queue.id(), partitions, namesOf(calls),
					isSuperseded() ? "the queue was closed or started again"
							: "the group waits no longer than max.poll.interval.ms, counted from their deadline at the latest");
		}
	}

	/** Returns the calls that are still worth waiting for. */
	private List<Attempt> awaitUntil(Set<TopicPartition> partitions, long endNanos, boolean isLong) {
		List<Attempt> calls = awaitedCallsOf(partitions);
		while (!calls.isEmpty() && this.time.nanoTime() - endNanos < 0 && !isSuperseded()) {
			if (isLong) {
				this.whileWaiting.run();
			}
			this.signal.await(isLong ? SLOW_CHECK_NANOS : Drain.CHECK_NANOS);
			List<Attempt> left = awaitedCallsOf(partitions);
			// Closing the queue interrupts its calls, but their servers work on.
			calls = isSuperseded() ? calls : left;
		}
		return calls;
	}

	private List<Attempt> awaitedCallsOf(Set<TopicPartition> partitions) {
		return callsOf(partitions).stream().filter((call) -> nanosToWaitFor(call) > 0).toList();
	}

	private long nanosToWaitFor(Attempt call) {
		return Math.min(call.clock().nanosLeft(this.time.nanoTime()), 0) + patienceNanos();
	}

	private long patienceNanos() {
		return this.queue.sessionPolicy().maxPollInterval().toNanos() / 10 * 9;
	}

	private boolean isSuperseded() {
		return this.queue.runNumber() != this.run;
	}

	private List<Attempt> callsOf(Set<TopicPartition> partitions) {
		return partitions.isEmpty() ? List.of()
				: this.queue.callsWithKeys()
					.stream()
					.filter((call) -> partitions.contains(call.delivery().source())
							|| partitions.contains(call.delivery().range().partition()))
					.toList();
	}

	private static String namesOf(List<Attempt> calls) {
		return calls.stream().limit(MAX_NAMED).map((call) -> call.delivery().toString()).toList()
				+ ((calls.size() > MAX_NAMED) ? " and " + (calls.size() - MAX_NAMED) + " more" : "");
	}

}
