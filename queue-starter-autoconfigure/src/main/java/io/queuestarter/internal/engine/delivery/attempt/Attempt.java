package io.queuestarter.internal.engine.delivery.attempt;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.Acknowledgment;

import io.queuestarter.QueueContext;
import io.queuestarter.QueuePartialCommitException;
import io.queuestarter.delivery.RolledBackException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.transaction.AfterCommit;
import io.queuestarter.internal.engine.delivery.transaction.OpenSends;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.outage.OutagePause;

/**
 * One attempt to process a record. It is the handler's {@link QueueContext} and
 * {@link Acknowledgment}. Success, failure, a timeout and a revocation may race, and only
 * the first of them decides the result. An attempt is "open" until then. It is "cut off"
 * if the queue has ended it without a result from its handler.
 * <p>
 * Results are passed to an {@link AttemptResultListener}, which settles, retries or
 * dead-letters the record. Its parts know the rest: the {@link AttemptClock}, the
 * {@link Cancellation}, the {@link SlotHold} and the {@link AttemptTrace}.
 * <em>Thread-safe.</em>
 */
/*
 * While an attempt is open, its Delivery (the polled record with its state) holds the
 * attempt in its state field. The thread that replaces it there decides the result; all
 * later results are ignored.
 */
public final class Attempt implements HandlerCall, QueueContext, Acknowledgment {

	private final Delivery delivery;

	private final ConsumerRecord<byte[], byte[]> record;

	private final int number;

	/** Volatile; set once, by the worker. */
	private volatile @Nullable RequestState request;

	private final AttemptClock clock;

	private final Cancellation cancellation = new Cancellation(this);

	private final SlotHold hold;

	private final AttemptTrace trace = new AttemptTrace();

	private final AttemptResultListener resultListener;

	private final Circuit circuit;

	private final CallSends callSends = new CallSends(this);

	/**
	 * Volatile; set when the attempt was ended by a timeout, a cancellation or a move to
	 * another topic.
	 */
	private volatile boolean cutOff;

	/** Worker thread only. */
	private boolean hasAsyncResult;

	/** Worker thread only. */
	private boolean rolledBack;

	/** Worker thread only. */
	private CallCondition callCondition = CallCondition.NONE;

	/** Volatile; set before any other thread can report a failure. */
	private volatile boolean called;

	/** Volatile; set by the worker before the handler runs. */
	private volatile @Nullable SharedCall sharedCall;

	/** Volatile; set by the worker before the handler runs. */
	private volatile @Nullable OpenSends sends;

	/**
	 * Volatile; null unless the handler is a plain {@code @KafkaListener} that runs as a
	 * queue (an adopted listener).
	 */
	private volatile @Nullable CallNotes notes;

	public Attempt(Delivery delivery, ConsumerRecord<byte[], byte[]> record, int number,
			AttemptResultListener resultListener, int slot, TimeSource time, long timeoutNanos, Circuit circuit) {
		this.delivery = delivery;
		this.record = record;
		this.number = number;
		this.resultListener = resultListener;
		this.clock = new AttemptClock(time, timeoutNanos);
		this.hold = new SlotHold(this, resultListener, slot);
		this.circuit = circuit;
	}

	public AttemptClock clock() {
		return this.clock;
	}

	public Cancellation cancellation() {
		return this.cancellation;
	}

	public SlotHold hold() {
		return this.hold;
	}

	public AttemptTrace trace() {
		return this.trace;
	}

	/**
	 * Claims the right to decide the attempt's result.
	 * @return {@code false} if the result was already decided
	 */
	public boolean claim() {
		return delivery().claim(this);
	}

	/**
	 * Ends the attempt without its handler's result, for example after a timeout. A
	 * result that arrives afterwards is late.
	 * @return {@code false} if the result was already decided
	 */
	public boolean cutOff() {
		if (!delivery().claim(this)) {
			return false;
		}
		this.cutOff = true;
		return true;
	}

	/** Whether the attempt's result is decided. */
	public boolean isDecided() {
		return !delivery().isOpen(this);
	}

	/**
	 * Whether the attempt was ended without its handler's result, so that a result that
	 * arrives now is late.
	 */
	public boolean isCutOff() {
		return this.cutOff;
	}

	@Override
	public void expectAsyncResult() {
		this.hasAsyncResult = true;
	}

	/**
	 * Whether the result arrives after the handler has returned. Worker thread only.
	 * @return {@code false} if the handler's return is the result
	 */
	public boolean hasAsyncResult() {
		return this.hasAsyncResult;
	}

	@Override
	public boolean isOrdered() {
		TaskQueue<Delivery> queue = delivery().queue();
		return queue != null && queue.isOrdered();
	}

	@Override
	public void called() {
		this.called = true;
	}

	/**
	 * Whether the handler was called.
	 * @return {@code false} if the attempt failed earlier, for example while its
	 * arguments were converted
	 */
	public boolean isCalled() {
		return this.called;
	}

	/** The calling thread starts the handler; see {@link Cancellation#enter()}. */
	public void enter() {
		this.cancellation.enter();
		this.resultListener.entered(this);
	}

	/** The handler has returned. Clears the thread's interrupt flag. */
	public void leave() {
		this.cancellation.leave();
		hold().reportIfLeft();
	}

	/**
	 * The calling thread starts the handler for a batch. A timeout of this attempt alone
	 * does not interrupt the thread.
	 * @param onCancel runs when the attempt is cancelled, and again when its postponed
	 * interrupt is due
	 * @param shared the call, or {@code null} if the batch has no other record
	 */
	public void enterBatch(Runnable onCancel, @Nullable SharedCall shared) {
		this.sharedCall = shared;
		this.cancellation.enteredBatch(onCancel);
		onCancel(onCancel);
		this.resultListener.entered(this);
	}

	/** The handler of the batch has returned. */
	public void leaveBatch() {
		this.cancellation.markLeft();
		hold().reportIfLeft();
	}

	/**
	 * Whether the handler was called with several records. A failure or timeout then says
	 * nothing about this record.
	 */
	public boolean isInSharedCall() {
		return this.sharedCall != null;
	}

	/** Null unless the handler was called with several records. */
	public @Nullable SharedCall sharedCall() {
		return this.sharedCall;
	}

	/** Cancels the attempt, because its record was released unsettled. */
	public void abandon() {
		this.cutOff = true;
		this.resultListener.abandoned(this);
		cancellation().cancel();
	}

	/**
	 * Whether the attempt must time out, because its deadline has passed without a
	 * result.
	 * @param nowNanos current {@link TimeSource#nanoTime()}
	 */
	public boolean isOverdue(long nowNanos) {
		return clock().nanosLeft(nowNanos) <= 0 && !isDecided();
	}

	/**
	 * Whether the handler must be cancelled although the attempt has its result. For
	 * example, a handler acknowledges its record and then hangs beyond the deadline. That
	 * result still applies, but the handler still holds the slot.
	 * @param nowNanos current {@link TimeSource#nanoTime()}
	 */
	public boolean isOverdueAfterResult(long nowNanos) {
		return clock().nanosLeft(nowNanos) <= 0 && isDecided() && !isCancelled() && !hold().hasEnded();
	}

	/** Circuit that counts the attempt's outcome. */
	public Circuit circuit() {
		return this.circuit;
	}

	/** The outage pause that decides about its record, whether or not it is in effect. */
	public OutagePause outagePause() {
		return this.circuit.pauseOf(delivery().tenantOrNull());
	}

	/** The time on a clock that stops while its record is paused. */
	public long workingNanos(long nowNanos) {
		return this.circuit.workingNanos(delivery().tenantOrNull(), nowNanos);
	}

	@Override
	public List<Attempt> attempts() {
		return List.of(this);
	}

	@Override
	public void requireOpen() {
		if (!mayBeCalled()) {
			postpone();
			throw new AttemptEndedException();
		}
	}

	/** Whether its handler may still be called. Worker thread only. */
	public boolean mayBeCalled() {
		return this.callCondition.mayCall(delivery()) && !isDecided();
	}

	/** Worker thread only, before the handler is called. */
	public void setCallCondition(CallCondition condition) {
		this.callCondition = condition;
	}

	@Override
	public void omit(Attempt attempt) {
		// Nothing to remove: the caller reports a result for the only record instead.
	}

	@Override
	public void awaitSends(OpenSends open) {
		this.sends = open;
	}

	@Override
	public CallSends sends() {
		return this.callSends;
	}

	@Override
	public void markUndone() {
		// An exception follows, which fails the attempt.
	}

	/** Reports that the record had already been processed. */
	public void duplicate() {
		this.resultListener.duplicate(this);
	}

	/** Rejects the record, because its work is committed but a later send has failed. */
	void partlyCommitted(QueuePartialCommitException error) {
		if (!isDecided()) {
			this.resultListener.partlyCommitted(this, error);
		}
	}

	/** Reports that a filter has dropped the record. */
	public void filtered() {
		this.resultListener.filtered(this);
	}

	/** Reports that the record must run in a later call. This attempt is not counted. */
	public void postpone() {
		this.resultListener.notReached(this);
	}

	@Override
	public void handled() {
		AfterCommit.run(() -> {
			hold().markAnswered();
			OpenSends.after(this.sends, () -> this.callSends.then(attempts(), () -> this.resultListener.handled(this)));
		}, this::rolledBack);
	}

	/**
	 * Handles the rollback of a transaction in which the record was acknowledged. On the
	 * worker it is only noted, because the handler may still throw the exception that
	 * caused the rollback.
	 */
	private void rolledBack() {
		if (this.cancellation.isRunByCaller()) {
			this.rolledBack = true;
			hold().markAnswered();
		}
		else {
			failed(new RolledBackException());
		}
	}

	/**
	 * Whether the handler acknowledged in a transaction that was then rolled back. Worker
	 * thread only.
	 * @return {@code true} if the attempt failed although the handler returned
	 */
	public boolean isRolledBack() {
		return this.rolledBack;
	}

	@Override
	public void failed(Throwable error) {
		hold().markAnswered();
		this.resultListener.failed(this, error);
	}

	@Override
	public void ack() {
		handled();
	}

	@Override
	public void acknowledge() {
		handled();
	}

	@Override
	public boolean isOutOfOrderCommit() {
		return true;
	}

	@Override
	public void nack(Duration sleep) {
		retryAfter(sleep);
	}

	@Override
	public void retryAfter(Duration delay) {
		Duration left = delay.isNegative() ? Duration.ZERO : delay;
		hold().markAnswered();
		run(() -> this.resultListener.retryAfter(this, left));
	}

	@Override
	public void reject(String reason) {
		hold().markAnswered();
		run(() -> this.resultListener.rejected(this, reason));
	}

	/**
	 * What an adopted listener did with the record. The worker creates the notes on first
	 * use.
	 */
	public CallNotes notes() {
		CallNotes current = this.notes;
		if (current == null) {
			current = new CallNotes();
			this.notes = current;
		}
		return current;
	}

	public boolean hasNotes() {
		return this.notes != null;
	}

	@Override
	public void onCancel(Runnable action) {
		this.cancellation.onCancel(action);
	}

	@Override
	public boolean isCancelled() {
		return this.cancellation.isCancelled();
	}

	@Override
	public Runnable continuesLater(Runnable giveUp) {
		return this.hold.continuesLater(giveUp);
	}

	@Override
	public boolean hasEndedWithoutSuccess() {
		return this.trace.hasEndedWithoutSuccess();
	}

	@Override
	public void run(Runnable task) {
		this.trace.scope().run(task);
	}

	/** The current time on the clock of the queue. */
	public long nanoTime() {
		return this.clock.time.nanoTime();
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

	@Override
	public String id() {
		return this.trace.scope().identities().of(this);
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
		return this.delivery.polled().history().mergesOf(this.record);
	}

	@Override
	public Instant deadline() {
		return this.clock.time.now().plusNanos(this.clock.nanosLeft(this.clock.time.nanoTime()));
	}

	@Override
	public Duration remaining() {
		return Duration.ofNanos(Math.max(0, this.clock.nanosLeft(this.clock.time.nanoTime())));
	}

	@Override
	public boolean extend(Duration needed) {
		if (needed.isNegative()) {
			throw new IllegalArgumentException("'time' must not be negative: " + needed);
		}
		return !isCancelled() && this.clock.extend(TimeUnit.NANOSECONDS.convert(needed));
	}

	@Override
	public String toString() {
		return this.delivery + " attempt " + this.number;
	}

}
