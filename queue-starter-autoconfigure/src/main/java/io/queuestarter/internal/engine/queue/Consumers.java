package io.queuestarter.internal.engine.queue;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.GroupDescription;
import io.queuestarter.internal.base.finding.ActiveFindings;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.admission.LetterTurn;
import io.queuestarter.internal.engine.admission.LetterTurns;
import io.queuestarter.internal.engine.consumer.ConsumerWiring;
import io.queuestarter.internal.engine.consumer.QueueConsumer;
import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.host.LogBounds;
import io.queuestarter.internal.engine.consumer.host.MetadataLimit;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.consumer.host.PartitionMemory;
import io.queuestarter.internal.engine.consumer.host.PollLoopSettings;
import io.queuestarter.internal.engine.consumer.host.SessionPolicy;
import io.queuestarter.internal.engine.consumer.host.SharedState;
import io.queuestarter.internal.engine.consumer.host.StartEvents;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.IntakeLimits;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.consumer.topicid.TopicIdTracker;
import io.queuestarter.internal.engine.crash.CrashHost;
import io.queuestarter.internal.engine.crash.Evictions;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.handover.Handovers;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.dispatch.limit.Heap;
import io.queuestarter.internal.engine.queue.runtime.ClusterAccess;
import io.queuestarter.internal.engine.queue.runtime.CpuLimiter;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.reread.Readers;
import io.queuestarter.internal.engine.room.PartitionUnblocker;
import io.queuestarter.internal.engine.waiting.Refetcher;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * The consumers of one queue on this instance. This class creates their poll loops and
 * sums up their state for operators. As their {@link ConsumerHost}, it gives them the
 * queue's settings and shared state, and passes their events on to the rest of the queue.
 * <em>Thread-safe.</em>
 */
public final class Consumers implements ConsumerHost {

	private static final Duration MAX_CLOCK_WAIT = Duration.ofSeconds(30);

	private final QueueSettings settings;

	private final QueueLanes lanes;

	private final QueueTopics topics;

	private final TimeSource time;

	private final PollLoopSettings loopSettings;

	private final SharedState shared;

	private final QueueRuntime runtime;

	private final Links queue;

	/** Volatile; set before the container starts. */
	private volatile boolean hasRebalanceListener;

	/** Volatile; set before the container starts. */
	private volatile boolean hasByteInterceptors;

	/** Volatile; set before the container starts. */
	private volatile BooleanSupplier awaitsApplication = () -> false;

	/** Volatile; set before the container starts. */
	private volatile BooleanSupplier awaitsClock = () -> false;

	/** Limits the log lines about records that are moved to unblock a partition. */
	private final LogLimit moveLogLimit;

	private final List<QueueConsumer> all = new CopyOnWriteArrayList<>();

	/** Written by the consumer threads; may be stale. */
	private volatile @Nullable Instant lastPoll;

	/**
	 * Why a consumer is being replaced, until the next assignment. Written by the
	 * consumer threads; may be stale.
	 */
	private volatile @Nullable String replacementProblem;

	/** Written by the consumer threads; may be stale. */
	private volatile @Nullable String commitProblem;

	/** Volatile; set before the first consumer of a container is added. */
	private volatile SessionPolicy sessionPolicy = ConsumerHost.super.sessionPolicy();

	private final StarvationGuard starvationGuard;

	/** Number of partitions by source topic; written by the consumer threads. */
	private final Map<String, Integer> partitionCounts = new ConcurrentHashMap<>();

	/**
	 * The last {@link #share()} that was passed to the concurrency limits of the lanes.
	 */
	@GuardedBy("this")
	private double appliedShare;

	private final PausesAndLimits pauses;

	/**
	 * How often operators have ended the searches for a record that crashes the process.
	 * The searches read this counter, and end when it has risen.
	 */
	private final AtomicInteger endedSearches = new AtomicInteger();

	/** Written by a background task; may be stale. */
	private volatile Map<TopicPartition, LogBounds> logs = Map.of();

	/**
	 * End offsets of the partitions that are not fetched. Written by a background task.
	 */
	private volatile Map<TopicPartition, Long> ends = Map.of();

	Consumers(QueueSettings settings, QueueLanes lanes, QueueTopics topics, QueueRuntime runtime, Links queue) {
		this.settings = settings;
		this.lanes = lanes;
		this.topics = topics;
		this.time = queue.time();
		this.queue = queue;
		this.loopSettings = loopSettingsOf(settings);
		this.runtime = runtime;
		this.moveLogLimit = new LogLimit(this.time::nanoTime);
		this.pauses = new PausesAndLimits(lanes.engines(), this::records, this.time);
		CrashHost crashHost = new CrashHost(settings.id(), lanes.sum((engine) -> engine.dispatcher().size()),
				settings.properties().ledger().commitInterval().toNanos(), runtime.suspectLock(),
				lanes::deadLetterCrashing, queue.isOutOfMemory(), this.endedSearches::get, this::watchHeap,
				new Evictions());
		this.shared = new SharedState(new TopicIdTracker(settings.id(), queue.cluster().topicDescriptions()),
				new PartitionMemory(), new Handovers(settings.id(), this.time, () -> runtime.randomness().newId()),
				new MetadataLimit(), runtime.pollBudget(),
				settings.properties().retry().crashSearch() ? crashHost : null);
		this.starvationGuard = new StarvationGuard(settings.id(), settings.properties().priority(), this::roleOf,
				lanes.engines());
	}

	/**
	 * An adopted listener takes the wait in a rebalance from its container, and may still
	 * acknowledge records in its rebalance listener.
	 */
	private static PollLoopSettings loopSettingsOf(QueueSettings settings) {
		Duration drainTimeout = settings.properties().shutdown().drainTimeout();
		QueueSettings.Adopted adopted = settings.adopted();
		return new PollLoopSettings(settings.properties().ledger().commitInterval(), drainTimeout,
				(adopted != null) ? adopted.rebalanceTimeout() : drainTimeout, adopted != null);
	}

	private void watchHeap(boolean startsLow) {
		Heap heap = this.runtime.shares().heap();
		if (heap != null) {
			this.lanes.engines()
				.forEach((engine) -> engine.concurrencyLimit().watchHeap(heap, startsLow, this.time.nanoTime()));
		}
	}

	/**
	 * Wraps a Kafka consumer in a poll loop of this queue; {@link #closed} removes it.
	 * @param readers creates further consumers with its settings
	 * @param signal wakes the consumer thread while it waits because a buffer is full
	 * @param reset where partitions without a committed offset start
	 */
	public QueueConsumer add(Consumer<byte[], byte[]> consumer, Readers readers, ConsumerSignal signal,
			OffsetReset reset) {
		IntakeLimits configured = this.settings.limits().within(this.lanes.heapShare());
		IntakeLimits limits = this.settings.isDefault("buffer.max-records") ? configured.withRecordsThatFit()
				: configured;
		Refetcher refetcher = new Refetcher(readers, limits.bytes(), limits.partitionBytes(), limits.share().dropped(),
				this.lanes.intakeCounts().lost(), this.time);
		PartitionUnblocker unblocker = this.lanes.newUnblocker(refetcher, () -> !this.hasByteInterceptors,
				this.moveLogLimit, this.time.nanoTime());
		Intake intake = new Intake(limits, this::roleOf, this.lanes.newSorter(), this.lanes.bytes(),
				this.lanes.intakeCounts(), this.time, signal::raise);
		intake.markWith(sideTopics()::copyMarkOf,
				(partition) -> this.pauses.marksOf(partition, roleOf(partition.topic()).allowsSkipping()));
		intake.setStrategies(unblocker.strategies());
		QueueConsumer added = ConsumerWiring.wire(this, consumer, readers, this.time, signal, intake, unblocker, reset);
		BooleanSupplier awaitsOtherQueues = this.runtime.addConsumer(this.settings);
		long createdNanos = this.time.nanoTime();
		added.delayFirstPollWhile(() -> awaitsApplication() || awaitsOtherQueues.getAsBoolean()
				|| (this.awaitsClock.getAsBoolean() && this.time.nanoTime() - createdNanos < MAX_CLOCK_WAIT.toNanos()));
		this.all.add(added);

		return added;
	}

	/**
	 * The role of a topic, such as source or side topic, with the queue's delay and the
	 * priority of its source topic.
	 */
	private TopicRole roleOf(String topic) {
		TopicRole role = this.topics.sideTopics().role(topic);
		return role.withDelayAndRank(this.settings.properties().delay(),
				this.settings.properties().priority().rankOf(role.source()));
	}

	/**
	 * Keeps the queue out of its group while a condition holds. Call it before the
	 * container starts.
	 */
	public void awaitApplicationWhile(BooleanSupplier condition) {
		this.awaitsApplication = condition;
	}

	void awaitClockWhile(BooleanSupplier condition) {
		this.awaitsClock = condition;
	}

	/** Whether no handler may run yet, because the application is not ready. */
	public boolean awaitsApplication() {
		return this.awaitsApplication.getAsBoolean();
	}

	StarvationGuard starvationGuard() {
		return this.starvationGuard;
	}

	PausesAndLimits pauses() {
		return this.pauses;
	}

	/**
	 * Ends the searches for a crashing record, and returns the number of partitions in
	 * which they held records back.
	 */
	public int endCrashSearches() {
		int searched = (int) records().stream().filter(OpenRecords::hasSuspects).count();
		if (searched > 0) {
			this.endedSearches.incrementAndGet();
		}
		this.lanes.engines().forEach((engine) -> engine.concurrencyLimit().trustHeap());
		return searched;
	}

	/**
	 * Wakes the consumer threads, because a full buffer may be able to take records
	 * again.
	 */
	public void wakeAll() {
		this.all.forEach((consumer) -> consumer.parts().signal().raise());
	}

	/**
	 * Commits all offsets again, so that they do not expire. Waits for the topic ids
	 * first, because a recreated topic must not get the old offsets.
	 */
	public void renewCommits() {
		this.shared.topicIds()
			.awaitAll(partitions().stream().map((view) -> view.partition().topic()).distinct().toList(),
					Duration.ofSeconds(3));
		this.all.forEach((consumer) -> consumer.parts().committer().renew());
	}

	/**
	 * Has each Kafka consumer replaced by a new one, because Kafka's client stalls after
	 * the clock was set back. Never blocks.
	 */
	public void retireAll() {
		this.all.forEach(QueueConsumer::retire);
	}

	public int count() {
		return this.all.size();
	}

	List<PartitionView> partitions() {
		return this.all.stream().flatMap((consumer) -> consumer.parts().views().latest().stream()).toList();
	}

	/** Polled and unsettled records, by partition. */
	List<OpenRecords> records() {
		return this.all.stream().flatMap((consumer) -> consumer.parts().views().records().stream()).toList();
	}

	/**
	 * Part of the group's source partitions that this instance reads.
	 * @return a number from 0 to 1
	 */
	public double share() {
		long own = partitions().stream()
			.filter((view) -> this.partitionCounts.containsKey(view.partition().topic()))
			.count();
		int all = this.partitionCounts.values().stream().mapToInt(Integer::intValue).sum();
		return (own > 0) ? (double) own / Math.max(own, all) : 0;
	}

	/**
	 * The highest number of partitions that one consumer has.
	 */
	public int partitionsPerConsumer() {
		return this.all.stream().mapToInt((consumer) -> consumer.parts().views().latest().size()).max().orElse(0);
	}

	/**
	 * Partitions of the source topics, on all instances.
	 * @return their number by topic, as of the last rebalance
	 */
	public Map<String, Integer> partitionCounts() {
		return OrderedCopy.of(this.partitionCounts);
	}

	/** Sets the log bounds that the broker reported. */
	public void logs(Map<TopicPartition, LogBounds> bounds) {
		this.logs = bounds;
	}

	/**
	 * Sets the end offsets of the partitions that are not fetched, so that their lag
	 * still grows.
	 */
	public void ends(Map<TopicPartition, Long> offsets) {
		this.ends = offsets;
	}

	/**
	 * Time of the last successful poll.
	 * @return the time, or {@code null} before the first poll
	 */
	public @Nullable Instant lastPoll() {
		return this.lastPoll;
	}

	/**
	 * The error of a consumer's last poll, or else why a consumer is being replaced. Null
	 * if there is neither.
	 */
	public @Nullable String pollProblem() {
		return this.all.stream()
			.map(QueueConsumer::pollProblem)
			.filter(Objects::nonNull)
			.findFirst()
			.orElse(this.replacementProblem);
	}

	/**
	 * Error of the last commit.
	 * @return the error, or {@code null} if the commit succeeded
	 */
	public @Nullable String commitProblem() {
		return this.commitProblem;
	}

	@Override
	public String id() {
		return this.settings.id();
	}

	@Override
	public PollLoopSettings settings() {
		return this.loopSettings;
	}

	@Override
	public SharedState shared() {
		return this.shared;
	}

	@Override
	public StartEvents startEvents() {
		return this.queue.events().get();
	}

	/**
	 * Partitions of an ordered queue cannot move before their calls end, because the next
	 * owner would start later records of the same key. A rebalance listener may also
	 * expect that the calls have ended.
	 */
	@Override
	public boolean mayKeepCalls() {
		return !isOrdered() && this.settings.adopted() == null && !this.hasRebalanceListener;
	}

	@Override
	public boolean isOrdered() {
		return this.settings.properties().isOrdered();
	}

	/**
	 * Makes the consumer thread of a push queue wait until the workers that wait for a
	 * processor have had their turn. For other queues, it returns at once.
	 */
	@Override
	public void waitBehindWorkers(long maxNanos) {
		CpuLimiter limiter = this.runtime.cpuLimiter(this.settings);
		if (limiter != null) {
			limiter.waitBehindWorkers(maxNanos);
		}
	}

	@Override
	public int queueCount() {
		return this.runtime.shares().queueCount();
	}

	@Override
	public void holdsRecords() {
		this.lanes.engines().forEach(LaneEngine::keepBusy);
	}

	/**
	 * Notes whether interceptors run in the consumers, where they may change a record
	 * each time it is read.
	 */
	public void setHasByteInterceptors(boolean hasAny) {
		this.hasByteInterceptors = hasAny;
	}

	public boolean hasByteInterceptors() {
		return this.hasByteInterceptors;
	}

	/** Whether the application's rebalance listener can move the queue's position. */
	public boolean maySeek() {
		return this.settings.adopted() != null && this.hasRebalanceListener;
	}

	/**
	 * Sets whether the application listens for rebalances, before the container starts.
	 */
	public void setHasRebalanceListener(boolean hasOne) {
		this.hasRebalanceListener = hasOne;
	}

	@Override
	public boolean tracksEarlierRuns() {
		return this.settings.inbox() == null
				&& this.lanes.engines().stream().anyMatch((engine) -> engine.parts().maxAge() != null);
	}

	/** Any consumer takes the letters of a partition that another instance owns. */
	@Override
	public List<Delivery> checkLetters(Function<TopicPartition, @Nullable PartitionRanges> owned) {
		List<Delivery> letters = List.of();
		for (LaneEngine engine : this.lanes.engines()) {
			LetterTurns turns = engine.letterTurns();
			List<LetterTurn> due = (turns != null)
					? turns.take(
							(source) -> owned.apply(source) != null
									|| partitions().stream().noneMatch((view) -> view.partition().equals(source)),
							owned)
					: List.of();
			if (!due.isEmpty()) {
				this.queue.events().get().checkLetters(due);
				letters = Stream.concat(letters.stream(), due.stream().map(LetterTurn::delivery)).toList();
			}
		}
		return letters;
	}

	@Override
	public List<Attempt> callsWithKeys() {
		return this.lanes.engines()
			.stream()
			.flatMap((engine) -> engine.stuckHandlers().callsWithKeys().stream())
			.toList();
	}

	@Override
	public int runNumber() {
		return this.lanes.runNumber();
	}

	@Override
	public int endedPauses() {
		return this.pauses.endedPauses();
	}

	@Override
	public boolean appliesPriorities() {
		return this.settings.properties().priority().applies() && !this.starvationGuard.isSuspended();
	}

	/**
	 * The age from which {@code fresh-first} applies, or null. Any lane can answer,
	 * because all lanes have the same value.
	 */
	@Override
	public @Nullable Duration freshFirst() {
		return this.lanes.engines().get(0).limits().freshFirst();
	}

	@Override
	public boolean mayHaveGaps(String topic) {
		return this.settings.properties().allowsFreshFirst() && roleOf(topic).allowsSkipping();
	}

	/** Whether all lanes are paused, so that no record can start. */
	@Override
	public boolean isHalted() {
		return this.lanes.engines().stream().allMatch((engine) -> engine.parts().isPaused());
	}

	@Override
	public int slots() {
		return this.lanes.sum((engine) -> engine.limits().maxInFlight());
	}

	@Override
	public void readFailed(String reader, String consequence, @Nullable RuntimeException error) {
		if (error != null) {
			this.queue.findings().reportFailedCheck(reader, consequence, error);
		}
		else {
			this.queue.findings().report(reader, List.of());
		}
	}

	@Override
	public SideTopics sideTopics() {
		return this.topics.sideTopics();
	}

	@Override
	public void assigned(Collection<TopicPartition> partitions, Set<String> subscription,
			ToIntFunction<String> partitionsOf) {
		this.replacementProblem = null;
		this.topics.assigned(subscription);
		this.pauses.assigned(partitions);
		this.queue.events().get().topicsChanged();
		subscription.stream()
			.filter(this.topics::isSource)
			.forEach((topic) -> this.partitionCounts.put(topic, partitionsOf.applyAsInt(topic)));
		this.partitionCounts.keySet().retainAll(subscription);
	}

	/**
	 * Adapts the concurrency limits of the lanes if this instance's share of the
	 * partitions has changed. Without partitions, the limits stay as they are.
	 */
	@Override
	public synchronized void assignmentChanged() {
		double share = share();
		if (share > 0 && share != this.appliedShare) {
			this.appliedShare = share;
			this.lanes.engines().forEach((engine) -> engine.concurrencyLimit().share(share, this.time.nanoTime()));
		}
	}

	@Override
	public void polled(Instant now) {
		this.starvationGuard.checkIfDue(now, this.time.nanoTime(), this::partitions);
		this.lastPoll = now;
	}

	@Override
	public boolean isPaused(TopicPartition partition) {
		return this.pauses.isPaused(partition.toString());
	}

	@Override
	public void pausedByContainer(Object consumer, Set<TopicPartition> partitions) {
		this.pauses.container().pause(consumer, partitions);
	}

	/**
	 * Sets for how long the group may be silent before records stop starting.
	 */
	public void sessionPolicy(SessionPolicy policy) {
		this.sessionPolicy = policy;
	}

	@Override
	public SessionPolicy sessionPolicy() {
		return this.sessionPolicy;
	}

	/**
	 * Pauses the partitions of a consumer that has lost contact with its group, because
	 * another instance may own them by now. An empty set ends that pause. The finding
	 * remains while any consumer is cut off.
	 */
	@Override
	public void cutOff(Object consumer, Set<TopicPartition> partitions) {
		LocalPauses cutOffPauses = this.pauses.cutOff();
		synchronized (cutOffPauses) {
			cutOffPauses.pause(consumer, partitions);
			this.queue.findings()
				.report("session", cutOffPauses.targets().isEmpty() ? List.of() : List.of(Finding.of(
						Finding.Kind.CUT_OFF, null, this.time.now(),
						"the group has not answered for nearly the session timeout, so another instance may own the partitions. No record starts here until it answers; check the network and the brokers, and whether this process has paused")));
		}
	}

	@Override
	public boolean arePausesKnown() {
		return this.pauses.areKnown();
	}

	@Override
	public boolean marksPauses() {
		return this.pauses.hasMarks();
	}

	@Override
	public void awaitsSuccessor(String problem) {
		this.replacementProblem = problem;
	}

	@Override
	public CompletableFuture<GroupDescription> describeGroup() {
		return this.queue.cluster().groups().apply(this.queue.group());
	}

	@Override
	public void committed(@Nullable String problem) {
		this.commitProblem = problem;
	}

	@Override
	public LogBounds logBounds(TopicPartition partition) {
		return this.logs.getOrDefault(partition, LogBounds.UNKNOWN)
			.withEndAtLeast(this.ends.getOrDefault(partition, -1L));
	}

	@Override
	public void closed(ConsumerSignal signal) {
		this.all.removeIf((consumer) -> consumer.parts().signal() == signal);
	}

	/** What the consumers need from the rest of their queue. */
	record Links(String group, TimeSource time, ClusterAccess cluster, ActiveFindings findings,
			BooleanSupplier isOutOfMemory, Supplier<QueueEvents> events) {
	}

}
