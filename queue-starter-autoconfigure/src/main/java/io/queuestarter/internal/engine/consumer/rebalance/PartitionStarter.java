package io.queuestarter.internal.engine.consumer.rebalance;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.client.Positions;
import io.queuestarter.internal.engine.consumer.host.CommitAuthor;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.consumer.host.ResetPartitions;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.topicid.RecreatedTopicDetector;
import io.queuestarter.internal.engine.crash.CrashSearch;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.handover.Handovers;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.HandoverMark;
import io.queuestarter.internal.engine.step.PollStep;

/**
 * Starts assigned partitions: reads their commits, creates their ledgers, and moves the
 * consumer to the right offset. <em>Consumer thread only.</em>
 * <p>
 * Partitions stay paused until their committed offset is known. Without it, the queue
 * would rerun settled records and overwrite its saved progress.
 */
public final class PartitionStarter {

	private static final Logger LOGGER = LoggerFactory.getLogger(PartitionStarter.class);

	/** Maximum wait for a response, inside one poll. */
	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	/** Maximum wait if no response is expected, as for a partition without a leader. */
	private static final Duration SHORT_TIMEOUT = Duration.ofMillis(20);

	/** Time between two requests. */
	public static final long ASK_AGAIN_NANOS = TimeUnit.SECONDS.toNanos(1);

	private final ConsumerHost queue;

	private final Consumer<?, ?> consumer;

	private final TimeSource time;

	private final Intake intake;

	private final RecreatedTopicDetector recreatedTopics;

	private final CrashSearch crashSearch;

	private final SideCatchUp sideCatchUp;

	private final OffsetReset reset;

	/**
	 * The time from which {@code by_duration} counts back. It is fixed, so that a late or
	 * repeated start of a partition skips nothing that was sent while the queue ran.
	 */
	private final Instant created;

	private final ConsumedTopics consumedTopics;

	private final StoredProgress stored;

	private final SideTopicReset sideReset;

	private final Set<TopicPartition> waiting = new HashSet<>();

	/** Partitions whose first position must be committed, even without a record. */
	private final Set<TopicPartition> awaitingFirstPosition = new HashSet<>();

	private long askedNanos;

	public PartitionStarter(ConsumerHost queue, Consumer<?, ?> consumer, TimeSource time, Intake intake,
			RecreatedTopicDetector recreatedTopics, CrashSearch crashSearch, SideCatchUp sideCatchUp,
			OffsetReset reset) {
		this.sideCatchUp = sideCatchUp;
		this.queue = queue;
		this.consumer = consumer;
		this.time = time;
		this.intake = intake;
		this.recreatedTopics = recreatedTopics;
		this.crashSearch = crashSearch;
		this.reset = reset;
		this.created = time.now();
		this.consumedTopics = new ConsumedTopics(consumer, reset.skipsOldRecords());
		this.stored = new StoredProgress(queue, consumer, intake, recreatedTopics, reset);
		this.sideReset = new SideTopicReset(queue, consumer);
	}

	/** The step that must run before the consumer joins its group. */
	public PollStep beforeJoining() {
		return this.consumedTopics;
	}

	/** Partitions paused until their committed offset is known. */
	public Set<TopicPartition> waiting() {
		return this.waiting;
	}

	/**
	 * Whether all polled records must wait until a source partition has its first commit.
	 * That happens only if the application has asked to skip old records.
	 */
	public boolean awaitsFirstCommit() {
		return this.sideReset.awaitsFirstCommit(this.intake, this.recreatedTopics::mayCommit);
	}

	/**
	 * Requests the committed offsets of paused partitions again, if due.
	 * @return whether any partition was started
	 */
	boolean askAgainIfDue() {
		if (this.waiting.isEmpty() || this.time.nanoTime() - this.askedNanos < ASK_AGAIN_NANOS) {
			return false;
		}
		List<TopicPartition> leaderless = this.waiting.stream().filter(this::hasNoLeader).toList();
		List<TopicPartition> others = this.waiting.stream()
			.filter((partition) -> !leaderless.contains(partition))
			.toList();
		boolean hasBegun = !others.isEmpty() && begin(others);
		// The request also makes Kafka's client search for a leader.
		return (!leaderless.isEmpty() && begin(leaderless, SHORT_TIMEOUT)) || hasBegun;
	}

	private boolean hasNoLeader(TopicPartition partition) {
		try {
			return this.consumer.partitionsFor(partition.topic(), SHORT_TIMEOUT)
				.stream()
				.anyMatch((info) -> info.partition() == partition.partition()
						&& (info.leader() == null || info.leader().isEmpty()));
		}
		catch (TimeoutException | AuthorizationException ex) {
			LOGGER.debug("The leader of '{}' is unknown", partition, ex);
			return false;
		}
	}

	/**
	 * Starts partitions from their committed progress.
	 * @return {@code false} if it is not known yet
	 */
	boolean begin(Collection<TopicPartition> partitions) {
		return begin(partitions, TIMEOUT);
	}

	private boolean begin(Collection<TopicPartition> partitions, Duration leaderTimeout) {
		Map<TopicPartition, OffsetAndMetadata> found = requestOrPause(partitions,
				() -> this.consumer.committed(new HashSet<>(partitions), TIMEOUT));
		Set<TopicPartition> fromBeginning = new HashSet<>();
		Map<TopicPartition, OffsetAndMetadata> committed = (found != null) ? requestOrPause(partitions, () -> {
			fromBeginning.addAll(this.consumedTopics.among(partitions.stream()
				.filter((partition) -> found.get(partition) == null
						&& this.queue.sideTopics().role(partition.topic()).allowsSkipping())
				.toList()));
			seekByDuration(partitions, found, leaderTimeout);
			return skipMergedCopies(partitions, found, fromBeginning);
		}) : null;
		Map<TopicPartition, Progress> progress = (committed != null)
				? requestOrPause(partitions, () -> this.stored.read(committed, leaderTimeout)) : null;
		Map<TopicPartition, Long> possiblyRun = (progress != null)
				? requestOrPause(partitions, () -> this.stored.possiblyRunEnds(progress, leaderTimeout)) : null;
		if (found == null || committed == null || progress == null || possiblyRun == null) {
			return false;
		}
		forget(partitions);
		this.queue.startEvents().startsFrom(partitions, found);
		fromBeginning
			.addAll(this.recreatedTopics.assigned(partitions, committed, this.queue.shared().memory()::wasLost));
		long restored = 0;
		for (TopicPartition partition : partitions) {
			OffsetAndMetadata commit = committed.get(partition);
			Progress before = (commit != null) ? progress.getOrDefault(partition, Progress.UNKNOWN)
					: this.stored.recallUncommitted(partition);
			restored += before.above().settled().count();
			OwnedPartition owned = begin(partition, before, commit);
			owned.ranges().setPossiblyRunEnd(possiblyRun.getOrDefault(partition, 0L));
			setPosition(owned, before, commit, fromBeginning.contains(partition));
		}
		LOGGER.info("Queue '{}' was assigned {}; {} records above the watermark are already settled", this.queue.id(),
				partitions, restored);
		if (this.queue.sideTopics().areConfigured()) {
			List<TopicPartition> uncommitted = partitions.stream()
				.filter((partition) -> committed.get(partition) == null
						&& this.intake.requirePartition(partition).role().allowsSkipping())
				.toList();
			if (this.reset.isExplicit()) {
				this.sideReset.started(uncommitted, fromBeginning);
			}
			else {
				this.sideReset.skipFinished(uncommitted);
			}
		}
		return true;
	}

	/**
	 * Moves source partitions without a commit to their first record that is young
	 * enough, or else to their end. {@link #setPosition} may still overrule that.
	 */
	private void seekByDuration(Collection<TopicPartition> partitions, Map<TopicPartition, OffsetAndMetadata> commits,
			Duration timeout) {
		Duration maxAge = this.reset.maxAge();
		if (maxAge == null || maxAge.isZero()) {
			return;
		}
		long since = (maxAge.compareTo(Duration.between(Instant.EPOCH, this.created)) < 0)
				? this.created.minus(maxAge).toEpochMilli() : 0;
		Map<TopicPartition, Long> times = new HashMap<>();
		partitions.stream()
			.filter((partition) -> commits.get(partition) == null
					&& this.queue.sideTopics().role(partition.topic()).allowsSkipping())
			.forEach((partition) -> times.put(partition, since));
		if (times.isEmpty()) {
			return;
		}
		// The ends come first, so that a record which arrives between the requests runs.
		Map<TopicPartition, Long> ends = this.consumer.endOffsets(times.keySet(), timeout);
		Map<TopicPartition, OffsetAndTimestamp> young = this.consumer.offsetsForTimes(times, timeout);
		ends.forEach((partition, end) -> {
			OffsetAndTimestamp first = young.get(partition);
			unlessRevoked(partition, () -> this.consumer.seek(partition, (first != null) ? first.offset() : end));
		});
	}

	/**
	 * After a reset, the merged copies of an ordered queue would run after the newer
	 * records of their keys. A copy is skipped only if its original runs again, so that
	 * is also safe for a commit that may be no reset. Returns the commits, with those
	 * that skip such copies.
	 */
	private Map<TopicPartition, OffsetAndMetadata> skipMergedCopies(Collection<TopicPartition> partitions,
			Map<TopicPartition, OffsetAndMetadata> found, Set<TopicPartition> fromBeginning) {
		// Without a commit, a source that starts at its end runs no original again.
		List<TopicPartition> sources = partitions.stream()
			.filter((partition) -> isOrderedSource(this.queue.sideTopics().role(partition.topic())))
			.filter((partition) -> (found.get(partition) != null)
					? CommitAuthor.of(found.get(partition)) != CommitAuthor.QUEUE
					: !this.reset.isLatest() || fromBeginning.contains(partition))
			.toList();
		if (sources.isEmpty()) {
			return found;
		}
		Map<TopicPartition, OffsetAndMetadata> all = new HashMap<>(found);
		all.putAll(
				this.queue.startEvents()
					.skipMergedCopies(new ResetPartitions(sources, found, this.consumer,
							(side) -> this.intake.partition(side) != null, this.queue.shared().memory(),
							this.queue.shared().metadataLimit())));
		return all;
	}

	private boolean isOrderedSource(TopicRole role) {
		return role.allowsSkipping() && this.intake.strategies().keepsOrder(role);
	}

	/**
	 * Moves the consumer, unless Kafka's client starts at the right offset by itself.
	 * @param isNew whether the partition was created after the group began to consume its
	 * topic
	 */
	private void setPosition(OwnedPartition partition, Progress progress, @Nullable OffsetAndMetadata commit,
			boolean isNew) {
		TopicPartition id = partition.id();
		boolean holdsCopies = !partition.role().allowsSkipping();
		if (commit != null && holdsCopies) {
			// The consumer of side and schedule partitions is no member of the group, so
			// it does not start at the commit by itself.
			this.consumer.seek(id, commit);
		}
		else if ((commit != null) ? progress.watermark() < commit.offset() : progress.watermark() >= 0) {
			// The commit lies beyond the end of the log, or the progress comes from
			// memory.
			this.intake.requireSeek(partition);
		}
		else if (commit == null) {
			// Regardless of auto.offset.reset, no record may be skipped in new partitions
			// or in topics that only the queue writes.
			if (isNew || holdsCopies) {
				unlessRevoked(id, () -> this.consumer.seekToBeginning(List.of(id)));
			}
			else if (this.reset.isLatest()) {
				unlessRevoked(id, () -> this.consumer.seekToEnd(List.of(id)));
			}
			if (this.reset.skipsOldRecords()) {
				this.awaitingFirstPosition.add(id);
			}
		}
	}

	/** Reads partitions of a recreated topic from their beginning. */
	public void restartFromBeginning(Collection<TopicPartition> partitions) {
		for (TopicPartition partition : partitions) {
			restart(partition);
			unlessRevoked(partition, () -> this.consumer.seekToBeginning(List.of(partition)));
			this.awaitingFirstPosition.add(partition);
		}
	}

	/**
	 * Notes the first positions as soon as they are known. Without a commit, the next
	 * owner would start at the end again, and skip the records sent in between. A pause
	 * also needs a commit, for its mark.
	 */
	public void notePositions(ToLongFunction<TopicPartition> positions) {
		if (this.queue.marksPauses()) {
			for (OwnedPartition partition : this.intake.partitions()) {
				if (partition.ranges().watermark() < 0 && partition.role().allowsSkipping()) {
					this.awaitingFirstPosition.add(partition.id());
				}
			}
		}
		this.awaitingFirstPosition.removeIf((id) -> {
			OwnedPartition partition = this.intake.partition(id);
			if (partition == null || partition.reader().expectedPosition() >= 0) {
				return true;
			}
			long position = positions.applyAsLong(id);
			if (position >= 0) {
				this.intake.flowControl().reached(partition.reader(), position);
				// At once, because the last commit may follow without another poll.
				partition.reader().ledger().skipTo(position);
			}
			return position >= 0;
		});
	}

	/**
	 * Carries out the seeks that partitions are waiting for, for example to continue
	 * after a gap.
	 */
	public void seekWhereRequired() {
		this.intake.awaitingSeek()
			.removeIf((id) -> unlessRevoked(id,
					() -> this.intake.requirePartition(id).reader().seekToNext(this.consumer)));
	}

	/**
	 * Restarts a partition without its earlier progress, after a seek has moved its
	 * position.
	 */
	void restart(TopicPartition partition) {
		OwnedPartition old = this.intake.close(partition);
		if (old != null) {
			old.ranges().forEachOutstanding(Delivery::release);
			begin(partition, Progress.UNKNOWN, null);
		}
	}

	/**
	 * Creates the state of a partition. That includes the wait for calls that a former
	 * owner still runs, the search for a crashing record, and any pause that an operator
	 * set before the assignment.
	 */
	private OwnedPartition begin(TopicPartition partition, Progress progress, @Nullable OffsetAndMetadata committed) {
		boolean mayHaveGaps = this.queue.mayHaveGaps(partition.topic());
		OwnedPartition owned = this.intake.begin(partition,
				mayHaveGaps ? progress.withLongGaps() : progress.withGaps(List.of()), committed,
				this.recreatedTopics.incarnationOf(partition));
		if (owned.role().allowsSkipping()) {
			owned.ranges().commit().markIdleCommits();
		}
		if (committed != null) {
			// With the next stamp, a mark that a mirror has copied would count as ours.
			AckedSetText.read(committed.offset(), committed.metadata())
				.filter((text) -> text.stamp().fits(this.recreatedTopics.identityOf(partition), partition.partition()))
				.ifPresent((text) -> owned.ranges().commit().inheritPauses(text.pauses()));
		}
		if (progress.mark() instanceof HandoverMark handover) {
			Handovers handovers = this.queue.shared().handovers();
			owned.ranges()
				.setAwaitedCalls(
						handovers.await(handover, this.recreatedTopics.identityOf(partition), partition.partition()));
		}
		this.crashSearch.begin(new CrashSearchPartition(owned, this.intake, new Positions(this.consumer), this.time),
				this.time.nanoTime());
		this.sideCatchUp.started(owned);
		owned.ranges().all().forEach((range) -> range.queues().pause(this.queue.isPaused(partition)));
		if (!owned.reader().isPositioned()) {
			// The seek follows later, because the application may still seek relative to
			// the commit.
			unlessRevoked(partition, () -> this.consumer.pause(List.of(partition)));
		}
		return owned;
	}

	/**
	 * Seeks or pauses, and returns whether that has worked. A failure is only logged:
	 * with the consumer protocol, Kafka's client may remove a partition at any time on
	 * its own thread. The rebalance callback follows.
	 */
	private boolean unlessRevoked(TopicPartition partition, Runnable action) {
		try {
			action.run();
			return true;
		}
		catch (IllegalStateException ex) {
			LOGGER.debug("Queue '{}' could not seek in or pause '{}', which is being revoked", this.queue.id(),
					partition, ex);
			return false;
		}
	}

	/** Stops waiting for partitions that were started, revoked or lost. */
	void forget(Collection<TopicPartition> partitions) {
		partitions.forEach(this.waiting::remove);
		partitions.forEach(this.awaitingFirstPosition::remove);
	}

	/**
	 * Sends a request to the broker. If it fails, the partitions are paused until the
	 * next try, and the result is null. After a wakeup, the request is repeated, and the
	 * wakeup is raised again for the enclosing poll.
	 */
	private <T> @Nullable T requestOrPause(Collection<TopicPartition> partitions, Supplier<T> request) {
		boolean woken = false;
		try {
			while (true) {
				try {
					return request.get();
				}
				catch (WakeupException ex) {
					woken = true;
				}
			}
		}
		catch (KafkaException ex) {
			LOGGER.atLevel(this.waiting.containsAll(partitions) ? Level.DEBUG : Level.WARN)
				.log("Offsets of {} could not be read; queue '{}' pauses these partitions and retries: {}", partitions,
						this.queue.id(), ex.toString());
			this.askedNanos = this.time.nanoTime();
			this.waiting.addAll(partitions);
			this.consumer.pause(partitions);
			return null;
		}
		finally {
			if (woken) {
				this.consumer.wakeup();
			}
		}
	}

}
