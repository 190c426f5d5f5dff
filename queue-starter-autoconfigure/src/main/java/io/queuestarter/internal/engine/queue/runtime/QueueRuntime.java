package io.queuestarter.internal.engine.queue.runtime;

import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueCircuitKey;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.cluster.ClusterLink;
import io.queuestarter.internal.base.cluster.Clusters;
import io.queuestarter.internal.base.repeatable.Randomness;
import io.queuestarter.internal.base.thread.BackgroundScheduler;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.crash.SuspectLock;
import io.queuestarter.internal.engine.deadletter.CopySettings;
import io.queuestarter.internal.engine.deadletter.CopyTopics;
import io.queuestarter.internal.engine.deadletter.Destination;
import io.queuestarter.internal.engine.deadletter.KafkaCopyWriter;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.queue.limits.HeapShares;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.spread.Spread;

/**
 * Shared by all queues of an application: timer, Kafka clients and circuit breaker
 * registry. <em>Thread-safe.</em>
 */
public class QueueRuntime implements AutoCloseable {

	private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);

	private static final Duration MAX_PAUSE = Duration.ofSeconds(30);

	private final TimeSource time;

	private final QueueThreads threads;

	private final ScheduledExecutorService timer;

	private final Clusters clusters;

	private final SuspectLock suspectLock = new SuspectLock();

	private final CpuLimiter cpuLimiter;

	private final StartingQueues starting;

	private final HeapShares shares;

	private final Spread spread;

	private final Supplier<CircuitBreakerRegistry> breakers;

	private final Supplier<@Nullable QueueCircuitKey> circuitKey;

	/**
	 * Creates a runtime.
	 * @param clusters also has the clock, and creates the threads
	 * @param breakers provides the registry of circuit breakers
	 * @param circuitKey provides the application's circuit key, or {@code null} to use
	 * the settings
	 */
	public QueueRuntime(Clusters clusters, Supplier<CircuitBreakerRegistry> breakers,
			Supplier<@Nullable QueueCircuitKey> circuitKey) {
		this(clusters, newTimer(clusters.clients().threads()), Runtime.getRuntime().maxMemory(), breakers, circuitKey);
	}

	QueueRuntime(Clusters clusters, ScheduledExecutorService timer, long heapBytes,
			Supplier<CircuitBreakerRegistry> breakers, Supplier<@Nullable QueueCircuitKey> circuitKey) {
		this.time = clusters.clients().time();
		this.threads = clusters.clients().threads();
		this.timer = timer;
		this.shares = new HeapShares(heapBytes);
		this.breakers = breakers;
		this.circuitKey = circuitKey;
		this.clusters = clusters;
		this.spread = new Spread(clusters.clients().randomness().newId());
		this.starting = new StartingQueues(this.time::nanoTime);
		this.cpuLimiter = new CpuLimiter(Runtime.getRuntime().availableProcessors(), this.time::nanoTime);
	}

	private static ScheduledExecutorService newTimer(QueueThreads threads) {
		ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, threads.named("queue-timer"));
		timer.setRemoveOnCancelPolicy(true);
		return timer;
	}

	/**
	 * Time source of all queues.
	 * @return the time source
	 */
	public TimeSource time() {
		return this.time;
	}

	/**
	 * Creates the threads of all queues.
	 * @return the factory
	 */
	public QueueThreads threads() {
		return this.threads;
	}

	public Randomness randomness() {
		return this.clusters.clients().randomness();
	}

	public ScheduledExecutorService timer() {
		return this.timer;
	}

	/**
	 * Makes room for urgent work beside busy push queues; see
	 * {@link CpuLimiter#reserve()}.
	 */
	public Runnable reserveProcessors() {
		return this.cpuLimiter.reserve();
	}

	/** Null for a queue whose handler may block. */
	public @Nullable CpuLimiter cpuLimiter(QueueSettings settings) {
		return this.shares.isPushQueue(settings) ? this.cpuLimiter : null;
	}

	/**
	 * Notes a new consumer. Returns the test of whether it should wait until further
	 * queues have started.
	 */
	public BooleanSupplier addConsumer(QueueSettings settings) {
		return this.shares.isOneOfManyPushQueues(settings) ? this.starting.addConsumer() : () -> false;
	}

	public SuspectLock suspectLock() {
		return this.suspectLock;
	}

	/**
	 * Memory of the queues.
	 * @return their shares
	 */
	public HeapShares shares() {
		return this.shares;
	}

	/**
	 * Placement of the queues that deliver to an endpoint.
	 * @return their memberships
	 */
	public Spread spread() {
		return this.spread;
	}

	/**
	 * Clusters of the queues.
	 * @return the clusters
	 */
	public Clusters clusters() {
		return this.clusters;
	}

	public BackgroundScheduler newScheduler() {
		return new BackgroundScheduler(this.timer, this.threads);
	}

	public ClusterAccess accessTo(ClusterLink cluster, CopyTopics targets) {
		return new ClusterAccess(cluster, targets, (names) -> cluster.get().topics().sight(names),
				(group) -> cluster.get().groups().requestDescription(group));
	}

	/** Writes the copies of all queues; null if each has threads for that. */
	@Nullable ScheduledExecutorService sharedWriter() {
		return null;
	}

	public Circuits circuits(QueueSettings settings) {
		QueueCircuitKey key = this.circuitKey.get();
		return new Circuits(settings.outage(), this.breakers.get(),
				(key != null) ? (record) -> key.keyOf(settings.id(), record) : null, this.time);
	}

	public WorkerThreads workers(QueueSettings settings) {
		return WorkerThreads.of(settings, !this.shares.isPushQueue(settings), this.threads);
	}

	public KafkaCopyWriter deadLetters(QueueSettings settings, String group,
			Function<Delivery, @Nullable Destination> fallback, Consumer<String> written, ClusterAccess cluster,
			TimeSource clock) {
		return new KafkaCopyWriter(
				new CopySettings(settings.id(), group, fallback, written, settings.properties().dlq().onTooLarge(),
						settings.properties().dlq().exceptionDetails(), FIRST_PAUSE, MAX_PAUSE),
				cluster.producers(), cluster.targets(), clock, this.threads, sharedWriter());
	}

	/**
	 * Closes the threads and the clients. Call after the containers have stopped.
	 */
	@Override
	public void close() {
		this.timer.shutdownNow();
		this.clusters.close();
	}

}
