package io.queuestarter.benchmarks.compare;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.jspecify.annotations.Nullable;

/**
 * Polls, handles, and commits every half second. It tracks nothing, so a crash would lose
 * records. On its own thread it shows the limit for one thread; with a thread for each
 * record, the limit of handlers that wait.
 */
final class RawLoop implements Arm {

	private static final Duration POLL = Duration.ofMillis(100);

	private static final long COMMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private final boolean hasThreads;

	RawLoop(boolean hasThreads) {
		this.hasThreads = hasThreads;
	}

	@Override
	public Running start(Scenario scenario, Records records, Probe probe) {
		Consumer<byte[], byte[]> consumer = records.consumer();
		consumer.subscribe(List.of(records.topic()));
		Executor workers = this.hasThreads ? Workers.limited(scenario.inFlight()) : null;
		PollLoop loop = PollLoop.start("raw-loop", new Turns(consumer, probe, workers), consumer::close);
		return new Running() {

			@Override
			public boolean isCommitted() {
				return records.isCommitted();
			}

			@Override
			public void close() {
				loop.stop();
			}

		};
	}

	private static final class Turns implements PollLoop.Turn {

		private final Consumer<byte[], byte[]> consumer;

		private final Probe probe;

		private final @Nullable Executor workers;

		private long committedNanos = System.nanoTime();

		private boolean uncommitted;

		Turns(Consumer<byte[], byte[]> consumer, Probe probe, @Nullable Executor workers) {
			this.workers = workers;
			this.consumer = consumer;
			this.probe = probe;
		}

		@Override
		public void run() throws InterruptedException {
			ConsumerRecords<byte[], byte[]> polled = this.consumer.poll(POLL);
			for (ConsumerRecord<byte[], byte[]> record : polled) {
				if (this.workers != null) {
					this.workers.execute(() -> this.probe.handleToEnd(record.value()));
				}
				else {
					this.probe.handle(record.value());
				}
			}
			this.uncommitted |= !polled.isEmpty();
			if (this.uncommitted && System.nanoTime() - this.committedNanos >= COMMIT_NANOS) {
				this.consumer.commitAsync(null);
				this.committedNanos = System.nanoTime();
				this.uncommitted = false;
			}
		}

	}

}
