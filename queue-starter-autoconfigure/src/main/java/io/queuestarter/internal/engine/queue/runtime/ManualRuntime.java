package io.queuestarter.internal.engine.queue.runtime;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.QueueCircuitKey;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClientFactory;
import io.queuestarter.internal.base.cluster.ClusterLink;
import io.queuestarter.internal.base.cluster.Clusters;
import io.queuestarter.internal.base.cluster.CopyProducers;
import io.queuestarter.internal.base.thread.BackgroundScheduler;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.copies.CopyTopics;
import io.queuestarter.internal.engine.queue.runtime.cpu.LaneGate;
import io.queuestarter.internal.engine.queue.runtime.cpu.WatchedLane;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;

/**
 * A runtime without threads, for tests: the test moves the clock, and runs the timer and
 * the workers. Its limits do not depend on the JVM's heap.
 */
public class ManualRuntime extends QueueRuntime {

	private final Executor workers;

	public ManualRuntime(ClientFactory clients, ScheduledExecutorService timer, Executor workers,
			@Nullable QueueCircuitKey circuitKey) {
		super(new Clusters(Map::of, Map::of, clients), (name) -> timer, Long.MAX_VALUE,
				SingletonSupplier.of(CircuitBreakerRegistry.ofDefaults())::obtain, () -> circuitKey);
		this.workers = workers;
	}

	/** Creates a runtime for the engine alone, which sends no administrative request. */
	public static QueueRuntime withoutCluster(TimeSource time, ScheduledExecutorService timer, Executor workers,
			CopyProducers producers) {
		return new ManualRuntime(new ClientFactory(QueueThreads.SHARED, time), timer, workers, null) {

			@Override
			public ClusterAccess accessTo(ClusterLink cluster, CopyTopics targets) {
				return new ClusterAccess(() -> producers, CopyTopics.NONE, null, (group) -> new CompletableFuture<>());
			}

			/** Recurring questions would look like the work of handlers. */
			@Override
			public Executor threadPerTask(String name) {
				return timer();
			}

		};
	}

	@Override
	public BackgroundScheduler newScheduler() {
		return new BackgroundScheduler(timer(), (name) -> timer());
	}

	@Override
	public Executor threadPerTask(String name) {
		return this.workers;
	}

	@Override
	public WorkerThreads workers(QueueSettings settings) {
		return new WorkerThreads(this.workers, timer(), () -> {
		});
	}

	@Override
	public @Nullable CpuLimiter cpuLimiter(QueueSettings settings) {
		return null;
	}

	@Override
	public @Nullable LaneGate newGate(QueueSettings settings, WatchedLane lane) {
		return null;
	}

	@Override
	ScheduledExecutorService sharedWriter() {
		return timer();
	}

}
