package io.queuestarter.internal.spring.adopt;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.util.Assert;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.range.UnacknowledgedOffsets;

/**
 * The {@code Acknowledgment} of one call of a {@code @KafkaListener} that runs as a
 * queue. It settles no record before the call has returned normally.
 * <p>
 * As in Spring Kafka, an acknowledgement also covers the earlier records of its
 * partition. If the calls for offsets 5 and 6 return without one, their records are
 * settled, but the commit stays at 5 until offset 7, say, is acknowledged. With {@code
 * asyncAcks} or an asynchronous result, each record instead waits for its own
 * acknowledgement or result. <em>Thread-safe.</em>
 */
final class ManualAcknowledgment implements Acknowledgment {

	private final Thread caller = Thread.currentThread();

	private final List<Attempt> attempts;

	private final PendingResults results;

	/** Whether an acknowledgement covers only its own record, and no earlier calls. */
	private final boolean isIndividual;

	private final boolean hasExplicitOrder;

	private final CompletableFuture<Boolean> allAcknowledged = new CompletableFuture<>();

	/**
	 * Calling thread only; its completion settles the records that wait after the call.
	 * It is the acknowledgement of all records, or the method's asynchronous result.
	 */
	private CompletableFuture<?> result = this.allAcknowledged;

	/** How many records are acknowledged, from the first on. */
	@GuardedBy("this")
	private int acknowledged;

	@GuardedBy("this")
	private boolean hasReturned;

	/** Calling thread only. */
	private @Nullable Nack nack;

	ManualAcknowledgment(List<Attempt> attempts, PendingResults results, boolean isIndividual,
			boolean hasExplicitOrder) {
		this.hasExplicitOrder = hasExplicitOrder;
		this.attempts = attempts;
		this.results = results;
		this.isIndividual = isIndividual;
	}

	@Override
	public void acknowledge() {
		acknowledge(this.attempts.size() - 1);
	}

	@Override
	public void acknowledge(int index) {
		Objects.checkIndex(index, this.attempts.size());
		List<Attempt> covering = this.isIndividual ? List.of() : this.attempts.subList(0, index + 1);
		synchronized (this) {
			if (this.hasReturned) {
				covering.forEach(this.results::acknowledgedLater);
			}
			this.acknowledged = Math.max(this.acknowledged, index + 1);
			covering.forEach((attempt) -> offsetsOf(attempt).acknowledge(attempt.delivery().offset()));
		}
		covering.forEach(this.results::coverEarlier);
		if (index == this.attempts.size() - 1) {
			this.allAcknowledged.complete(true);
		}
	}

	@Override
	public void nack(Duration sleep) {
		nack(0, sleep);
	}

	@Override
	public synchronized void nack(int index, Duration sleep) {
		Assert.state(Thread.currentThread().equals(this.caller) && !this.hasReturned,
				"Only the listener's own call may use nack()");
		Assert.state(!this.isIndividual, "nack() does not work with asyncAcks or an asynchronous result");
		Assert.isTrue(!sleep.isNegative(), "'sleep' must not be negative");
		this.nack = new Nack(Objects.checkIndex(index, this.attempts.size()),
				Collections.max(List.of(sleep, ErrorHandlerRule.MIN_DELAY)));
	}

	@Override
	public boolean isOutOfOrderCommit() {
		return this.isIndividual;
	}

	/**
	 * Lets the method's asynchronous result settle the record, instead of an
	 * acknowledgement.
	 */
	void settleWith(CompletableFuture<?> future) {
		this.result = future;
	}

	/** Whether the listener has an {@link ExplicitOrder}. */
	boolean hasExplicitOrder() {
		return this.hasExplicitOrder;
	}

	/**
	 * Lets the key wait for the method's asynchronous result. Spring Kafka never cancels
	 * one, so it is never given up.
	 */
	void holdKeyUntil(CompletionStage<?> work) {
		for (Attempt attempt : this.attempts) {
			Runnable ended = attempt.continuesLater(() -> {
			});
			work.whenComplete((value, error) -> ended.run());
		}
	}

	@Nullable Nack nacked() {
		return this.nack;
	}

	/**
	 * Called when the listener has returned normally and without a nack. Each
	 * unacknowledged record then either waits, or is kept out of the commit while the
	 * queue settles it.
	 */
	void returned() {
		List<Attempt> awaited = new ArrayList<>();
		synchronized (this) {
			this.hasReturned = true;
			for (Attempt attempt : this.attempts.subList(this.isIndividual ? 0 : this.acknowledged,
					this.attempts.size())) {
				if (!this.isIndividual) {
					attempt.notes().unacknowledged();
				}
				// A merged or moved record must wait, because holding back the commit of
				// its source partition would not deliver it again.
				if (this.isIndividual || !attempt.delivery().range().partition().equals(attempt.delivery().source())) {
					awaited.add(attempt);
				}
				else if (!attempt.isDecided()) {
					offsetsOf(attempt).add(attempt.delivery().offset());
				}
			}
		}
		awaited.forEach((attempt) -> this.results.add(attempt, this.result));
	}

	/**
	 * The unacknowledged offsets of the record's partition, which the commit must not
	 * pass.
	 */
	private static UnacknowledgedOffsets offsetsOf(Attempt attempt) {
		return attempt.delivery().range().ranges().unacknowledged();
	}

	/** The records from the index on run again after the delay. */
	record Nack(int index, Duration delay) {

	}

}
