package io.queuestarter.benchmarks.compare;

import java.time.Duration;
import java.util.List;

import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.kafka.receiver.KafkaReceiver;
import reactor.kafka.receiver.ReceiverOptions;

/**
 * Reactor Kafka, with commits out of order, so that it loses nothing in a crash. It
 * commits as often as the queue.
 */
final class ReactorArm implements Arm {

	/**
	 * Records that may be finished beyond the first unfinished one; the queue has no
	 * limit.
	 */
	private static final int DEFERRED = 1_000_000;

	@Override
	public Running start(Scenario scenario, Records records, Probe probe) {
		ReceiverOptions<byte[], byte[]> options = ReceiverOptions.<byte[], byte[]>create(records.configuration())
			.maxDeferredCommits(DEFERRED)
			.commitInterval(Duration.ofMillis(500))
			.subscription(List.of(records.topic()));
		Scheduler scheduler = Schedulers.fromExecutor(Workers.UNLIMITED);
		Disposable subscription = KafkaReceiver.create(options).receive().flatMap((record) -> Mono.fromRunnable(() -> {
			probe.handleToEnd(record.value());
			record.receiverOffset().acknowledge();
		}).subscribeOn(scheduler), scenario.inFlight()).subscribe();
		return new Running() {

			@Override
			public boolean isCommitted() {
				return records.isCommitted();
			}

			@Override
			public void close() {
				subscription.dispose();
			}

		};
	}

}
