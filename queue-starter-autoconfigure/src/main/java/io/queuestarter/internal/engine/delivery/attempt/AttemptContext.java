package io.queuestarter.internal.engine.delivery.attempt;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueContext;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * What a handler, its log and its observation know of an attempt. <em>Thread-safe.</em>
 */
public abstract class AttemptContext extends Interruptible implements HandlerCall, QueueContext {

	private final Delivery delivery;

	private final ConsumerRecord<byte[], byte[]> record;

	private final int number;

	private final TimeSource time;

	/** Set by the worker before the handler is called. */
	private Duration longest = Duration.ZERO;

	/** Volatile; set by the worker before the handler is called. */
	private volatile AttemptScope scope = AttemptScope.NONE;

	/** Volatile; set once, by the deciding thread. */
	private volatile @Nullable AttemptOutcome outcome;

	/** Volatile; set once, by the worker. */
	private volatile @Nullable RequestState request;

	AttemptContext(Delivery delivery, ConsumerRecord<byte[], byte[]> record, int number, TimeSource time,
			long timeoutNanos) {
		super(time.nanoTime(), timeoutNanos);
		this.delivery = delivery;
		this.record = record;
		this.number = number;
		this.time = time;
	}

	/**
	 * Attaches the logging and observation scope. Worker thread only, once.
	 * @param attemptScope the scope; notified at once if the attempt already has an
	 * outcome
	 */
	public void carry(AttemptScope attemptScope) {
		this.scope = attemptScope;
		AttemptOutcome concluded = this.outcome;
		if (concluded != null) {
			attemptScope.concluded(concluded, null);
		}
	}

	@Override
	public void run(Runnable task) {
		this.scope.run(task);
	}

	/**
	 * Records the outcome of the attempt. Called by the deciding thread; only the first
	 * outcome counts.
	 * @param attemptOutcome the outcome
	 * @param error the failure, or {@code null}
	 */
	public void concluded(AttemptOutcome attemptOutcome, @Nullable Throwable error) {
		if (this.outcome == null) {
			this.outcome = attemptOutcome;
			this.scope.concluded(attemptOutcome, error);
		}
	}

	@Override
	public boolean isRefused() {
		AttemptOutcome decided = this.outcome;
		return decided != null && decided != AttemptOutcome.ACKED;
	}

	/**
	 * The delivery that this attempt is for.
	 * @return the delivery
	 */
	public Delivery delivery() {
		return this.delivery;
	}

	/**
	 * Notes that the handler sends the record to an endpoint. Worker thread only, once.
	 * @return the state of that request
	 */
	public RequestState beginRequest() {
		RequestState begun = new RequestState();
		this.request = begun;
		return begun;
	}

	/**
	 * The request of this attempt.
	 * @return its state, or {@code null} if the queue has a method
	 */
	public @Nullable RequestState request() {
		return this.request;
	}

	/**
	 * The record as polled.
	 * @return the record
	 */
	public ConsumerRecord<byte[], byte[]> record() {
		return this.record;
	}

	@Override
	public String id() {
		return this.scope.identities().of(this);
	}

	@Override
	public int attempt() {
		return this.number;
	}

	@Override
	public String lane() {
		return this.delivery.context().lane();
	}

	@Override
	public @Nullable String zone() {
		return this.delivery.context().zone();
	}

	@Override
	public void copyTo(Headers headers) {
		this.delivery.context().copy(this.record.headers(), headers);
	}

	@Override
	public int mergeCount() {
		return this.delivery.history().mergesOf(this.record);
	}

	@Override
	public Instant deadline() {
		return this.time.now().plusNanos(nanosLeft(this.time.nanoTime()));
	}

	@Override
	public Duration remaining() {
		return Duration.ofNanos(Math.max(0, nanosLeft(this.time.nanoTime())));
	}

	/**
	 * Sets the limit of {@link #extend(Duration)}. Worker thread only, before the handler
	 * is called.
	 * @param maxTimeout maximum duration of the attempt
	 */
	public void limit(Duration maxTimeout) {
		this.longest = maxTimeout;
	}

	@Override
	public boolean extend(Duration needed) {
		if (needed.isNegative()) {
			throw new IllegalArgumentException("'time' must not be negative: " + needed);
		}
		return extend(this.time.nanoTime(), TimeUnit.NANOSECONDS.convert(needed), this.longest.toNanos());
	}

	@Override
	public String toString() {
		return this.delivery + " attempt " + this.number;
	}

}
