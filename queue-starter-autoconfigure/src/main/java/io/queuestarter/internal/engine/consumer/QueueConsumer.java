package io.queuestarter.internal.engine.consumer;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.client.CombinedConsumer;
import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.consumer.client.DeniedTopics;
import io.queuestarter.internal.engine.consumer.client.FetchPauses;
import io.queuestarter.internal.engine.consumer.client.PollBudget;
import io.queuestarter.internal.engine.consumer.client.Positions;
import io.queuestarter.internal.engine.consumer.commit.Committer;
import io.queuestarter.internal.engine.consumer.commit.LastCommit;
import io.queuestarter.internal.engine.consumer.deferred.DeferredKeyReader;
import io.queuestarter.internal.engine.consumer.freshfirst.FreshFirst;
import io.queuestarter.internal.engine.consumer.freshfirst.GapReader;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.consumer.intake.FetchFlowControl;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.PendingRecordEvictor;
import io.queuestarter.internal.engine.consumer.intake.PriorityTracker;
import io.queuestarter.internal.engine.consumer.intake.RetentionLoss;
import io.queuestarter.internal.engine.consumer.membership.RecoveryWatch;
import io.queuestarter.internal.engine.consumer.membership.SessionWatch;
import io.queuestarter.internal.engine.consumer.rebalance.LateCalls;
import io.queuestarter.internal.engine.consumer.rebalance.PartitionRevoker;
import io.queuestarter.internal.engine.consumer.rebalance.PartitionStarter;
import io.queuestarter.internal.engine.consumer.rebalance.PausedPartitions;
import io.queuestarter.internal.engine.consumer.rebalance.RebalanceHandler;
import io.queuestarter.internal.engine.consumer.rebalance.SideCatchUp;
import io.queuestarter.internal.engine.consumer.rebalance.SidePartitions;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionViews;
import io.queuestarter.internal.engine.consumer.topicid.RecreatedTopicDetector;
import io.queuestarter.internal.engine.crash.CrashSearch;
import io.queuestarter.internal.engine.room.PartitionUnblocker;
import io.queuestarter.internal.engine.waiting.Readers;

/**
 * The poll loop of one Kafka consumer. Only one thread may use Kafka's client, so all
 * work that needs the client runs here between two polls: starting partitions, admitting
 * polled records for the workers, and committing. This class fixes the order of that
 * work, and keeps each poll short enough that none of it is late. Among very many
 * consumers, the {@link PollBudget} prolongs the short polls.
 * <p>
 *
 * <em>Consumer thread only</em>, except {@link #views()}, {@link #records()},
 * {@link #renewCommits()}, {@link #pollProblem()}, {@link #retire()} and
 * {@link #signal()}.
 */
public final class QueueConsumer {

	/** Maximum duration of a poll while some partitions are paused by a limit. */
	private static final long PAUSED_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

	/** Maximum wait while all partitions are paused. */
	private static final long ALL_PAUSED_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/**
	 * Maximum duration of a poll without partitions. With the consumer protocol, Kafka's
	 * client may not fetch in the poll that assigns the first ones.
	 */
	private static final long UNASSIGNED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	/**
	 * Maximum wait behind busy workers, because a stop or a rebalance does not end it.
	 */
	private static final long BEHIND_WORKERS_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private static final int SESSIONS_AFTER_A_USELESS_REPLACEMENT = 8;

	private final ConsumerHost queue;

	private final Consumer<byte[], byte[]> consumer;

	private final CombinedConsumer combined;

	private final PollBudget budget;

	private final TimeSource time;

	private final ConsumerSignal signal;

	private final Intake intake;

	private final FetchFlowControl flowControl;

	private final Committer committer;

	private final PausedPartitions pauses;

	private final PollResults results;

	private final RebalanceHandler rebalances;

	private final RetentionLoss retentionLoss;

	private final RecreatedTopicDetector recreatedTopics;

	private final PartitionViews views;

	private final Positions positions;

	private final SideCatchUp sideCatchUp;

	private final PartitionStarter starter;

	private final PartitionRevoker revoker;

	private final PartitionUnblocker unblocker;

	private final PendingRecordEvictor evictor;

	private final DeniedTopics deniedTopics;

	private final SidePartitions sidePartitions;

	private final PriorityTracker priorityTracker;

	private final CrashSearch crashSearch;

	private final GapReader gapReader;

	private final FreshFirst freshFirst;

	private final DeferredKeyReader keyReader;

	private final SessionWatch session;

	private final RecoveryWatch recovery;

	private final Consumer<byte[], byte[]> member;

	/** While this is true, the first poll is delayed. Null after the first poll. */
	private @Nullable BooleanSupplier delaysFirstPoll;

	/** Volatile; written by the consumer thread. */
	private volatile @Nullable String pollProblem;

	/** Volatile; set once, by any thread. */
	private volatile boolean isRetired;

	/**
	 * Creates the poll loop and its parts.
	 * @param member the Kafka consumer that joins the group
	 * @param readers creates the consumers for side and schedule partitions, and for gaps
	 * @param signal wakes the consumer thread when there is room for records
	 * @param intake receives the polled records
	 * @param unblocker moves records that block a partition
	 * @param reset where partitions without a committed offset start
	 */
	public QueueConsumer(ConsumerHost queue, Consumer<byte[], byte[]> member, Readers readers, TimeSource time,
			ConsumerSignal signal, Intake intake, PartitionUnblocker unblocker, OffsetReset reset) {
		CombinedConsumer combined = new CombinedConsumer(member, readers, time);
		Consumer<byte[], byte[]> consumer = combined.proxy();
		this.combined = combined;
		this.budget = queue.pollBudget();
		this.member = member;
		this.session = new SessionWatch(member, queue::describeGroup);
		this.recovery = new RecoveryWatch(this.session);
		this.sidePartitions = new SidePartitions(queue, combined);
		this.priorityTracker = new PriorityTracker(consumer, intake, time);
		this.queue = queue;
		this.consumer = consumer;
		this.time = time;
		this.signal = signal;
		this.intake = intake;
		this.flowControl = intake.flowControl();
		this.unblocker = unblocker;
		this.deniedTopics = new DeniedTopics(consumer);
		this.evictor = new PendingRecordEvictor(consumer, this.flowControl, time.nanoTime());
		this.recreatedTopics = new RecreatedTopicDetector(queue.topicIds());
		this.committer = new Committer(queue, consumer, time, intake, this.recreatedTopics);
		this.positions = new Positions(consumer);
		this.gapReader = new GapReader(queue, readers, intake, time);
		this.keyReader = new DeferredKeyReader(queue, readers, intake, time);
		this.freshFirst = new FreshFirst(queue, intake, this.gapReader, this.positions, time);
		this.views = new PartitionViews(consumer, intake, this.committer.schedule(), this.freshFirst, queue, time);
		this.retentionLoss = new RetentionLoss(queue.id(), combined::consumerOf, this.positions, this.flowControl,
				intake.counts(), time.nanoTime());
		this.crashSearch = new CrashSearch(queue.crashHost());
		this.sideCatchUp = new SideCatchUp(queue, consumer, intake, time.nanoTime());
		this.starter = new PartitionStarter(queue, consumer, time, intake, this.recreatedTopics, this.crashSearch,
				this.sideCatchUp, reset);
		LastCommit lastCommit = new LastCommit(queue.id(), consumer, time, this.committer.schedule()::isInFlight);
		this.revoker = new PartitionRevoker(queue, lastCommit, time, signal, this.recreatedTopics, this.crashSearch,
				new LateCalls(queue, time, signal, this::workWithoutPolls));
		this.pauses = new PausedPartitions(queue, new FetchPauses(queue.id(), consumer), intake, this.starter,
				this.sidePartitions);
		this.results = new PollResults(consumer, intake, this.positions, this.retentionLoss, this.recreatedTopics);
		this.rebalances = new RebalanceHandler(queue, consumer, intake, this.sidePartitions, this.starter, this.revoker,
				this.pauses, this.views::take);
	}

	/**
	 * Wakes the consumer thread when there is room for records. Thread-safe.
	 */
	public ConsumerSignal signal() {
		return this.signal;
	}

	/**
	 * Latest snapshots of the partitions. Thread-safe.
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

	/**
	 * The failure from which the consumer has not recovered yet, or null. Thread-safe.
	 */
	public @Nullable String pollProblem() {
		return this.pollProblem;
	}

	/**
	 * Ends the current poll, and has the consumer replaced before the next. That is
	 * needed after the host's clock was set back, because Kafka's client would do nothing
	 * until the clock has caught up. Thread-safe.
	 */
	public void retire() {
		this.isRetired = true;
		this.member.wakeup();
		this.signal.raise();
	}

	/**
	 * Delays joining the group, which is used while the application or many push queues
	 * are still starting. Call it before the consumer thread starts.
	 */
	public void delayFirstPollWhile(BooleanSupplier condition) {
		this.delaysFirstPoll = condition;
	}

	boolean isRetired() {
		return this.isRetired;
	}

	/**
	 * Whether polls have failed for so long that this consumer should be replaced. That
	 * is after nearly the session timeout of its Kafka properties, when a replacement
	 * costs little. If the group still answers and the last replacement has not solved
	 * the same problem, it takes eight times as long.
	 * @param earlierProblem why its predecessor was replaced, or null
	 */
	boolean isBeyondRecovery(@Nullable String earlierProblem) {
		String problem = this.pollProblem;
		if (problem == null) {
			return false;
		}
		boolean replacementHasNotHelped = isMember() && problem.equals(earlierProblem);
		return this.recovery.hasFailedFor(
				this.queue.sessionPolicy()
					.patience()
					.multipliedBy(replacementHasNotHelped ? SESSIONS_AFTER_A_USELESS_REPLACEMENT : 1),
				this.time.nanoTime());
	}

	boolean isMember() {
		return this.session.isAlive();
	}

	Consumer<byte[], byte[]> member() {
		return this.member;
	}

	ConsumerHost queue() {
		return this.queue;
	}

	Intake intake() {
		return this.intake;
	}

	PausedPartitions pauses() {
		return this.pauses;
	}

	RebalanceHandler rebalances() {
		return this.rebalances;
	}

	/** Polls, after all work that is due between two polls. */
	ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
		if (this.delaysFirstPoll != null && this.delaysFirstPoll.getAsBoolean()) {
			this.signal.await(UNASSIGNED_NANOS);
			return ConsumerRecords.empty();
		}
		this.delaysFirstPoll = null;
		this.results.seekBackToDropped();
		workBetweenPolls();
		awaitCapacity();
		this.pauses.apply();
		ConsumerRecords<byte[], byte[]> records = pollWithinBudget(timeout.toNanos());
		this.queue.polled(this.time.now());
		this.recovery.pollSucceeded(this.time.nanoTime());
		this.pollProblem = this.recovery.problem();
		this.results.polled(records);
		return records;
	}

	/**
	 * The budget may prolong a poll, but neither past the next check of the session nor
	 * past the end of the commit interval. A commit that is overdue, because it awaits an
	 * answer, can be one longer poll late.
	 */
	private ConsumerRecords<byte[], byte[]> pollWithinBudget(long timeoutNanos) {
		long now = this.time.nanoTime();
		long limit = Math.min(timeoutNanos,
				this.session.nanosUntilRefresh(this.queue.sessionPolicy().longestSilence(), now));
		long limitOfReader = this.combined.longestPollNanos();
		boolean isAllPaused = this.flowControl.isAllPaused();
		long wanted = pollNanos(isAllPaused ? limit : Math.min(limit, limitOfReader));
		long longest = Math.max(wanted, Math.min(limit, this.committer.schedule().nanosLeftOfInterval(now)));
		return this.budget.poll(wanted, (nanos) -> pollOrWait(Math.min(nanos, longest), isAllPaused));
	}

	/**
	 * With all partitions paused, the thread waits here instead of in Kafka's poll, so
	 * that a worker can wake it.
	 */
	private ConsumerRecords<byte[], byte[]> pollOrWait(long nanos, boolean isAllPaused) {
		ConsumerRecords<byte[], byte[]> records = this.revoker.withoutLostPartitions(
				Positions.withoutEmptyLists(this.consumer.poll(isAllPaused ? Duration.ZERO : Duration.ofNanos(nanos))));
		if (isAllPaused && records.isEmpty()) {
			awaitSignal(nanos);
		}
		return records;
	}

	/**
	 * Notes a failed poll. A denied side or schedule topic is no longer read.
	 * @return whether the container must know; it stops polling for a while then
	 */
	boolean pollFailed(RuntimeException error) {
		try {
			this.session.refresh(this.queue.sessionPolicy().longestSilence(), this.time.nanoTime());
		}
		finally {
			// A client that cannot even be asked must be replaced, too.
			this.recovery.pollFailed(error, this.time.nanoTime());
			this.pollProblem = this.recovery.problem();
		}
		Set<String> names = (error instanceof TopicAuthorizationException denial) ? denial.unauthorizedTopics()
				: Set.of();
		this.deniedTopics.add(names, this.time.nanoTime());
		if (names.isEmpty() || !names.stream().allMatch(this.queue.sideTopics()::isRead)) {
			return true;
		}
		names.forEach((topic) -> this.queue.sideTopics().deny(topic, true));
		this.signal.await(ALL_PAUSED_NANOS);
		return false;
	}

	/** Each phase needs the results of those before it; its comment says why. */
	private void workBetweenPolls() {
		checkOwnership();
		// Read only now, because giving up a side partition waits for its calls.
		long now = this.time.nanoTime();
		startAndCheckPartitions(now);
		boolean hasJumped = choosePositions();
		admitPendingRecords(now);
		unblockPartitions(now);
		commitIfDue(now);
		// Last, so that operators see the results of all phases.
		takeSnapshots(hasJumped);
	}

	/**
	 * Runs while the consumer waits for late calls, which can outlast its session. The
	 * workers still run the polled records of its other partitions.
	 */
	private void workWithoutPolls() {
		checkSession();
		takeSnapshots(false);
	}

	/**
	 * Comes first, because no record may start in a partition that another instance may
	 * own by now.
	 */
	private void checkOwnership() {
		checkSession();
		this.rebalances.updateSidePartitions(this.time.nanoTime());
	}

	private void checkSession() {
		this.session.refresh(this.queue.sessionPolicy().longestSilence(), this.time.nanoTime());
		this.pauses.cutOff(this.session.isLapsed() ? this.consumer.assignment() : Set.of());
	}

	/**
	 * Finds out what the brokers have changed, and starts partitions whose commit has
	 * become known. A recreated topic must be noticed before any later phase uses or
	 * commits the offsets of the old topic.
	 */
	private void startAndCheckPartitions(long now) {
		this.recreatedTopics.requestIdsIfDue(this.intake.partitions(), now);
		this.starter.restartFromBeginning(this.recreatedTopics.findStale(this.intake.partitions()));
		this.rebalances.askAgainIfDue();
		this.deniedTopics.askIfDue(now);
		this.retentionLoss.checkPositionsIfDue(now);
		this.starter.notePositions(this.positions::of);
	}

	/**
	 * Decides where each partition is read next. This precedes admission, so that old
	 * records that {@code fresh-first} jumps over do not start before the new ones. The
	 * seek is the last step, because the steps before it can change the position.
	 * @return whether {@code fresh-first} has jumped to the new records of a partition
	 */
	private boolean choosePositions() {
		boolean hasJumped = this.freshFirst.jumpIfDue(this.pauses.byContainer());
		this.gapReader.pollGaps(this.pauses.byContainer());
		this.starter.seekWhereRequired();
		return hasJumped;
	}

	/**
	 * The crash search comes first, because after a crash it decides which records may
	 * start.
	 */
	private void admitPendingRecords(long now) {
		this.crashSearch.advanceIfDue(now);
		this.sideCatchUp.proceed(now);
		this.queue.checkLetters(
				(id) -> Optional.ofNullable(this.intake.partition(id)).map(OwnedPartition::ranges).orElse(null));
		this.flowControl.measureReadAheadIfDue(this.positions, now);
		admit();
		this.keyReader.read(now);
	}

	/**
	 * Frees memory and windows, and fetches dropped records again. This follows
	 * admission, which shows what still does not fit.
	 */
	private void unblockPartitions(long now) {
		this.evictor.evictIfNeeded(now);
		this.unblocker.unblockIfDue(this.intake.ranges(), now);
		this.unblocker.refetcher().fetchWanted(this.intake.ranges(), now);
	}

	/**
	 * Follows admission, so that the commit has the newest watermarks and crash marks.
	 * Records may wait for a crash mark, so the crash search can ask for an early commit.
	 */
	private void commitIfDue(long now) {
		this.committer.schedule().capInterval(this.crashSearch.commitIntervalNanos(now));
		this.committer.commitIfDue(now);
	}

	private void takeSnapshots(boolean hasJumped) {
		if (hasJumped) {
			this.views.take();
		}
		this.views.takeIfDue(this.committer::hasUncommitted);
	}

	/**
	 * Polled records stay pending until the pauses of operators are known. They also do
	 * so while the session has lapsed, because admission may copy a record to another
	 * topic, and the partition's new owner would copy it, too.
	 */
	private void admit() {
		// The process may have been frozen during a poll or another wait.
		checkSession();
		boolean isHeld = !this.queue.arePausesKnown() || this.starter.awaitsFirstCommit() || this.session.isLapsed();
		// Higher priorities may wait for a suspect, so it must not wait for them.
		boolean isRanked = this.queue.appliesPriorities() && !this.crashSearch.hasSuspectToRunAlone();
		int minRank = isRanked ? this.priorityTracker.highestRankWithBacklog(this.pauses.byContainer())
				: Integer.MIN_VALUE;
		this.intake.proceed(isHeld, minRank);
		if (holdsRecords()) {
			this.queue.holdsRecords();
		}
	}

	private boolean holdsRecords() {
		return !this.flowControl.busy().isEmpty() || !this.intake.splitPartitions().isEmpty();
	}

	/**
	 * If all partitions are paused, waits briefly for room. Pausing and resuming all of
	 * them costs more than fast handlers take.
	 */
	private void awaitCapacity() {
		if (this.flowControl.isAllPaused() && this.flowControl.awaitsCapacity()
				&& this.intake.splitPartitions().isEmpty() && this.keyReader.nanosUntilRead() >= PAUSED_POLL_NANOS
				&& !this.budget.isExceeded()) {
			this.signal.await(PAUSED_POLL_NANOS);
			admit();
		}
	}

	/**
	 * Waits for room. With a backlog in hundreds of queues, waking each consumer for each
	 * settled record would take half of the processor time. So busy workers go first,
	 * until the next commit is due.
	 */
	private void awaitSignal(long nanos) {
		long start = this.time.nanoTime();
		if (!this.crashSearch.needsShortPoll()) {
			this.queue
				.waitBehindWorkers(Math.min(BEHIND_WORKERS_NANOS, this.committer.schedule().nanosUntilDue(start)));
		}
		this.signal.await(nanos - (this.time.nanoTime() - start));
	}

	/**
	 * Maximum duration of the next poll: the time until the earliest work between polls
	 * is due, such as a commit or a delayed record. Workers do not interrupt Kafka's
	 * poll, so it is also short while a paused partition may resume at any moment.
	 */
	private long pollNanos(long timeoutNanos) {
		long waitNanos = this.starter.waiting().isEmpty() ? timeoutNanos
				: Math.min(timeoutNanos, PartitionStarter.ASK_AGAIN_NANOS);
		if (this.flowControl.readers().isEmpty()) {
			waitNanos = Math.min(waitNanos, UNASSIGNED_NANOS);
		}
		if (this.committer.hasUncommitted()) {
			long due = this.committer.schedule().nanosUntilDue(this.time.nanoTime());
			long interval = this.queue.commitInterval().toNanos();
			waitNanos = Math.min(waitNanos, Math.max(Math.min(due, interval), TimeUnit.MILLISECONDS.toNanos(1)));
		}
		waitNanos = Math.min(waitNanos,
				Math.min(this.unblocker.refetcher().nanosUntilNextFetch(), this.freshFirst.nanosUntilCheck()));
		waitNanos = Math.min(waitNanos, this.keyReader.nanosUntilRead());
		if (this.crashSearch.needsShortPoll()) {
			waitNanos = Math.min(waitNanos, PAUSED_POLL_NANOS);
		}
		long due = this.flowControl.nanosUntilDue();
		if (due < Long.MAX_VALUE) {
			// At least 1 ms, or Kafka would not wait; at most 100 ms, to keep snapshots
			// fresh.
			waitNanos = Math.min(waitNanos,
					Math.max(Math.min(due, ALL_PAUSED_NANOS), TimeUnit.MILLISECONDS.toNanos(1)));
		}
		// A longer wait is possible if a signal will end it. A full commit metadata and
		// the eviction of pending records must be checked without a signal.
		if (this.flowControl.isAllPaused() && !this.flowControl.isMetadataFull()
				&& !this.flowControl.isBlockedByPending()) {
			// Nothing wakes this thread when a lower priority may start, so it checks
			// often.
			return Math.min(waitNanos, this.flowControl.hasLowerPriority() ? PAUSED_POLL_NANOS : ALL_PAUSED_NANOS);
		}
		return this.flowControl.awaitsCapacity() ? Math.min(waitNanos, PAUSED_POLL_NANOS) : waitNanos;
	}

	/** Adds records that the container passed to the listener. */
	void accept(ConsumerRecords<byte[], byte[]> polled) {
		this.results.accept(polled);
		admit();
	}

	void assigned(Collection<TopicPartition> partitions) {
		this.session.assigned(this.time.nanoTime());
		this.rebalances.assigned(partitions);
		this.priorityTracker.assigned();
	}

	/**
	 * Gives up all partitions, and closes the further consumers that read for this one.
	 */
	void leave(Runnable afterCalls) {
		boolean interrupted = Thread.interrupted();
		try {
			this.rebalances.leave(this.results::positionOf, afterCalls);
		}
		finally {
			this.crashSearch.close();
			this.sidePartitions.endAll();
			this.unblocker.refetcher().close();
			this.gapReader.close();
			this.keyReader.close();
			if (interrupted) {
				Thread.currentThread().interrupt();
			}
		}
	}

	/** Ends the calls that still run for partitions that were handed over. */
	void endKeptCalls() {
		boolean interrupted = Thread.interrupted();
		this.revoker.endKeptCalls();
		if (interrupted) {
			Thread.currentThread().interrupt();
		}
	}

	void closed() {
		this.pauses.cutOff(Set.of());
		this.pauses.forget(this.pauses.byContainer());
		this.queue.closed(this.signal);
	}

}
