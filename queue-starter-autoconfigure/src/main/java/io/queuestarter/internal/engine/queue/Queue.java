package io.queuestarter.internal.engine.queue;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.clock.TimeWithSkew;
import io.queuestarter.internal.base.cluster.ClusterLink;
import io.queuestarter.internal.base.cluster.ConsumerOverrides;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.finding.ActiveFindings;
import io.queuestarter.internal.base.names.StarterRelease;
import io.queuestarter.internal.base.repeatable.Randomness;
import io.queuestarter.internal.engine.admission.MaxAgeRule;
import io.queuestarter.internal.engine.admission.NeighbourRule;
import io.queuestarter.internal.engine.consumer.ConsumerProxyHandler;
import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.consumer.membership.StaticMembers;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.copies.KafkaCopyWriter;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.journal.RecordJournal;
import io.queuestarter.internal.engine.queue.limits.Limits;
import io.queuestarter.internal.engine.queue.runtime.ClusterAccess;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.reread.Readers;
import io.queuestarter.internal.engine.settle.Outcomes;
import io.queuestarter.internal.engine.spread.GroupMembership;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * One queue of this instance: it creates and connects its components, starts and closes
 * them, and gives the other parts access to them. The {@link Consumers} poll and commit,
 * the {@link QueueLanes} run the handlers, and the {@link KafkaCopyWriter} writes records
 * to other topics. A listener container of Spring Kafka owns the consumer threads.
 * <em>Thread-safe.</em>
 */
public final class Queue {

	private static final Logger LOGGER = LoggerFactory.getLogger(Queue.class);

	private final QueueSettings settings;

	private final String group;

	private final QueueRuntime runtime;

	private final QueueLanes lanes;

	private final List<QueueLane> servedLanes;

	private final QueueTopics topics;

	private final Consumers consumers;

	private final QueueFigures figures;

	private final QueueLifecycle lifecycle;

	private final ClusterLink cluster;

	private final TimeSource time;

	private final ActiveFindings findings;

	/** Volatile; set once before the queue starts. */
	private volatile QueueEvents events = new QueueEvents() {
	};

	/** Set once before the container starts. */
	private volatile int fetchMinBytes = 1;

	/** Volatile; set before the queue starts. */
	private volatile IsolationLevel isolation = IsolationLevel.READ_COMMITTED;

	/** Volatile; set before the queue starts. */
	private volatile Duration configuredSession = Duration.ofSeconds(45);

	private volatile boolean isClosed;

	/**
	 * Creates a queue.
	 * @param group its consumer group
	 * @param sources topics it subscribes to, or one pattern
	 * @param overrides how its consumers differ from those of the application
	 * @param runtime components shared by all queues
	 */
	public Queue(QueueSettings settings, String group, List<String> sources, ConsumerOverrides overrides,
			QueueRuntime runtime) {
		this.settings = settings;
		this.group = group;
		this.runtime = runtime;
		this.cluster = new ClusterLink(() -> runtime.clusters().of(overrides));
		this.time = new TimeWithSkew(runtime.time(), () -> this.cluster.get().clock());
		this.findings = new ActiveFindings(settings.id(), runtime.time());
		this.lifecycle = new QueueLifecycle(settings.id(), group, () -> lanes().stop(), runtime);
		SideTopics sideTopics = new SideTopics(settings.retry().sideTopic(), (topic) -> topics().consumes(topic));
		ClusterAccess access = runtime.accessTo(this.cluster, QueueTopics.checks(this::topics, this::cluster));
		KafkaCopyWriter copyWriter = runtime.newCopyWriter(settings, group,
				(delivery) -> lanes().admission().deadLetterOf(delivery), sideTopics::markWritten, access, this.time);
		NeighbourRule neighbours = new NeighbourRule(group, (source) -> this.events.firstRecordOf(source));
		this.lanes = new QueueLanes(settings, group, sideTopics, neighbours, runtime, this.time, copyWriter,
				() -> consumers().wakeAll(), () -> consumers().share(), this.lifecycle::fail);
		this.topics = new QueueTopics(settings, sources, sideTopics, neighbours, this.lanes, this.lifecycle::fail);
		this.consumers = new Consumers(settings, this.lanes, this.topics, runtime, new Consumers.Links(group, this.time,
				access, this.findings, this.lifecycle::isOutOfMemory, this::events));
		this.figures = new QueueFigures(this.lanes, this.consumers, settings, this.time);
		this.servedLanes = settings.lanes().served().isEmpty() ? List.of()
				: IntStream.range(0, this.lanes.engines().size())
					.mapToObj((index) -> new QueueLane(this.consumers, this.lanes.engines().get(index), index))
					.toList();
	}

	/**
	 * Consumers with a {@code group.instance.id}.
	 */
	public StaticMembers staticMembers() {
		return this.lifecycle.staticMembers();
	}

	/**
	 * Sets the container that polls for the queue. If the queue is balanced between
	 * instances, the container forces a rebalance whenever the queue must move. Call
	 * once, before the container starts.
	 * @param minBytes {@code fetch.min.bytes} of its consumers
	 */
	public void bind(MessageListenerContainer listenerContainer, int minBytes) {
		this.fetchMinBytes = minBytes;
		this.topics.bind(listenerContainer.getContainerProperties().getTopicPattern());
		this.lifecycle.bind(listenerContainer);
		GroupMembership membership = this.runtime.spread().membership(id());
		if (membership != null) {
			membership.onMove(() -> {
				if (listenerContainer.isRunning()) {
					listenerContainer.enforceRebalance();
				}
			});
		}
	}

	/**
	 * Lets no record expire before the brokers' time is known, because this host's clock
	 * may be ahead. So that old records do not run meanwhile, the queue stays out of its
	 * group while it is about to learn that time, for at most 30 seconds. Call it before
	 * the container starts.
	 */
	public void expireOnlyByBrokerClock(BooleanSupplier mayLearnClock) {
		BooleanSupplier isKnown = () -> cluster().clock().isKnown();
		maxAgeRules().forEach((rule) -> rule.requireClock(isKnown));
		this.consumers.awaitClockWhile(() -> !isKnown.getAsBoolean() && mayLearnClock.getAsBoolean());
	}

	/** Whether any of its lanes has a {@code max-age}. */
	public boolean hasMaxAge() {
		return maxAgeRules().findAny().isPresent();
	}

	private Stream<MaxAgeRule> maxAgeRules() {
		return engines().stream().flatMap((engine) -> Stream.ofNullable(engine.parts().maxAge()));
	}

	/** How long checks should wait, so that the queues of the process start quickly. */
	public Duration untilFirstRecords() {
		return this.runtime.untilFirstRecords();
	}

	/** Whether the queue was ever started. */
	public boolean isStarted() {
		return this.lifecycle.isStarted();
	}

	/**
	 * Starts the workers. Called before the container starts.
	 */
	public void starting() {
		this.lifecycle.starting();
		this.topics.starting();
		this.cluster.update();
		pausesAndLimits().starting();
		this.events.topicsChanged();
		this.lanes.start();
		LOGGER.info(
				"Queue '{}' starting: group '{}', up to {} records in flight on {} threads{}{}{}; ordering: {}; Queue Starter {}",
				id(), this.group, configuredLimits().maxInFlight(), this.settings.isVirtual() ? "virtual" : "platform",
				this.settings.lanes().summary(),
				this.settings.isLoweredByPool("dispatch.max-in-flight")
						? "; each record holds a database connection, so the size of the pool lowers dispatch.max-in-flight"
						: "",
				(this.lanes.bytes().limit() < this.settings.limits().bytes())
						? "; its share of the heap lowers buffer.max-size to " + this.lanes.bytes().limit() / 1024
								+ "KB"
						: "",
				this.settings.properties().ordering().name().toLowerCase(Locale.ROOT), StarterRelease.NAME);
	}

	/**
	 * Creates a consumer for the listener container.
	 * @param members creates its Kafka consumer, and another one if that must be replaced
	 * @param readers creates further consumers with its settings
	 * @param reset where partitions without a committed offset start
	 */
	public Consumer<byte[], byte[]> createConsumer(Supplier<Consumer<byte[], byte[]>> members, Readers readers,
			OffsetReset reset) {
		return new ConsumerProxyHandler(() -> this.consumers.add(members.get(), readers, new ConsumerSignal(), reset))
			.proxy();
	}

	/**
	 * The isolation level of the queue's consumers. Whatever else reads its topics must
	 * use it, too.
	 */
	public IsolationLevel isolation() {
		return this.isolation;
	}

	public void setIsolation(IsolationLevel level) {
		this.isolation = level;
	}

	/**
	 * The {@code session.timeout.ms} of the application, or else Kafka's default. Members
	 * of the queue's groups fall back to it if the broker refuses their own choice.
	 */
	public Duration configuredSession() {
		return this.configuredSession;
	}

	public void setConfiguredSession(Duration timeout) {
		this.configuredSession = timeout;
	}

	/**
	 * Closes the components that do not stop with the container.
	 */
	public void close() {
		this.isClosed = true;
		this.findings.close();
		this.lanes.close();
		this.runtime.shares().remove(this.lanes.heapShare());
	}

	/** Removes the circuit breakers of a closed queue, except those that others use. */
	public void releaseBreakers(Set<String> used) {
		engines().forEach((engine) -> engine.circuits().release(used));
	}

	/**
	 * Whether the queue has ended for good, because it was removed or the application has
	 * stopped.
	 */
	public boolean isClosed() {
		return this.isClosed;
	}

	/**
	 * The limits of the queue without changes by operators.
	 */
	public Limits configuredLimits() {
		return Limits.of(this.settings, this.runtime.shares(), engines().get(0).concurrency());
	}

	/**
	 * Applies the settings of the container of an adopted listener, before it starts.
	 * @param context runs a worker on the calling thread, in the context that the
	 * listener expects
	 */
	public void followContainer(int concurrency, Executor context) {
		engines().forEach((engine) -> engine.followContainer(concurrency, context));
	}

	/** Stops the queue. Unsettled records are delivered again. */
	public void fail(Throwable error) {
		this.lifecycle.fail(error);
	}

	/**
	 * Topics that the queue reads and writes.
	 */
	public QueueTopics topics() {
		return this.topics;
	}

	public QueueLanes lanes() {
		return this.lanes;
	}

	public Consumers consumers() {
		return this.consumers;
	}

	/** Counts, limits and problems of this instance, for operators. */
	public QueueFigures figures() {
		return this.figures;
	}

	/**
	 * Partitions assigned to this instance.
	 * @return a snapshot
	 */
	public List<PartitionView> partitions() {
		return this.consumers.partitions();
	}

	/** Polled and unsettled records of this instance, with one element per partition. */
	public List<OpenRecords> records() {
		return this.consumers.records();
	}

	/** Those of one partition, or null unless this instance has it. */
	public @Nullable OpenRecords recordsOf(TopicPartition partition) {
		return records().stream().filter((records) -> records.partition().equals(partition)).findAny().orElse(null);
	}

	/**
	 * Outcomes of the attempts so far.
	 */
	public Outcomes outcomes() {
		return this.lanes.outcomes();
	}

	/**
	 * Writes records to dead-letter, side and forward topics.
	 */
	public KafkaCopyWriter copyWriter() {
		return this.lanes.copyWriter();
	}

	/**
	 * Engines of the lanes that this instance serves, in index order. A queue without
	 * lanes has one.
	 */
	public List<LaneEngine> engines() {
		return this.lanes.engines();
	}

	/** How the latest records have ended. */
	public RecordJournal journal() {
		return copyWriter().journal();
	}

	/**
	 * Dead-letters all records of this instance that wait for the end of an outage pause,
	 * and returns their number.
	 * @param dryRun whether to only count them
	 */
	public int deadLetterPaused(boolean dryRun) {
		return this.lanes.sum((engine) -> engine.settler().interventions().deadLetterPaused(dryRun));
	}

	public TimeSource time() {
		return this.time;
	}

	public Randomness randomness() {
		return this.runtime.randomness();
	}

	public String id() {
		return this.settings.id();
	}

	public String group() {
		return this.group;
	}

	/**
	 * Settings in effect.
	 */
	public QueueSettings settings() {
		return this.settings;
	}

	/**
	 * The rule by which the records of a lane get the id that handlers and the inbox use
	 * to recognize a repeat. The rule has the lane's name only if the consumer group
	 * alone does not identify the lane.
	 */
	public IdentityRule identities(String lane) {
		return new IdentityRule(this.group,
				this.settings.readsLetters() ? IdentityRule.LETTER
						: Objects.requireNonNullElse(this.settings.inbox(), IdentityRule.RECORD),
				this.settings.lanes().isImplied(lane) ? "" : lane);
	}

	public PausesAndLimits pausesAndLimits() {
		return this.consumers.pauses();
	}

	/**
	 * Sets the listener for the queue's events. Call it once, before the queue starts.
	 */
	public void setEvents(QueueEvents control) {
		this.events = control;
	}

	public QueueEvents events() {
		return this.events;
	}

	/**
	 * The cluster that the queue reads from.
	 * @return the cluster, which may change when the queue starts
	 */
	public KafkaCluster cluster() {
		return this.cluster.get();
	}

	/**
	 * The findings that checks have reported for this queue, such as a missing permission
	 * or failing records.
	 */
	public ActiveFindings findings() {
		return this.findings;
	}

	/**
	 * The state on this instance. A running queue counts as paused if it is paused as a
	 * whole, or if all its lanes are in an outage pause.
	 */
	public QueueState state() {
		QueueState state = this.lifecycle.state(this.consumers);
		boolean paused = figures().isPausedByOutage() || pausesAndLimits().isPaused("");
		return (state == QueueState.RUNNING && paused) ? QueueState.PAUSED : state;
	}

	/**
	 * Why the queue failed or cannot join its consumer group.
	 * @return the error, or {@code null}
	 */
	public @Nullable Throwable failure() {
		return this.lifecycle.failure();
	}

	/**
	 * Data that a broker waits for before it answers a fetch.
	 * @return {@code fetch.min.bytes} of the consumers
	 */
	public int fetchMinBytes() {
		return this.fetchMinBytes;
	}

	/**
	 * Lanes that this instance serves, in index order.
	 * @return the lanes; empty if the queue has no lanes
	 */
	public List<QueueLane> servedLanes() {
		return this.servedLanes;
	}

}
