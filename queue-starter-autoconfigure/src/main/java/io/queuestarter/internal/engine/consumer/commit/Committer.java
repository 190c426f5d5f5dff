package io.queuestarter.internal.engine.consumer.commit;

import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.host.MetadataLimit;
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
	 * The usual wait for topic ids. After that, the consumer polls on, and looks for the
	 * answer at this interval.
	 */
	private static final Duration ID_WAIT = Duration.ofMillis(10);

	private static final int ID_WAIT_MILLIS_PER_QUEUE = 2;

	private static final long LONGEST_ID_WAIT_MILLIS = 500;

	/** Without an answer in this time, the commit fails, and the next asks again. */
	private static final long ID_TIMEOUT_NANOS = Duration.ofSeconds(5).toNanos();

	private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

	/** After so many failed searches, only a refused commit starts another. */
	private static final int MAX_SEARCHES = 10;

	private final ConsumerHost queue;

	private final Consumer<?, ?> consumer;

	private final TimeSource time;

	private final Intake intake;

	private final RecreatedTopicDetector recreatedTopics;

	private final CommitSchedule schedule;

	private final MetadataLimit limit;

	/** Set by any thread. */
	private final AtomicBoolean isRenewalDue = new AtomicBoolean();

	/** The request that the next commit waits for, or null. */
	private @Nullable IdCheck idCheck;

	/** Whether the next commit first finds the {@link MetadataLimit}. */
	private boolean isSearchDue;

	private int searches;

	private long savedNanos;

	public Committer(ConsumerHost queue, Consumer<?, ?> consumer, TimeSource time, Intake intake,
			RecreatedTopicDetector recreatedTopics) {
		this.queue = queue;
		this.consumer = consumer;
		this.time = time;
		this.intake = intake;
		this.recreatedTopics = recreatedTopics;
		this.savedNanos = time.nanoTime();
		this.limit = queue.shared().metadataLimit();
		this.schedule = new CommitSchedule(queue.settings().commitInterval().toNanos(), time.nanoTime());
	}

	public CommitSchedule schedule() {
		return this.schedule;
	}

	/** The broker has all progress that was made before this time. */
	public long savedNanos() {
		return this.savedNanos;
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
		long interval = this.queue.settings().commitInterval().toNanos();
		return Math.max(Math.min(this.schedule.nanosUntilDue(nowNanos), interval), SHORTEST_NANOS);
	}

	/** Commits if that is due. */
	@Override
	public void run(long now) {
		this.intake.limitCommits(this.limit.length());
		if (!this.limit.isKnown() && !this.isSearchDue && this.searches < MAX_SEARCHES) {
			requestSearchIfNeeded();
		}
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
		if (check.request().await(isNew ? firstIdWait() : Duration.ZERO)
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
	 * The limit must be known before a window outgrows it or keys are deferred, because
	 * neither can be undone. A refused commit would come too late.
	 */
	private void requestSearchIfNeeded() {
		if (this.schedule.isInFlight() || this.schedule.failures() > 0) {
			return;
		}
		for (RangeReader reader : this.intake.flowControl().busy()) {
			if (reader.range().window().dependsOnMetadataLimit()) {
				requestSearch(this.intake.requirePartition(reader.id()));
			}
		}
		this.intake.splitPartitions().forEach(this::requestSearch);
	}

	private void requestSearch(OwnedPartition partition) {
		partition.renew();
		this.isSearchDue = true;
		this.schedule.hurry();
	}

	/** Waits for the broker, so that no window grows meanwhile. */
	private void findLimit(Map<OwnedPartition, OffsetAndMetadata> changes) {
		OwnedPartition partition = Collections.min(changes.keySet(),
				Comparator.comparingInt((each) -> Objects.requireNonNull(changes.get(each)).metadata().length()));
		this.searches++;
		try {
			this.limit.find(Objects.requireNonNull(changes.get(partition)), (probe) -> {
				partition.sent(probe);
				this.consumer.commitSync(Map.of(partition.id(), probe), PROBE_TIMEOUT);
			});
		}
		catch (WakeupException ex) {
			// It is meant for the next poll.
			this.consumer.wakeup();
		}
		catch (KafkaException ex) {
			LOGGER.debug("Queue '{}' could not find the limit of its commit metadata", this.queue.id(), ex);
		}
	}

	/**
	 * Only this wait ends with the answer. Hundreds of consumers that poll for theirs
	 * would leave the admin client no processor, so it grows with the number of queues.
	 */
	private Duration firstIdWait() {
		return Duration.ofMillis(Math.clamp((long) ID_WAIT_MILLIS_PER_QUEUE * this.queue.queueCount(),
				ID_WAIT.toMillis(), LONGEST_ID_WAIT_MILLIS));
	}

	private Map<OwnedPartition, OffsetAndMetadata> changes() {
		this.recreatedTopics.stamp(this.intake.partitions());
		Map<OwnedPartition, OffsetAndMetadata> changes = CommitSchedule.changes(this.intake.partitions());
		changes.keySet().removeIf((partition) -> !this.recreatedTopics.mayCommit(partition));
		return changes;
	}

	private Map<OwnedPartition, OffsetAndMetadata> changesOf(IdCheck check) {
		Map<OwnedPartition, OffsetAndMetadata> changes = check.partitions().isEmpty() ? new LinkedHashMap<>()
				: changes();
		changes.keySet().retainAll(check.partitions());
		return changes;
	}

	private void commit(IdCheck check, long now) {
		// Read again, because partitions may have been revoked or found stale meanwhile.
		Map<OwnedPartition, OffsetAndMetadata> changes = changesOf(check);
		if (this.isSearchDue && !this.limit.isKnown() && !changes.isEmpty() && check.request().failure() == null) {
			findLimit(changes);
			this.intake.limitCommits(this.limit.length());
			changes = changesOf(check);
		}
		this.isSearchDue = false;
		this.schedule.begin(now, changes);
		if (changes.isEmpty()) {
			this.savedNanos = check.askedNanos();
			return;
		}
		Throwable unconfirmed = check.request().failure();
		if (unconfirmed != null) {
			commitFailed(new QueueException("The broker did not confirm the ids of the topics: " + unconfirmed,
					unconfirmed));
			return;
		}
		Map<TopicPartition, OffsetAndMetadata> sent = CommitSchedule.toSend(changes);
		try {
			this.consumer.commitAsync(sent, (offsets, error) -> answered(check, sent, error));
		}
		catch (RuntimeException ex) {
			answered(check, sent, ex);
		}
	}

	private void answered(IdCheck check, Map<TopicPartition, OffsetAndMetadata> sent, @Nullable Exception error) {
		if (error == null) {
			this.schedule.succeeded();
			this.savedNanos = check.askedNanos();
			this.queue.committed(null);
			return;
		}
		if (error instanceof OffsetMetadataTooLarge) {
			this.limit.refused(sent.values());
			this.isSearchDue = true;
		}
		commitFailed(error);
	}

	private void commitFailed(Exception error) {
		this.schedule.failed(this.time.now());
		this.queue.committed(error.toString());
		if (isUnknownTopic(error) || isUnknownTopic(error.getCause())) {
			this.recreatedTopics.checkSoon();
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
