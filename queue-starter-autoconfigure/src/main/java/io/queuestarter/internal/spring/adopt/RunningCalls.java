package io.queuestarter.internal.spring.adopt;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;

/**
 * Tracks the running calls of a {@code @KafkaListener} that runs as a queue. In Spring
 * Kafka, a call occupies the consumer's thread. This class restores two effects of that:
 * a hanging call can be reported as a non-responsive consumer, and a rebalance listener
 * does not run during a call. <em>Thread-safe.</em>
 */
final class RunningCalls {

	/** Time for an interrupted call to return. */
	private static final long GRACE_SECONDS = 2;

	private final Map<Thread, Call> calls = new ConcurrentHashMap<>();

	/** Calls take the read lock, and a rebalance listener takes the write lock. */
	private final ReadWriteLock lock = new ReentrantReadWriteLock();

	void run(HandlerCall call, Runnable code) {
		this.lock.readLock().lock();
		try {
			this.calls.put(Thread.currentThread(), new Call(call, TimeSource.SYSTEM.nanoTime()));
			code.run();
		}
		finally {
			this.calls.remove(Thread.currentThread());
			this.lock.readLock().unlock();
		}
	}

	/** The age of the oldest call for one of the partitions, or 0. */
	long longestMillis(Collection<TopicPartition> partitions) {
		long now = TimeSource.SYSTEM.nanoTime();
		return this.calls.values()
			.stream()
			.filter((call) -> call.attempts().anyMatch((attempt) -> partitions.contains(attempt.delivery().source())))
			.mapToLong((call) -> TimeUnit.NANOSECONDS.toMillis(now - call.startedNanos()))
			.max()
			.orElse(0);
	}

	/**
	 * Wraps a rebalance listener, so that it waits for the running calls. A cooperative
	 * rebalance drains only the revoked partitions, but the listener may flush a buffer
	 * that calls for other partitions fill.
	 */
	ConsumerRebalanceListener betweenCalls(ConsumerRebalanceListener listener, Duration limit) {
		return new ConsumerRebalanceListener() {

			@Override
			public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
				runAlone(limit, () -> listener.onPartitionsAssigned(partitions));
			}

			@Override
			public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
				runAlone(limit, () -> listener.onPartitionsRevoked(partitions));
			}

			@Override
			public void onPartitionsLost(Collection<TopicPartition> partitions) {
				runAlone(limit, () -> listener.onPartitionsLost(partitions));
			}

		};
	}

	private void runAlone(Duration limit, Runnable callback) {
		boolean isLocked = awaitCalls(limit);
		try {
			callback.run();
		}
		finally {
			if (isLocked) {
				this.lock.writeLock().unlock();
			}
		}
	}

	/**
	 * Takes the write lock. Returns false without it after the limit, or if a call that
	 * was cancelled or has timed out does not return.
	 */
	private boolean awaitCalls(Duration limit) {
		long start = TimeSource.SYSTEM.nanoTime();
		try {
			while (true) {
				boolean isStuck = this.calls.values()
					.stream()
					.anyMatch((call) -> call.attempts().allMatch(Attempt::isCutOff));
				if (this.lock.writeLock().tryLock(GRACE_SECONDS, TimeUnit.SECONDS)) {
					return true;
				}
				if (isStuck || TimeSource.SYSTEM.nanoTime() - start > limit.toNanos()) {
					return false;
				}
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return false;
		}
	}

	private record Call(HandlerCall call, long startedNanos) {

		Stream<Attempt> attempts() {
			return this.call.attempts().stream();
		}

	}

}
