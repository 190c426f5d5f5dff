package io.queuestarter.sample.demo;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.QueueMonitor;
import io.queuestarter.QueueSnapshot;
import io.queuestarter.sample.demo.Traffic.Load;

/**
 * Runs one listener and its traffic at a time.
 */
@DemoComponent
final class Stage {

	private final KafkaListenerEndpointRegistry listeners;

	private final QueueMonitor queues;

	private final Cluster cluster;

	private final Providers providers;

	private final Traffic traffic;

	private final DemoProperties demo;

	Stage(KafkaListenerEndpointRegistry listeners, QueueMonitor queues, Cluster cluster, Providers providers,
			Traffic traffic, DemoProperties demo) {
		this.listeners = listeners;
		this.queues = queues;
		this.cluster = cluster;
		this.providers = providers;
		this.traffic = traffic;
		this.demo = demo;
	}

	/**
	 * Starts a listener at the end of its topic, with healthy providers. The first trips
	 * are a warm-up and not counted.
	 */
	Run open(Design design) throws InterruptedException {
		this.providers.calm(this.demo.fast());
		this.cluster.skipToEnd(design);
		container(design).start();
		Tally warmUp = this.providers.newTally();
		this.traffic.start(design, warmUp, usual());
		await(() -> warmUp.charged() > 0, design);
		this.traffic.stop();
		await(() -> warmUp.waiting() == 0, design);
		return restart(design, this.cluster.end(design.topic()));
	}

	private void await(BooleanSupplier condition, Design design) throws InterruptedException {
		long deadline = System.nanoTime() + this.demo.patience().toNanos();
		while (!condition.getAsBoolean()) {
			if (System.nanoTime() > deadline) {
				throw new IllegalStateException("Listener '%s' charged nothing within %d s".formatted(design.listener(),
						this.demo.patience().toSeconds()));
			}
			TimeUnit.MILLISECONDS.sleep(20);
		}
	}

	private Load usual() {
		return new Load(this.demo.rate(), 0);
	}

	/** Starts a new count at an offset. The listener keeps running. */
	Run restart(Design design, long start) {
		return restart(design, start, usual());
	}

	/**
	 * Starts a new count at an offset, with the given load. The listener keeps running.
	 */
	Run restart(Design design, long start, Load load) {
		Tally tally = this.providers.newTally();
		this.traffic.start(design, tally, load);
		return new Run(design, start, tally,
				() -> (design == Design.QUEUE) ? progressOfQueue() : progress(design, start, tally),
				(cents) -> this.traffic.slipIn(design, tally, cents));
	}

	/** {@code /actuator/queues} shows the same. */
	private Progress progressOfQueue() {
		QueueSnapshot queue = this.queues.find(Design.QUEUE.listener()).orElseThrow();
		return queue.partitions()
			.stream()
			.findFirst()
			.map((partition) -> new Progress(partition.committed(), partition.watermark(), partition.settledAbove(),
					this.providers.running(), partition.headAge(), queue.deadLettered()))
			.orElseGet(() -> new Progress(-1, -1, 0, this.providers.running(), Duration.ZERO, queue.deadLettered()));
	}

	/** Of a plain listener only the committed offset is known; the rest is counted. */
	private Progress progress(Design design, long start, Tally tally) {
		long committed = this.cluster.committed(design);
		long above = Math.max(0, tally.charged() - (committed - start));
		return new Progress(committed, committed, above, this.providers.running(), tally.oldestAge(Instant.now()), 0);
	}

	/** Changes the traffic and keeps the count. */
	void send(Run run, Load load) {
		this.traffic.start(run.design(), run.tally(), load);
	}

	/** Stops the traffic. The listener keeps running. */
	void silence() {
		this.traffic.stop();
	}

	/** Stops traffic and listener. Calls in progress are answered at once. */
	void close(Design design) {
		this.traffic.stop();
		this.providers.calm(this.demo.fast());
		container(design).stop();
	}

	private MessageListenerContainer container(Design design) {
		return Objects.requireNonNull(this.listeners.getListenerContainer(design.listener()));
	}

}
