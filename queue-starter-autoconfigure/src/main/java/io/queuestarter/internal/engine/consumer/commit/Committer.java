package io.queuestarter.internal.engine.consumer.commit;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.RangeReader;
import io.queuestarter.internal.engine.consumer.topicid.IdRequest;
import io.queuestarter.internal.engine.consumer.topicid.RecreatedTopicDetector;
import io.queuestarter.internal.engine.step.PollStep;

/**
 * Sends the regular, asynchronous commits of one consumer when its {@link CommitSchedule}
 * says so. A commit contains the partitions whose watermark or metadata has changed. It
 * leaves out topics that were deleted or recreated, because old offsets must not apply to
 * a new topic. <em>Consumer thread only</em>, except {@link #renew()}.
 */
/*
 * A broker accepts a commit by the name of its topic. The next owner could not tell an
 * offset of a deleted topic from a valid one, or from one that a mirror has translated.
 * So each regular commit waits until the broker has confirmed the ids of its topics.
 */
public final class Committer implements PollStep {

	private static final Logger LOGGER = LoggerFactory.getLogger(Committer.class);

	/**
	 * Longest wait for topic ids. After that, the consumer polls on, and looks for the
	 * answer at this interval.
	 */
	private static final Duration ID_WAIT = Duration.ofMillis(10);

	/** Without an answer in this time, the commit fails, and the next asks again. */
	private static final long ID_TIMEOUT_NANOS = Duration.ofSeconds(5).toNanos();

	private final ConsumerHost queue;

	private final Consumer<?, ?> consumer;

	private final TimeSource time;

	private final Intake intake;

	private final RecreatedTopicDetector recreatedTopics;

	private final CommitSchedule schedule;

	/** Set by any thread. */
	private final AtomicBoolean isRenewalDue = new AtomicBoolean();

	/** The request that the next commit waits for, or null. */
	private @Nullable IdCheck idCheck;

	public Committer(ConsumerHost queue, Consumer<?, ?> consumer, TimeSource time, Intake intake,
			RecreatedTopicDetector recreatedTopics) {
		this.queue = queue;
		this.consumer = consumer;
		this.time = time;
		this.intake = intake;
		this.recreatedTopics = recreatedTopics;
		this.schedule = new CommitSchedule(queue.commitInterval().toNanos(), time.nanoTime());
	}

	public CommitSchedule schedule() {
		return this.schedule;
	}

	/**
	 * Makes the next commit include unchanged partitions, too, so that their offsets do
	 * not expire.
	 */
	public void renew() {
		this.isRenewalDue.set(true);
	}

	/**
	 * Whether any partition has something to commit, or has records that may soon change
	 * its commit. If so, the next poll must end in time for the commit.
	 */
	public boolean hasUncommitted() {
		if (this.idCheck != null) {
			return true;
		}
		// The few partitions with records are checked first, which usually saves the
		// loop over all.
		for (RangeReader reader : this.intake.flowControl().busy()) {
			if (reader.ledger().tracked() > 0 || !reader.range().backlogs().isEmpty()) {
				return true;
			}
		}
		for (OwnedPartition partition : this.intake.partitions()) {
			if (partition.ranges().isSplit() || partition.reader().ledger().tracked() > 0
					|| partition.ranges().watermark() > partition.committedOffset() || partition.hasOldMark()) {
				return true;
			}
		}
		return false;
	}

	@Override
	public long nanosUntilDue(long nowNanos) {
		if (!hasUncommitted()) {
			return NO_DEADLINE;
		}
		long interval = this.queue.commitInterval().toNanos();
		return Math.max(Math.min(this.schedule.nanosUntilDue(nowNanos), interval), SHORTEST_NANOS);
	}

	/** Commits if that is due. */
	@Override
	public void run(long now) {
		if (this.schedule.nanosUntilDue(now) > 0) {
			return;
		}
		IdCheck check = this.idCheck;
		boolean isNew = check == null;
		if (check == null) {
			if (this.isRenewalDue.getAndSet(false)) {
				this.intake.partitions().forEach(OwnedPartition::renew);
			}
			Set<OwnedPartition> changed = changes().keySet();
			check = new IdCheck(changed, this.recreatedTopics.requestIds(changed), now);
		}
		if (awaitIds(check.request(), isNew ? ID_WAIT : Duration.ZERO)
				|| now - check.askedNanos() >= ID_TIMEOUT_NANOS) {
			this.idCheck = null;
			commit(check, now);
		}
		else {
			this.idCheck = check;
			this.schedule.postponeUntil(now + ID_WAIT.toNanos());
		}
	}

	/**
	 * If polls are longer than usual, so is this wait, because only it ends with the
	 * answer.
	 */
	private boolean awaitIds(IdRequest request, Duration wait) {
		return this.queue.pollBudget().poll(wait.toNanos(), (nanos) -> request.await(Duration.ofNanos(nanos)));
	}

	private Map<OwnedPartition, OffsetAndMetadata> changes() {
		this.recreatedTopics.stamp(this.intake.partitions());
		Map<OwnedPartition, OffsetAndMetadata> changes = CommitSchedule.changes(this.intake.partitions());
		changes.keySet().removeIf((partition) -> !this.recreatedTopics.mayCommit(partition));
		return changes;
	}

	private void commit(IdCheck check, long now) {
		// Read again, because partitions may have been revoked or found stale meanwhile.
		Map<OwnedPartition, OffsetAndMetadata> changes = check.partitions().isEmpty() ? new LinkedHashMap<>()
				: changes();
		changes.keySet().retainAll(check.partitions());
		this.schedule.begin(now, changes);
		if (changes.isEmpty()) {
			return;
		}
		Throwable unconfirmed = check.request().failure();
		if (unconfirmed != null) {
			commitFailed(new QueueException("The broker did not confirm the ids of the topics: " + unconfirmed,
					unconfirmed));
			return;
		}
		try {
			this.consumer.commitAsync(CommitSchedule.toSend(changes), (offsets, error) -> {
				if (error == null) {
					this.schedule.succeeded();
					this.queue.committed(null);
				}
				else {
					commitFailed(error);
				}
			});
		}
		catch (RuntimeException ex) {
			commitFailed(ex);
		}
	}

	private void commitFailed(Exception error) {
		this.schedule.failed(this.time.now());
		this.queue.committed(error.toString());
		if (isUnknownTopic(error) || isUnknownTopic(error.getCause())) {
			this.recreatedTopics.checkSoon();
		}
		if (error instanceof OffsetMetadataTooLarge) {
			this.intake.shortenCommits();
		}
		boolean isRebalancing = error instanceof RebalanceInProgressException
				|| error.getCause() instanceof RebalanceInProgressException;
		// Logs only the failures 1, 2, 4, 8 and so on.
		if (!isRebalancing && Integer.bitCount(this.schedule.failures()) == 1) {
			LOGGER.warn("Commit of queue '{}' failed ({} in a row) and will be retried: {}", this.queue.id(),
					this.schedule.failures(), error.toString());
		}
	}

	private static boolean isUnknownTopic(@Nullable Throwable error) {
		return error instanceof UnknownTopicOrPartitionException || error instanceof UnknownTopicIdException;
	}

	private record IdCheck(Set<OwnedPartition> partitions, IdRequest request, long askedNanos) {
	}

}
