package io.queuestarter.consumer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.admission.Relief;
import io.queuestarter.crash.CrashSearch;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.waiting.Readers;

/**
 * The queue's side of one Kafka consumer: polls, commits and assigned partitions.
 * <em>Consumer thread only</em>, except {@link #views()}, {@link #records()},
 * {@link #renewCommits()} and {@link #signal()}.
 */
/*
 * Records enter the ledger when the container passes them to the listener, not when poll
 * returns them: a container that is stopped in between drops them. If it drops records
 * and polls again, the positions are set back.
 */
public final class QueueConsumer {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueueConsumer.class);

	/** Maximum duration of a poll while some partitions are paused by a limit. */
	private static final long PAUSED_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

	/** Maximum wait while all partitions are paused. */
	private static final long ALL_PAUSED_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/**
	 * Maximum duration of a poll without partitions. With the consumer protocol, Kafka's
	 * client may not fetch in the poll that assigns the first ones.
	 */
	private static final long UNASSIGNED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private final ConsumerHost queue;

	private final Consumer<byte[], byte[]> consumer;

	private final TimeSource time;

	private final ConsumerSignal signal;

	private final Intake intake;

	private final Feed feed;

	private final Committer committer;

	private final Pauses pauses;

	private final RetentionLoss retentionLoss;

	private final TopicWatch topics;

	private final PartitionViews views;

	private final Positions positions;

	private final Takeover takeover;

	private final Handover handover;

	private final Relief relief;

	private final Overflow overflow;

	private final DeniedTopics denied;

	private final SidePartitions side;

	private final RankWatch ranks;

	private final CrashSearch crashes;

	private final GapReader gaps;

	private final FreshFirst freshFirst;

	private final SessionWatch session;

	/** Partitions that another instance may own by now. */
	private Set<TopicPartition> cutOff = Set.of();

	/** Polled, but not yet passed to the listener. */
	private @Nullable ConsumerRecords<byte[], byte[]> handedOver;

	/**
	 * Begins to work on a consumer.
	 * @param queue queue of the consumer
	 * @param member the Kafka consumer
	 * @param readers creates the consumers for side and schedule partitions, and for gaps
	 * @param time clock
	 * @param signal wakes the consumer thread when there is room for records
	 * @param intake receives the polled records
	 * @param relief moves records that block a partition
	 * @param latest whether partitions without a committed offset are read from their end
	 */
	public QueueConsumer(ConsumerHost queue, Consumer<byte[], byte[]> member, Readers readers, TimeSource time,
			ConsumerSignal signal, Intake intake, Relief relief, boolean latest) {
		JoinedConsumer joined = new JoinedConsumer(member, readers);
		Consumer<byte[], byte[]> consumer = joined.proxy();
		this.session = new SessionWatch(member);
		this.side = new SidePartitions(queue, joined);
		this.ranks = new RankWatch(consumer, intake, time);
		this.queue = queue;
		this.consumer = consumer;
		this.time = time;
		this.signal = signal;
		this.intake = intake;
		this.feed = intake.feed();
		this.relief = relief;
		this.denied = new DeniedTopics(consumer);
		this.overflow = new Overflow(consumer, this.feed, time.nanoTime());
		this.topics = new TopicWatch(queue.topicLives());
		this.committer = new Committer(queue, consumer, time, intake, this.topics);
		this.pauses = new Pauses(queue.id(), consumer);
		this.positions = new Positions(consumer);
		this.gaps = new GapReader(queue, readers, intake, time);
		this.freshFirst = new FreshFirst(queue, intake, this.gaps, this.positions, time);
		this.views = new PartitionViews(consumer, intake, this.committer.commits(), this.freshFirst, queue, time);
		this.retentionLoss = new RetentionLoss(queue, joined::of, this.positions, this.feed, intake.counts(),
				time.nanoTime());
		this.crashes = new CrashSearch(queue.crashes());
		this.takeover = new Takeover(queue, consumer, time, intake, this.topics, this.crashes, latest);
		this.handover = new Handover(queue, consumer, time, signal, this.topics, this.crashes);
	}

	/**
	 * Wakes the consumer thread when there is room for records. Thread-safe.
	 * @return the signal
	 */
	public ConsumerSignal signal() {
		return this.signal;
	}

	/**
	 * Latest snapshots of the partitions. Thread-safe.
	 * @return the snapshots
	 */
	public List<PartitionView> views() {
		return this.views.latest();
	}

	/**
	 * Polled and unsettled records, by partition. Thread-safe.
	 * @return one element per partition
	 */
	public List<OpenRecords> records() {
		return this.views.records();
	}

	/**
	 * Makes the next commit include all partitions, also unchanged ones. Thread-safe.
	 */
	public void renewCommits() {
		this.committer.renew();
	}

	ConsumerHost queue() {
		return this.queue;
	}

	Intake intake() {
		return this.intake;
	}

	/** Polls, after all work that is due between two polls. */
	ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
		setBackDropped();
		proceed();
		awaitRoom();
		applyPauses();
		long slice = pollNanos(timeout.toNanos());
		boolean waits = this.feed.isAllPaused();
		ConsumerRecords<byte[], byte[]> records = this.handover
			.owned(Positions.withoutEmptyLists(this.consumer.poll(waits ? Duration.ZERO : Duration.ofNanos(slice))));
		if (waits && records.isEmpty()) {
			this.signal.await(slice);
		}
		this.queue.polled(this.time.now());
		if (records.isEmpty()) {
			this.feed.reached(this.positions.after(records));
		}
		else {
			this.handedOver = records;
		}
		return records;
	}

	/**
	 * Notes a failed poll. A denied side or schedule topic is no longer read.
	 * @return whether the container must know; it stops polling for a while then
	 */
	boolean pollFailed(RuntimeException error) {
		this.queue.pollFailed(error);
		Set<String> names = (error instanceof TopicAuthorizationException denial) ? denial.unauthorizedTopics()
				: Set.of();
		this.denied.add(names, this.time.nanoTime());
		if (names.isEmpty() || !names.stream().allMatch(this.queue.sideTopics()::isRead)) {
			return true;
		}
		names.forEach((topic) -> this.queue.sideTopics().deny(topic, true));
		this.signal.await(ALL_PAUSED_NANOS);
		return false;
	}

	private void setBackDropped() {
		ConsumerRecords<byte[], byte[]> dropped = this.handedOver;
		if (dropped == null) {
			return;
		}
		this.handedOver = null;
		Set<TopicPartition> assigned = this.consumer.assignment();
		for (TopicPartition partition : dropped.partitions()) {
			if (assigned.contains(partition)) {
				long offset = dropped.records(partition).get(0).offset();
				LOGGER.warn("{} polled records of '{}' never reached the queue; fetching them again from offset {}",
						dropped.records(partition).size(), partition, offset);
				this.consumer.seek(partition, offset);
			}
		}
	}

	private void cutOff(Set<TopicPartition> partitions) {
		if (!partitions.equals(this.cutOff)) {
			this.cutOff = Set.copyOf(partitions);
			this.queue.cutOff(this, this.cutOff);
		}
	}

	private void proceed() {
		if (this.committer.isRebalancing()) {
			this.session.rebalancing(this.time.nanoTime());
		}
		cutOff(this.session.isLapsed(this.queue.longestSilence(), this.time.nanoTime()) ? this.consumer.assignment()
				: Set.of());
		this.side.follow(this::revoked, this::begin, this.time.nanoTime());
		long now = this.time.nanoTime();
		this.topics.lookIfDue(this.intake.partitions(), now);
		this.takeover.beginAnew(this.topics.outlived(this.intake.partitions()));
		if (this.takeover.askAgainIfDue()) {
			regrouped();
		}
		this.denied.askIfDue(now);
		this.retentionLoss.lookIfDue(now);
		this.takeover.notePositions(this.positions);
		boolean hasJumped = this.freshFirst.lookIfDue(this.pauses.byContainer());
		this.gaps.look(this.pauses.byContainer());
		this.takeover.place();
		this.crashes.look(now);
		this.feed.readAhead(this.positions, now);
		admit();
		this.overflow.look(now);
		this.relief.lookIfDue(this.intake.assignments(), now);
		this.relief.shelf().look(this.intake.assignments(), now);
		this.committer.commits().hurry(this.crashes.commitNanos(now));
		this.committer.commitIfDue(now);
		if (hasJumped) {
			this.views.take();
		}
		this.views.takeIfDue();
	}

	/** Polled records stay pending until the pauses of operators are known. */
	private void admit() {
		boolean isHeld = !this.queue.arePausesKnown();
		int floor = this.queue.isRanked() ? this.ranks.floor(this.pauses.byContainer()) : Integer.MIN_VALUE;
		this.intake.proceed(isHeld, floor);
	}

	/**
	 * If all partitions are paused, waits briefly for room. Pausing and resuming all of
	 * them costs more than fast handlers take.
	 */
	private void awaitRoom() {
		if (this.feed.isAllPaused() && this.feed.isShortOfRoom() && this.intake.split().isEmpty()) {
			this.signal.await(PAUSED_POLL_NANOS);
			admit();
		}
	}

	/** Maximum duration of the next poll. */
	private long pollNanos(long timeoutNanos) {
		long slice = this.takeover.waiting().isEmpty() ? timeoutNanos
				: Math.min(timeoutNanos, Takeover.ASK_AGAIN_NANOS);
		if (this.feed.readings().isEmpty()) {
			slice = Math.min(slice, UNASSIGNED_NANOS);
		}
		if (this.committer.hasUncommitted()) {
			long due = this.committer.commits().nanosUntilDue(this.time.nanoTime());
			long interval = this.queue.commitInterval().toNanos();
			slice = Math.min(slice, Math.max(Math.min(due, interval), TimeUnit.MILLISECONDS.toNanos(1)));
		}
		slice = Math.min(slice, Math.min(this.relief.shelf().nanosUntilLook(), this.freshFirst.nanosUntilLook()));
		if (this.crashes.isWaitedFor()) {
			slice = Math.min(slice, PAUSED_POLL_NANOS);
		}
		long due = this.feed.nanosUntilDue();
		if (due < Long.MAX_VALUE) {
			// Kafka would not wait for less than a millisecond, and operators watch.
			slice = Math.min(slice, Math.max(Math.min(due, ALL_PAUSED_NANOS), TimeUnit.MILLISECONDS.toNanos(1)));
		}
		if (this.feed.isAllPaused() && !this.feed.isCrowded() && !this.feed.isOverflowing()) {
			// No signal tells that there is room for lower priorities.
			return Math.min(slice, this.feed.hasLower() ? PAUSED_POLL_NANOS : ALL_PAUSED_NANOS);
		}
		return this.feed.isShortOfRoom() ? Math.min(slice, PAUSED_POLL_NANOS) : slice;
	}

	/** Partitions that must not be fetched now. */
	Set<TopicPartition> paused() {
		Set<TopicPartition> paused = new HashSet<>(this.feed.paused());
		paused.addAll(this.takeover.waiting());
		paused.addAll(this.intake.displaced());
		paused.addAll(this.side.pausedWith(this.pauses.byContainer()));
		return paused;
	}

	private void applyPauses() {
		this.pauses.apply(paused());
		tellContainerPauses();
	}

	/** Records that were polled already must wait, too. */
	private void tellContainerPauses() {
		this.pauses.ifChanged(this.side::pausedWith, (all) -> this.queue.pausedByContainer(this, all));
	}

	/** Pauses partitions for the container; at once, since it may check. */
	void pause(Collection<TopicPartition> partitions) {
		this.pauses.add(partitions);
		applyPauses();
	}

	/** Resumes partitions for the container. */
	void resume(Collection<TopicPartition> partitions) {
		this.pauses.remove(partitions);
		applyPauses();
	}

	/** Partitions paused by the container. */
	Set<TopicPartition> pausedByContainer() {
		return this.pauses.byContainer();
	}

	/** Adds records that the container passed to the listener. */
	void accept(ConsumerRecords<byte[], byte[]> polled) {
		ConsumerRecords<byte[], byte[]> records = withoutRewound(polled);
		this.retentionLoss.polled(records);
		List<TopicPartition> startedOver = new ArrayList<>();
		for (TopicPartition partition : records.partitions()) {
			OwnedPartition owned = this.intake.partition(partition);
			if (records.records(partition).get(0).offset() == 0 && owned != null && owned.reading().expected() > 0) {
				startedOver.add(partition);
			}
		}
		this.intake.accept(records);
		records.partitions().forEach(this::noteEnd);
		this.feed.reached(this.positions.after(records));
		startedOver.forEach((partition) -> this.topics.startedOver(this.intake.present(partition)));
		this.handedOver = null;
		admit();
	}

	/**
	 * If a log went back, the dropped records and gaps below that point must be polled
	 * again. Records from before a seek do not count.
	 */
	private ConsumerRecords<byte[], byte[]> withoutRewound(ConsumerRecords<byte[], byte[]> records) {
		Set<TopicPartition> rewound = new HashSet<>();
		for (TopicPartition partition : records.partitions()) {
			OwnedPartition owned = this.intake.partition(partition);
			long first = records.records(partition).get(0).offset();
			if (owned != null && !owned.reading().isPlaced()) {
				rewound.add(partition);
			}
			else if (owned != null && first < owned.reading().next() && first > owned.stretches().watermark()
					&& (owned.hasDropped() || owned.stretches().isSplit())) {
				this.intake.rewind(owned, first);
				rewound.add(partition);
			}
		}
		return rewound.isEmpty() ? records : Positions.without(rewound, records);
	}

	private void noteEnd(TopicPartition partition) {
		OwnedPartition owned = this.intake.partition(partition);
		if (owned != null && !owned.stage().delay().isZero()) {
			owned.reading().pending().sawEnd(owned.reading().next() + this.positions.lag(partition));
		}
	}

	void assigned(Collection<TopicPartition> partitions) {
		this.session.assigned(this.time.nanoTime());
		List<TopicPartition> orphans = this.side.among(partitions);
		if (!orphans.isEmpty()) {
			revoked(orphans);
		}
		this.queue.assigned(partitions, this.consumer.subscription(), this::partitionsOf);
		this.side.assigned(partitions);
		this.ranks.assigned();
		begin(partitions);
	}

	private void begin(Collection<TopicPartition> partitions) {
		this.handover.received(partitions);
		if (!partitions.isEmpty() && this.takeover.begin(partitions)) {
			regrouped();
		}
	}

	private void regrouped() {
		this.views.take();
		this.queue.regrouped();
	}

	/** Usually known without a request. Returns 0 if the broker does not answer. */
	private int partitionsOf(String topic) {
		try {
			return this.consumer.partitionsFor(topic, Duration.ofSeconds(5)).size();
		}
		catch (KafkaException ex) {
			LOGGER.warn("Queue '{}' could not count the partitions of '{}'; until the next rebalance it may exceed "
					+ "its share of the group's limits", this.queue.id(), topic, ex);
			return 0;
		}
	}

	/**
	 * Restarts partitions after a seek. Without names, all of them, as in Kafka's
	 * consumer.
	 */
	void restart(Collection<TopicPartition> partitions) {
		List<TopicPartition> all = this.intake.partitions()
			.stream()
			.filter((partition) -> partition.stage().allowsSkipping())
			.map(OwnedPartition::id)
			.toList();
		(partitions.isEmpty() ? all : partitions).forEach(this.takeover::restart);
	}

	/** Hands over revoked partitions, and those that go with them. */
	void revoked(Collection<TopicPartition> revoked) {
		List<TopicPartition> partitions = this.side.with(Set.copyOf(revoked));
		try {
			this.handover.revoked(close(partitions), partitions);
		}
		finally {
			ended(partitions);
		}
	}

	/** Drops partitions that another member may already own. */
	void lost(Collection<TopicPartition> lost) {
		List<TopicPartition> partitions = this.side.with(Set.copyOf(lost));
		this.handover.lost(close(partitions), partitions);
		ended(partitions);
	}

	/**
	 * Hands over all partitions before the consumer leaves its group. Must not throw: the
	 * consumer has to be closed, or its sockets leak.
	 */
	void leave() {
		boolean interrupted = Thread.interrupted();
		try {
			List<TopicPartition> all = this.intake.partitions().stream().map(OwnedPartition::id).toList();
			this.takeover.waiting().clear();
			this.handover.leave(close(all));
			this.views.take();
		}
		catch (RuntimeException ex) {
			LOGGER.error("Queue '{}' could not drain and commit its partitions; records settled since the last "
					+ "commit run again", this.queue.id(), ex);
		}
		finally {
			this.crashes.close();
			this.side.endAll();
			this.relief.shelf().close();
			this.gaps.close();
			if (interrupted) {
				Thread.currentThread().interrupt();
			}
		}
	}

	private List<OwnedPartition> close(Collection<TopicPartition> partitions) {
		return partitions.stream().map(this.intake::close).filter(Objects::nonNull).toList();
	}

	private void ended(Collection<TopicPartition> partitions) {
		this.side.ended(partitions);
		this.takeover.forget(partitions);
		this.pauses.remove(partitions);
		tellContainerPauses();
		regrouped();
	}

	void closed() {
		cutOff(Set.of());
		this.pauses.remove(this.pauses.byContainer());
		tellContainerPauses();
		this.queue.closed(this);
	}

}
