package io.queuestarter.internal.spring.adopt;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.ListenerExecutionFailedException;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.settle.ListenerDecisions;

/**
 * The records of a lane whose {@code @KafkaListener} method has returned, but that still
 * wait for its asynchronous result or an acknowledgement. They hold no slot. A success
 * settles the record. A failure is stored and the record is dispatched again, so that a
 * worker thread takes the failure and applies the error handler. <em>Thread-safe.</em>
 */
final class PendingResults {

	private final ListenerDecisions decisions;

	/**
	 * The most pending records: one poll for each consumer, as with Spring Kafka's
	 * container.
	 */
	private final long limit;

	@GuardedBy("this")
	private final Set<Attempt> pending = new LinkedHashSet<>();

	private final Map<Delivery, Throwable> failures = new ConcurrentHashMap<>();

	PendingResults(PlainListener plain, ListenerDecisions decisions) {
		this.decisions = decisions;
		this.limit = (long) plain.container().getConcurrency()
				* plain.intProperty(ConsumerConfig.MAX_POLL_RECORDS_CONFIG);
	}

	/**
	 * Whether the limit is reached. A listener with {@code asyncAcks} or asynchronous
	 * results is then not called until a pending record ends.
	 */
	synchronized boolean isFull() {
		return this.pending.size() >= this.limit;
	}

	/**
	 * Makes a record pending until the result completes. Does not block. If the result
	 * has succeeded already, the record is settled as usual when its call ends.
	 */
	void add(Attempt attempt, CompletableFuture<?> result) {
		if (result.isDone() && !result.isCompletedExceptionally()) {
			return;
		}
		synchronized (this) {
			this.pending.add(attempt);
		}
		this.decisions.awaitResult(attempt, () -> forget(attempt));
		((CompletionStage<?>) result).whenComplete((value, error) -> completed(attempt, error));
	}

	private void completed(Attempt attempt, @Nullable Throwable error) {
		synchronized (this) {
			if (!this.pending.remove(attempt)) {
				return;
			}
			if (error != null) {
				this.failures.put(attempt.delivery(), error);
			}
		}
		if (error == null) {
			this.decisions.succeededLater(attempt);
		}
		else {
			this.decisions.failedLater(attempt, error);
		}
	}

	/**
	 * Notes in the journal that a record was acknowledged after its call had returned.
	 * This does not settle the record.
	 */
	void acknowledgedLater(Attempt attempt) {
		this.decisions.acknowledgedLater(attempt);
	}

	private synchronized void forget(Attempt attempt) {
		this.pending.remove(attempt);
		this.failures.remove(attempt.delivery());
	}

	/**
	 * Settles the pending records that started before an acknowledged record and have the
	 * same source partition. Merged dead letters of all partitions are settled too,
	 * because their own partition may be on another instance.
	 */
	void coverEarlier(Attempt later) {
		earlierThan(later).forEach((attempt) -> completed(attempt, null));
	}

	private synchronized List<Attempt> earlierThan(Attempt later) {
		return this.pending.isEmpty() ? List.of()
				: this.pending.stream()
					.filter((attempt) -> (attempt.delivery().range().role().isMerge()
							|| attempt.delivery().source().equals(later.delivery().source()))
							&& attempt.clock().openedNanos() - later.clock().openedNanos() < 0
							&& attempt.delivery().waits().awaitsResult())
					.toList();
	}

	/** Removes and returns the failure of the record's last result, or null. */
	@Nullable RuntimeException takeFailure(Delivery delivery) {
		Throwable error = this.failures.remove(delivery);
		return (error != null)
				? new ListenerExecutionFailedException("The result of the listener failed", Failures.unwrap(error))
				: null;
	}

}
