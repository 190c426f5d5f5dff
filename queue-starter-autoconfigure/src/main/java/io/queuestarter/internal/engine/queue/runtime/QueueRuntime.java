package io.queuestarter.internal.engine.queue.runtime;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.QueueCircuitKey;
import io.queuestarter.QueueTenantRate;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClusterLink;
import io.queuestarter.internal.base.cluster.Clusters;
import io.queuestarter.internal.base.context.Clones;
import io.queuestarter.internal.base.repeatable.Randomness;
import io.queuestarter.internal.base.thread.BackgroundScheduler;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.admission.FreezeDetector;
import io.queuestarter.internal.engine.consumer.client.PollBudget;
import io.queuestarter.internal.engine.copies.CopySettings;
import io.queuestarter.internal.engine.copies.CopyTopics;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.KafkaCopyWriter;
import io.queuestarter.internal.engine.crash.SuspectLock;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.queue.limits.HeapShares;
import io.queuestarter.internal.engine.queue.runtime.cpu.LaneGate;
import io.queuestarter.internal.engine.queue.runtime.cpu.ProcessorWatch;
import io.queuestarter.internal.engine.queue.runtime.cpu.WatchedLane;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.spread.Spread;

/**
 * The components that all queues of an application share, such as the clock, the timer,
 * the Kafka clients and the circuit breaker registry. It also creates the workers,
 * circuit breakers and copy writer of each queue, so that tests can replace threads and
 * cluster in one class. <em>Push queues</em> deliver to an endpoint; a process may have
 * hundreds, so they take turns on the processors. <em>Thread-safe.</em>
 */
public class QueueRuntime implements AutoCloseable {

	/** First delay before a failed write of a copy is tried again. */
	private static final Duration FIRST_COPY_BACKOFF = Duration.ofSeconds(1);

	private static final Duration MAX_COPY_BACKOFF = Duration.ofSeconds(30);

	private final TimeSource time;

	private final QueueThreads threads;

	private final ScheduledExecutorService timer;

	/** Has no other work, because a late tick would look like a freeze. */
	private final ScheduledExecutorService freezeTimer;

	private final SingletonSupplier<FreezeDetector> freezeDetector;

	private final PollBudget pollBudget;

	private final Clusters clusters;

	private final SuspectLock suspectLock = new SuspectLock();

	private final CpuLimiter cpuLimiter;

	private final ProcessorWatch processorWatch;

	private final StartingQueues starting;

	private final HeapShares shares;

	private final Spread spread;

	private final Supplier<CircuitBreakerRegistry> breakers;

	private final Supplier<@Nullable QueueCircuitKey> circuitKey;

	/** Volatile; set before the first queue is created. */
	private volatile Supplier<@Nullable QueueTenantRate> tenantRate = () -> null;

	/**
	 * Creates a runtime.
	 * @param clusters also has the clock, and creates the threads
	 * @param breakers provides the registry of circuit breakers
	 * @param circuitKey provides the application's circuit key, or {@code null} to use
	 * the settings
	 */
	public QueueRuntime(Clusters clusters, Supplier<CircuitBreakerRegistry> breakers,
			Supplier<@Nullable QueueCircuitKey> circuitKey) {
		this(clusters, (name) -> newTimer(clusters.clients().threads(), name), Runtime.getRuntime().maxMemory(),
				breakers, circuitKey);
	}

	QueueRuntime(Clusters clusters, Function<String, ScheduledExecutorService> timers, long heapBytes,
			Supplier<CircuitBreakerRegistry> breakers, Supplier<@Nullable QueueCircuitKey> circuitKey) {
		this.time = clusters.clients().time();
		this.threads = clusters.clients().threads();
		this.timer = timers.apply("queue-timer");
		this.freezeTimer = timers.apply("queue-freezes");
		this.freezeDetector = SingletonSupplier.of(() -> WorkerThreads.watchFreezes(this.freezeTimer, this.time));
		this.shares = new HeapShares(heapBytes);
		this.breakers = breakers;
		this.circuitKey = circuitKey;
		this.clusters = clusters;
		this.spread = new Spread(clusters.clients().randomness().newId());
		this.starting = new StartingQueues(this.time::nanoTime);
		int processors = Runtime.getRuntime().availableProcessors();
		this.pollBudget = new PollBudget(processors);
		this.cpuLimiter = new CpuLimiter(processors, this.time::nanoTime);
		this.processorWatch = new ProcessorWatch(processors, this.time::nanoTime,
				this.threads.named("queue-processors"));
	}

	private static ScheduledExecutorService newTimer(QueueThreads threads, String name) {
		ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, threads.named(name));
		timer.setRemoveOnCancelPolicy(true);
		return timer;
	}

	public TimeSource time() {
		return this.time;
	}

	public QueueThreads threads() {
		return this.threads;
	}

	public Randomness randomness() {
		return this.clusters.clients().randomness();
	}

	public ScheduledExecutorService timer() {
		return this.timer;
	}

	public FreezeDetector freezeDetector() {
		return this.freezeDetector.obtain();
	}

	public PollBudget pollBudget() {
		return this.pollBudget;
	}

	/**
	 * Reserves processors for urgent work while push queues are busy. Run the result to
	 * give them back.
	 */
	public Runnable reserveProcessors() {
		return this.cpuLimiter.reserve();
	}

	/**
	 * The limiter for the workers of a push queue. Null for any other queue, because its
	 * handler may block.
	 */
	public @Nullable CpuLimiter cpuLimiter(QueueSettings settings) {
		return this.shares.isPushQueue(settings) ? this.cpuLimiter : null;
	}

	/**
	 * Limits the computing calls of a lane. Null for a push queue, which runs no handler
	 * of the application.
	 */
	public @Nullable LaneGate newGate(QueueSettings settings, WatchedLane lane) {
		return this.shares.isPushQueue(settings) ? null : this.processorWatch.add(lane);
	}

	/**
	 * Notes a new consumer. Returns a condition that is true while the consumer should
	 * delay its first poll, because many push queues are still starting.
	 */
	public BooleanSupplier addConsumer(QueueSettings settings) {
		BooleanSupplier othersStart = this.starting.addConsumer();
		return this.shares.isOneOfManyPushQueues(settings) ? othersStart : () -> false;
	}

	/** The estimated time until the queues that are starting have their first records. */
	public Duration untilFirstRecords() {
		return this.starting.untilFirstRecords(shares().queueCount());
	}

	/**
	 * Lets a record that may have crashed the process run while no other such record
	 * does.
	 */
	public SuspectLock suspectLock() {
		return this.suspectLock;
	}

	/** Divides the heap among the queues. */
	public HeapShares shares() {
		return this.shares;
	}

	/** Balances the queues between the instances. */
	public Spread spread() {
		return this.spread;
	}

	public Clusters clusters() {
		return this.clusters;
	}

	public BackgroundScheduler newScheduler() {
		return new BackgroundScheduler(this.timer, this.threads);
	}

	public ClusterAccess accessTo(ClusterLink cluster, CopyTopics targets) {
		return new ClusterAccess(() -> cluster.get().producers(), targets,
				(names) -> cluster.get().topics().requestDescriptions(names),
				(group) -> cluster.get().groups().requestDescription(group));
	}

	/**
	 * The executor that writes the copies of all queues in tests, or null if each queue
	 * has its own threads for that.
	 */
	@Nullable ScheduledExecutorService sharedWriter() {
		return null;
	}

	public Circuits circuits(QueueSettings settings) {
		QueueCircuitKey key = this.circuitKey.get();
		return new Circuits(settings.outage(), this.breakers.get(),
				(key != null) ? (record) -> key.keyOf(settings.id(), Clones.of(record)) : null, this.time);
	}

	/** Sets what provides the application's bean. Call it before a queue is created. */
	public void setTenantRate(Supplier<@Nullable QueueTenantRate> bean) {
		this.tenantRate = bean;
	}

	/** The application's bean, or null. */
	public @Nullable QueueTenantRate tenantRate() {
		return this.tenantRate.get();
	}

	/** Runs each task of a queue that may block on a thread of its own. */
	public Executor threadPerTask(String name) {
		return (task) -> this.threads.create(name, task).start();
	}

	public WorkerThreads workers(QueueSettings settings) {
		return WorkerThreads.of(settings, !this.shares.isPushQueue(settings), this.threads);
	}

	/**
	 * Creates the writer of a queue's copies.
	 * @param fallback returns where a record goes if a side or forward topic refuses it,
	 * or null if there is no such topic
	 * @param written called with the name of a side or schedule topic after a record was
	 * written to it
	 */
	public KafkaCopyWriter newCopyWriter(QueueSettings settings, String group,
			Function<Delivery, @Nullable Destination> fallback, Consumer<String> written, ClusterAccess cluster,
			TimeSource clock) {
		return new KafkaCopyWriter(
				new CopySettings(settings.id(), group, fallback, written, settings.properties().dlq().onTooLarge(),
						settings.properties().dlq().exceptionDetails(), FIRST_COPY_BACKOFF, MAX_COPY_BACKOFF),
				cluster.producers(), cluster.targets(), clock, this.threads, sharedWriter());
	}

	/**
	 * Closes the threads and the clients. Call after the containers have stopped.
	 */
	@Override
	public void close() {
		this.timer.shutdownNow();
		this.freezeTimer.shutdownNow();
		this.processorWatch.close();
		this.clusters.close();
	}

}
