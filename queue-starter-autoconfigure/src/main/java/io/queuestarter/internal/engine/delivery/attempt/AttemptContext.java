package io.queuestarter.internal.engine.delivery.attempt;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueContext;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * The part of an {@link Attempt} that the handler sees as its {@link QueueContext}: the
 * record's id, lane and zone, the attempt number and the deadline. It also passes the
 * outcome of the attempt to its {@link AttemptScope}, which holds the log context and the
 * observation. <em>Thread-safe.</em>
 */
public abstract class AttemptContext extends Interruptible implements HandlerCall, QueueContext {

	private final Delivery delivery;

	private final ConsumerRecord<byte[], byte[]> record;

	private final int number;

	private final TimeSource time;

	/** Set by the worker before the handler is called. */
	private Duration maxTimeout = Duration.ZERO;

	/** Volatile; set by the worker before the handler is called. */
	private volatile AttemptScope scope = AttemptScope.NONE;

	/** Volatile; set once, by the deciding thread. */
	private volatile @Nullable AttemptOutcome outcome;

	/** Volatile; set once, by the worker. */
	private volatile @Nullable RequestState request;

	/** Set by the worker before the handler runs. */
	private Diagnosis diagnosis = Diagnosis.NONE;

	/** Set by the worker before the handler runs. */
	private @Nullable Class<?> keyClass;

	/** Set by the worker before the handler runs. */
	private @Nullable Class<?> valueClass;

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
	public void attachScope(AttemptScope attemptScope) {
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
	 * Records the outcome of the attempt. Called by the thread that decides the result;
	 * only the first outcome counts.
	 * @param error the failure, or {@code null}
	 */
	public void concluded(AttemptOutcome attemptOutcome, @Nullable Throwable error) {
		if (this.outcome == null) {
			this.outcome = attemptOutcome;
			this.scope.concluded(attemptOutcome, error);
		}
	}

	@Override
	public boolean hasEndedWithoutSuccess() {
		AttemptOutcome decided = this.outcome;
		return decided != null && decided != AttemptOutcome.ACKED;
	}

	/** The current time on the clock of the queue. */
	public long nanoTime() {
		return this.time.nanoTime();
	}

	/** The polled record with its state. */
	public Delivery delivery() {
		return this.delivery;
	}

	/**
	 * Notes that a push queue sends the record to its HTTP or gRPC endpoint. Worker
	 * thread only, once.
	 */
	public RequestState beginRequest() {
		RequestState begun = new RequestState();
		this.request = begun;
		return begun;
	}

	/** The state of a push queue's request, or null if the handler is a method. */
	public @Nullable RequestState request() {
		return this.request;
	}

	/** The record as polled. */
	public ConsumerRecord<byte[], byte[]> record() {
		return this.record;
	}

	public Diagnosis diagnosis() {
		return this.diagnosis;
	}

	public void setDiagnosis(Diagnosis diagnosis) {
		this.diagnosis = diagnosis;
	}

	/** Notes the classes that the deserializers have created, and returns the record. */
	public ConsumerRecord<Object, Object> decodedAs(ConsumerRecord<Object, Object> decoded) {
		this.keyClass = (decoded.key() != null) ? decoded.key().getClass() : null;
		this.valueClass = (decoded.value() != null) ? decoded.value().getClass() : null;
		return decoded;
	}

	/** The class of the deserialized key, or null if there is none. */
	public @Nullable Class<?> keyClass() {
		return this.keyClass;
	}

	/** The class of the deserialized value, or null if there is none. */
	public @Nullable Class<?> valueClass() {
		return this.valueClass;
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
	public void setMaxTimeout(Duration maxTimeout) {
		this.maxTimeout = maxTimeout;
	}

	/** Whether both the deadline and {@code max-timeout} have passed. */
	boolean isOverMaximum(long nowNanos) {
		return nanosLeft(nowNanos) <= 0 && elapsedNanos(nowNanos) >= this.maxTimeout.toNanos();
	}

	@Override
	public boolean extend(Duration needed) {
		if (needed.isNegative()) {
			throw new IllegalArgumentException("'time' must not be negative: " + needed);
		}
		return extend(this.time.nanoTime(), TimeUnit.NANOSECONDS.convert(needed), this.maxTimeout.toNanos());
	}

	@Override
	public String toString() {
		return this.delivery + " attempt " + this.number;
	}

}
