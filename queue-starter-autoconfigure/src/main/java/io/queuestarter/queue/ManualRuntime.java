package io.queuestarter.queue;

import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.cluster.ClientFactory;
import io.queuestarter.cluster.ClusterLink;
import io.queuestarter.cluster.Clusters;
import io.queuestarter.cluster.CopyProducers;
import io.queuestarter.deadletter.DeadLetterTopics;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.thread.BackgroundScheduler;
import io.queuestarter.thread.QueueThreads;

/**
 * A runtime without threads, for tests: the test moves the clock, and runs the timer and
 * the workers.
 */
public class ManualRuntime extends QueueRuntime {

	private final Executor workers;

	public ManualRuntime(ClientFactory clients, ScheduledExecutorService timer, Executor workers) {
		super(new Clusters(Map::of, Map::of, clients), timer,
				SingletonSupplier.of(CircuitBreakerRegistry.ofDefaults())::obtain, () -> null);
		this.workers = workers;
	}

	/** Creates a runtime for the engine alone, which sends no administrative request. */
	public static QueueRuntime withoutCluster(TimeSource time, ScheduledExecutorService timer, Executor workers,
			CopyProducers producers) {
		return new ManualRuntime(new ClientFactory(QueueThreads.SHARED, time), timer, workers) {

			@Override
			ClusterAccess accessTo(ClusterLink cluster, DeadLetterTopics targets) {
				return new ClusterAccess(producers, DeadLetterTopics.NONE, null);
			}

		};
	}

	@Override
	public BackgroundScheduler newScheduler() {
		return new BackgroundScheduler(timer(), (name) -> timer());
	}

	@Override
	WorkerThreads workers(QueueSettings settings) {
		return new WorkerThreads(this.workers, timer(), () -> {
		});
	}

	@Override
	@Nullable Turnstile turnstile(QueueSettings settings) {
		return null;
	}

	@Override
	ScheduledExecutorService sharedWriter() {
		return timer();
	}

}
