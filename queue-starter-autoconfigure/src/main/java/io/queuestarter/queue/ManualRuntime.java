package io.queuestarter.queue;

import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;

import io.queuestarter.cluster.Clusters;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.thread.QueueThreads;

/**
 * A runtime without threads and brokers, for tests: the test moves the clock and runs the
 * workers.
 */
public final class ManualRuntime {

	private ManualRuntime() {
	}

	/**
	 * Creates a runtime.
	 * @param time where the time is read
	 * @param timer runs what is due
	 * @param workers run the handlers
	 * @param producers write the dead letters
	 * @return the runtime
	 */
	public static QueueRuntime of(TimeSource time, ScheduledExecutorService timer, Executor workers,
			DefaultKafkaProducerFactory<byte[], byte[]> producers) {
		CircuitBreakerRegistry breakers = CircuitBreakerRegistry.ofDefaults();
		return new QueueRuntime(time, QueueThreads.SHARED, timer,
				(settings, blocks) -> new WorkerThreads(workers, timer, (nanos) -> {
				}, () -> {
				}), new Clusters(Map::of, Map::of), (topic, compression) -> producers.createProducer(), () -> breakers,
				() -> null);
	}

}
