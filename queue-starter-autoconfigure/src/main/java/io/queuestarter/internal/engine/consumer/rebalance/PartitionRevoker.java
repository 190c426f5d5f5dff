package io.queuestarter.internal.engine.consumer.rebalance;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.consumer.client.Positions;
import io.queuestarter.internal.engine.consumer.commit.CommitSchedule;
import io.queuestarter.internal.engine.consumer.commit.LastCommit;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.topicid.RecreatedTopicDetector;
import io.queuestarter.internal.engine.crash.CrashSearch;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.handover.KeptCalls;
import io.queuestarter.internal.engine.delivery.range.AwaitedCalls;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.EndMark;
import io.queuestarter.internal.engine.ledger.HandoverMark;

/**
 * Ends the partitions that a consumer no longer owns. It drains and commits revoked
 * partitions, drops lost partitions, and remembers the progress of both in case they are
 * assigned again.
 * <p>
 * The whole group waits during a drain. So calls that take over 100 ms get a
 * <em>handover</em> if possible: the partition moves, and this instance <em>keeps</em>
 * the calls running. It announces them in the report topic, and a mark in the last commit
 * makes the next owner wait for their results. An ordered queue waits for its
 * {@link LateCalls} instead. <em>Consumer thread only.</em>
 */
public final class PartitionRevoker {

	private static final Logger LOGGER = LoggerFactory.getLogger(PartitionRevoker.class);

	/** Calls that end within this time are not worth a handover. */
	private static final long QUICK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/**
	 * Longest wait for the copies of lost partitions. It gives the producer time to
	 * connect again.
	 */
	private static final long COPY_NANOS = TimeUnit.SECONDS.toNanos(10);

	private final ConsumerHost queue;

	private final TimeSource time;

	private final ConsumerSignal signal;

	private final RecreatedTopicDetector recreatedTopics;

	private final CrashSearch crashSearch;

	private final LastCommit lastCommit;

	private final LateCalls lateCalls;

	/** Revoked, lost or left, and not assigned since. */
	private final Set<TopicPartition> noLongerOwned = new HashSet<>();

	/** The drain with which the consumer has begun to leave its group, or null. */
	private @Nullable Drain leaving;

	public PartitionRevoker(ConsumerHost queue, LastCommit lastCommit, TimeSource time, ConsumerSignal signal,
			RecreatedTopicDetector recreatedTopics, CrashSearch crashSearch, LateCalls lateCalls) {
		this.queue = queue;
		this.time = time;
		this.signal = signal;
		this.recreatedTopics = recreatedTopics;
		this.crashSearch = crashSearch;
		this.lastCommit = lastCommit;
		this.lateCalls = lateCalls;
	}

	void assigned(Collection<TopicPartition> partitions) {
		partitions.forEach(this.noLongerOwned::remove);
	}

	/**
	 * Removes records of lost partitions from a poll. With the consumer protocol, Kafka's
	 * client reports a loss before it stops returning records of the partition. The next
	 * owner fetches these records again.
	 */
	public ConsumerRecords<byte[], byte[]> withoutLostPartitions(ConsumerRecords<byte[], byte[]> records) {
		return Collections.disjoint(records.partitions(), this.noLongerOwned) ? records
				: Positions.without(this.noLongerOwned, records);
	}

	/** Drains and commits all partitions before the consumer leaves its group. */
	void leave(List<OwnedPartition> partitions, Runnable afterCalls) {
		Drain drain = drainAndCommit(partitions, true, afterCalls);
		// This is called twice, because the container unsubscribes and then closes. The
		// timeout of the first drain still applies.
		this.leaving = (this.leaving != null && partitions.isEmpty()) ? this.leaving : drain;
		giveUp(partitions.stream().map(OwnedPartition::id).toList(), drain);
	}

	/**
	 * Waits for the late calls of partitions, but only once: Kafka also revokes the
	 * partitions of a consumer that leaves.
	 */
	private void giveUp(Collection<TopicPartition> partitions, Drain drain) {
		Set<TopicPartition> owned = new LinkedHashSet<>(partitions);
		owned.removeAll(this.noLongerOwned);
		this.noLongerOwned.addAll(owned);
		this.lateCalls.await(owned, drain.elapsedNanos());
	}

	/**
	 * Waits for the calls that this instance has kept, for the rest of the drain timeout.
	 * Call it after the consumer has left its group.
	 */
	public void endKeptCalls() {
		if (this.leaving != null) {
			this.leaving.endKeptCalls(this.queue.shared().handovers());
		}
	}

	/**
	 * Drains and commits partitions that move to another member.
	 * @param all the revoked partitions, including those that were never started
	 */
	void revoked(List<OwnedPartition> partitions, Collection<TopicPartition> all, Runnable afterCalls) {
		Drain drain = drainAndCommit(partitions, false, afterCalls);
		this.lastCommit.revoked(all);
		giveUp(all, drain);
	}

	/** Drops partitions that another member may already own. */
	void lost(List<OwnedPartition> partitions, Collection<TopicPartition> all) {
		partitions.forEach((partition) -> this.crashSearch.end(partition.ranges()));
		if (this.queue.sessionPolicy().isShortened()) {
			partitions.forEach((partition) -> this.crashSearch.evicted(partition.ranges()));
		}
		awaitCopies(partitions);
		partitions.forEach((partition) -> partition.ranges().forEachOutstanding(Delivery::release));
		partitions.forEach((partition) -> partition.ranges().advance());
		this.recreatedTopics.stamp(partitions);
		partitions.forEach(this.queue.shared().memory()::rememberLost);
		this.lastCommit.lost(all);
		this.noLongerOwned.addAll(all);
		if (!partitions.isEmpty()) {
			LOGGER.warn(
					"Queue '{}' lost {}; their records in flight run again. If a pause of this process, such as a garbage collection, has ended its session in the group, raise takeover-time",
					this.queue.id(), all);
		}
	}

	/**
	 * Releases all records except those that are being copied to another topic, and waits
	 * briefly for these copies. When a frozen broker continues, it ends the session and
	 * stores the copies at the same moment. Without the wait, their records would be
	 * remembered as unsettled, and be processed again.
	 */
	private void awaitCopies(List<OwnedPartition> partitions) {
		long start = this.time.nanoTime();
		List<Delivery> copied = new ArrayList<>();
		partitions.forEach((partition) -> partition.ranges().forEachOutstanding(copied::add));
		while (true) {
			copied.stream().filter((delivery) -> delivery.state() != DeliveryState.COPYING).forEach(Delivery::release);
			copied.removeIf(Delivery::isEnded);
			if (copied.isEmpty() || this.time.nanoTime() - start >= Math.min(COPY_NANOS,
					this.queue.settings().drainTimeout().toNanos())) {
				return;
			}
			this.signal.await(Drain.CHECK_NANOS);
		}
	}

	/**
	 * Drains and commits partitions. Calls that still run after 100 ms are announced for
	 * a handover, and are awaited only until Kafka has stored that announcement. Without
	 * a handover, they are awaited until the timeout, and then cancelled.
	 * @param afterCalls runs before the commit, and may still acknowledge records
	 */
	private Drain drainAndCommit(List<OwnedPartition> partitions, boolean isLeaving, Runnable afterCalls) {
		Drain drain = new Drain(this.queue.id(), partitions,
				isLeaving ? this.queue.settings().drainTimeout() : this.queue.settings().rebalanceTimeout(), this.time,
				this.signal);
		KeptCalls kept = drain.awaitCallsOr(() -> drain.elapsedNanos() >= QUICK_NANOS)
				? announce(partitions, drain.calls(), isLeaving) : null;
		boolean keepsCalls = drain.awaitCallsOr(() -> kept != null && kept.isAnnounced());
		partitions.forEach((partition) -> this.crashSearch.end(partition.ranges()));
		if (keepsCalls) {
			afterCalls.run();
		}
		else {
			drain.cancel(afterCalls);
		}
		boolean isCommitted = partitions.isEmpty() || commit(partitions, keepsCalls ? kept : null, isLeaving);
		if (keepsCalls && isCommitted) {
			LOGGER.info(
					"Queue '{}' has handed over {}; {} slow calls continue here, and the next owner waits for their results",
					this.queue.id(), partitions.stream().map(OwnedPartition::id).toList(), drain.calls().size());
		}
		else if (keepsCalls) {
			// The commit has failed, so the next owner knows nothing of the calls, and
			// would run their records at the same time.
			drain.awaitCallsOr(() -> false);
			drain.cancel(() -> {
			});
			partitions.forEach((partition) -> partition.ranges().advance());
			partitions.forEach((partition) -> this.queue.shared().memory().remember(partition, false));
		}
		return drain;
	}

	/**
	 * Begins to write the list of running calls to the report topic. Returns null if a
	 * handover is not possible.
	 */
	private @Nullable KeptCalls announce(List<OwnedPartition> partitions, List<Delivery> unfinished,
			boolean isLeaving) {
		boolean isPossible = this.queue.mayKeepCalls()
				&& unfinished.stream().anyMatch((delivery) -> delivery.state() == DeliveryState.IN_FLIGHT)
				&& partitions.stream().allMatch(this::allowsHandover);
		KeptCalls kept = isPossible
				? this.queue.shared().handovers().announce(unfinished, this.recreatedTopics::identityOf, isLeaving)
				: null;
		if (kept != null) {
			this.crashSearch.keepSuspectsFrom(kept);
		}
		return kept;
	}

	/**
	 * Whether a partition has no calls, or can hand them over. That needs a last commit
	 * with space for the mark, and the topic id, by which the announcement names the
	 * records. A crash search may forbid it, too.
	 */
	private boolean allowsHandover(OwnedPartition partition) {
		return partition.ranges().sum(PartitionRange::outstanding) == 0 || (this.recreatedTopics.mayCommit(partition)
				&& !this.recreatedTopics.identityOf(partition.id()).isEmpty()
				&& !partition.ranges().commit().isTruncated() && this.crashSearch.allowsHandover(partition.ranges()));
	}

	/** Returns whether the broker has accepted the commit. */
	private boolean commit(List<OwnedPartition> partitions, @Nullable KeptCalls kept, boolean isLeaving) {
		partitions.forEach((partition) -> partition.ranges().advance());
		partitions.forEach((partition) -> markCalls(partition, kept));
		if (this.queue.tracksEarlierRuns()) {
			partitions.forEach(PartitionRevoker::markOrderlyEnd);
		}
		this.recreatedTopics.confirm(partitions, CommitSchedule.changes(partitions).keySet());
		this.recreatedTopics.stamp(partitions);
		Map<OwnedPartition, OffsetAndMetadata> changes = CommitSchedule.changes(partitions);
		changes.keySet().removeIf((partition) -> !this.recreatedTopics.mayCommit(partition));
		Map<TopicPartition, OffsetAndMetadata> commit = CommitSchedule.toSend(changes);
		// Remember the progress before the commit, because some partitions may be
		// assigned again during it.
		partitions.forEach((partition) -> this.queue.shared().memory().remember(partition, false));
		int failures = this.lastCommit.failures();
		if (isLeaving) {
			this.lastCommit.beforeLeaving(commit);
		}
		else {
			this.lastCommit.beforeRevocation(commit);
		}
		return this.lastCommit.failures() == failures;
	}

	/**
	 * Tells the next owner that the commit names all records that have started. That is
	 * not so while records are left that an earlier owner may have run.
	 */
	private static void markOrderlyEnd(OwnedPartition partition) {
		PartitionRanges ranges = partition.ranges();
		if (ranges.suspects().mark().equals(CrashMark.NONE) && ranges.watermark() >= ranges.possiblyRunEnd()) {
			ranges.suspects().mark(EndMark.ORDERLY);
		}
	}

	/**
	 * Sets the mark that tells the next owner about the calls that this instance or
	 * earlier owners have kept. A crash mark takes precedence, because both use the same
	 * fields of the commit.
	 */
	private static void markCalls(OwnedPartition partition, @Nullable KeptCalls kept) {
		PartitionRanges ranges = partition.ranges();
		AwaitedCalls awaited = ranges.awaitedCalls();
		Stream
			.concat(Stream.ofNullable((kept != null) ? kept.markFor(partition.id()) : null),
					Stream.ofNullable(awaited).map(AwaitedCalls::mark))
			.filter((mark) -> mark.lastOffset() >= ranges.watermark()
					&& ranges.suspects().mark().crash().step() == CrashMark.Step.NONE)
			.reduce(HandoverMark::and)
			.ifPresent((mark) -> ranges.suspects().mark(mark));
	}

}
