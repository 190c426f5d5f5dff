package io.queuestarter.queue;

import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueCircuitKey;
import io.queuestarter.cluster.ClusterLink;
import io.queuestarter.cluster.Clusters;
import io.queuestarter.cluster.CopyProducers;
import io.queuestarter.crash.Solo;
import io.queuestarter.deadletter.DeadLetterPublisher;
import io.queuestarter.deadletter.DeadLetterSettings;
import io.queuestarter.deadletter.DeadLetterTopics;
import io.queuestarter.deadletter.Destination;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.outage.Circuits;
import io.queuestarter.spread.Spread;
import io.queuestarter.thread.QueueThreads;

/**
 * Shared by all queues of an application: timer, Kafka clients and circuit breaker
 * registry. <em>Thread-safe.</em>
 */
public final class QueueRuntime implements AutoCloseable {

	private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);

	private static final Duration MAX_PAUSE = Duration.ofSeconds(30);

	private final TimeSource time;

	private final QueueThreads threads;

	private final ScheduledExecutorService timer;

	private final BiFunction<QueueSettings, Boolean, WorkerThreads> workers;

	private final Clusters clusters;

	/** Replaces the cluster in a simulation, otherwise null. */
	private final @Nullable CopyProducers simulated;

	/** By purpose. */
	private final Map<String, Chores> chores = new ConcurrentHashMap<>();

	private final TopicCatalog catalog = new TopicCatalog();

	private final Solo solo = new Solo();

	private final Turnstile turnstile = new Turnstile(Runtime.getRuntime().availableProcessors(), System::nanoTime);

	private final HeapShares shares = new HeapShares(Runtime.getRuntime().maxMemory());

	private final Spread spread = new Spread(UUID.randomUUID().toString());

	private final Supplier<CircuitBreakerRegistry> breakers;

	private final Supplier<@Nullable QueueCircuitKey> circuitKey;

	/**
	 * Creates a runtime.
	 * @param time time source
	 * @param threads creates the threads
	 * @param clusters clusters of the queues
	 * @param breakers registry of the circuit breakers
	 * @param circuitKey chooses the circuit breaker of a record, or {@code null} to use
	 * the settings
	 */
	public QueueRuntime(TimeSource time, QueueThreads threads, Clusters clusters,
			Supplier<CircuitBreakerRegistry> breakers, Supplier<@Nullable QueueCircuitKey> circuitKey) {
		this(time, threads, newTimer(threads), (settings, blocks) -> WorkerThreads.of(settings, blocks, threads),
				clusters, null, breakers, circuitKey);
	}

	QueueRuntime(TimeSource time, QueueThreads threads, ScheduledExecutorService timer,
			BiFunction<QueueSettings, Boolean, WorkerThreads> workers, Clusters clusters,
			@Nullable CopyProducers simulated, Supplier<CircuitBreakerRegistry> breakers,
			Supplier<@Nullable QueueCircuitKey> circuitKey) {
		this.time = time;
		this.threads = threads;
		this.timer = timer;
		this.workers = workers;
		this.breakers = breakers;
		this.circuitKey = circuitKey;
		this.clusters = clusters;
		this.simulated = simulated;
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

	ScheduledExecutorService timer() {
		return this.timer;
	}

	TopicCatalog catalog() {
		return this.catalog;
	}

	/** Null for a queue whose handler may block. */
	@Nullable Turnstile turnstile(QueueSettings settings) {
		return (hasBroker() && this.shares.includes(settings)) ? this.turnstile : null;
	}

	Solo solo() {
		return this.solo;
	}

	/**
	 * Memory of the queues that deliver to an endpoint.
	 * @return their shares
	 */
	public HeapShares shares() {
		return this.shares;
	}

	/**
	 * Placement of the queues that deliver to an endpoint.
	 * @return their seats
	 */
	public Spread spread() {
		return this.spread;
	}

	/**
	 * Whether there is a broker to ask.
	 * @return {@code false} in a simulation
	 */
	public boolean hasBroker() {
		return this.simulated == null;
	}

	/**
	 * Clusters of the queues.
	 * @return the clusters
	 */
	public Clusters clusters() {
		return this.clusters;
	}

	/**
	 * Threads for background work. Work for one purpose never waits for that of another.
	 * @param purpose part of the threads' names
	 * @return the threads, which end with this runtime
	 */
	public Chores chores(String purpose) {
		return this.chores.computeIfAbsent(purpose,
				(key) -> new Chores(this.threads.numbered("queue-" + purpose + "-"), this.timer));
	}

	Circuits circuits(QueueSettings settings) {
		QueueCircuitKey key = this.circuitKey.get();
		return new Circuits(settings.outage(), this.breakers.get(),
				(key != null) ? (record) -> key.keyOf(settings.id(), record) : null, this.time::nanoTime);
	}

	WorkerThreads workers(QueueSettings settings) {
		return this.workers.apply(settings, !this.shares.includes(settings));
	}

	DeadLetterPublisher deadLetters(QueueSettings settings, String group,
			Function<Delivery, @Nullable Destination> fallback, Consumer<String> written, ClusterLink cluster,
			DeadLetterTopics topics) {
		return new DeadLetterPublisher(
				new DeadLetterSettings(settings.id(), group, fallback, written,
						settings.properties().dlq().onTooLarge(), FIRST_PAUSE, MAX_PAUSE),
				(this.simulated != null) ? this.simulated : cluster, hasBroker() ? topics : DeadLetterTopics.NONE,
				this.time::nanoTime, this.threads, hasBroker() ? null : this.timer);
	}

	/**
	 * Closes the threads and the clients. Call after the containers have stopped.
	 */
	@Override
	public void close() {
		this.chores.values().forEach(Chores::close);
		this.timer.shutdownNow();
		this.clusters.close();
	}

}
