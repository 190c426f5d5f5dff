package io.queuestarter.internal.engine.handler;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.Acknowledgment;

import io.queuestarter.delivery.RolledBackException;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptEndedException;
import io.queuestarter.internal.engine.delivery.attempt.AttemptResultListener;
import io.queuestarter.internal.engine.delivery.attempt.CallSends;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;
import io.queuestarter.internal.engine.delivery.attempt.SharedCall;
import io.queuestarter.internal.engine.delivery.transaction.AfterCommit;
import io.queuestarter.internal.engine.delivery.transaction.OpenSends;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;
import io.queuestarter.internal.engine.handler.pool.CallPermits;
import io.queuestarter.internal.engine.handler.pool.PoolUser;

/**
 * One call of a batch handler, and its {@link Acknowledgment}. Each record has its own
 * attempt, and this class turns the result of the call into a result for each attempt.
 * For example, if a {@code BatchListenerFailedException} names the third of five records,
 * the first two are processed, the third has failed, and the last two run again. If a
 * transaction was rolled back, the first two run again as well. <em>Thread-safe</em>,
 * except where a method says otherwise.
 */
/*
 * The worker is interrupted only when all attempts of the batch are cancelled or decided.
 * If one record times out or its partition is revoked, the others continue.
 *
 * The lock ensures that the interrupt does not hit the worker's next call.
 */
final class BatchCall extends TransactionGuard.Call implements HandlerCall, Acknowledgment {

	private final List<Attempt> attempts;

	private final AttemptResultListener resultListener;

	private final PoolUser lane;

	private final BatchOrder order;

	private final CallSends callSends = new CallSends(this);

	private final Object lock = new Object();

	/** Thread that runs the handler. */
	@GuardedBy("lock")
	private @Nullable Thread worker;

	@GuardedBy("lock")
	private @Nullable Runnable cancellation;

	/**
	 * Attempts whose records are passed to the handler; set by the worker before the
	 * call.
	 */
	private volatile List<Attempt> passedToHandler;

	/** Worker thread only. */
	private boolean hasAsyncResult;

	/** Worker thread only. */
	private boolean rolledBack;

	/**
	 * Volatile; whether any transaction of the handler was rolled back. It is unknown
	 * which records it belonged to.
	 */
	private volatile boolean undone;

	/** Volatile; set by the worker before the handler runs. */
	private volatile @Nullable OpenSends sends;

	BatchCall(List<Attempt> attempts, AttemptResultListener resultListener, PoolUser lane, BatchOrder order) {
		this.order = order;
		this.lane = lane;
		this.attempts = attempts;
		this.passedToHandler = attempts;
		this.resultListener = resultListener;
	}

	/** The calling thread starts the call. */
	void enter() {
		synchronized (this.lock) {
			this.worker = Thread.currentThread();
		}
		TransactionGuard.set(this);
		this.callSends.enter();
		SharedCall shared = (this.attempts.size() > 1) ? new SharedCall() : null;
		this.attempts.forEach((attempt) -> attempt.enterBatch(this::cancelled, shared));
	}

	/** The calling thread has finished the call. Clears its interrupt flag. */
	void leave() {
		synchronized (this.lock) {
			this.worker = null;
		}
		Thread.interrupted();
		TransactionGuard.set(null);
		this.callSends.leave();
		this.attempts.forEach(Attempt::leaveBatch);
	}

	/**
	 * Decodes the records. A record that cannot be deserialized fails alone. In an
	 * ordered queue, later records of its key are left out too, and run again. Worker
	 * thread only.
	 */
	List<ConsumerRecord<Object, Object>> decode(RecordDecoder decoder, StartCondition startCondition) {
		List<Delivery> leftOut = new ArrayList<>();
		List<ConsumerRecord<Object, Object>> records = new ArrayList<>(this.attempts.size());
		List<Attempt> decoded = new ArrayList<>(this.attempts.size());
		for (Attempt attempt : this.attempts) {
			if (startCondition.isHeldBack(attempt.delivery(), leftOut)) {
				leftOut.add(attempt.delivery());
				this.resultListener.notReached(attempt);
				continue;
			}
			try {
				records.add(attempt.trace().decodedAs(decoder.decode(attempt)));
				decoded.add(attempt);
			}
			catch (Throwable ex) {
				leftOut.add(attempt.delivery());
				this.resultListener.failed(attempt, ex);
			}
		}
		this.passedToHandler = decoded;
		return records;
	}

	@Override
	public List<Attempt> attempts() {
		return this.passedToHandler;
	}

	@Override
	public void requireOpen() {
		List<Attempt> records = this.passedToHandler;
		if (!records.stream().allMatch(Attempt::mayBeCalled)) {
			this.passedToHandler = List.of();
			records.forEach(Attempt::postpone);
			throw new AttemptEndedException();
		}
	}

	@Override
	public void omit(Attempt attempt) {
		this.passedToHandler = this.passedToHandler.stream().filter((other) -> other != attempt).toList();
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
		this.undone = true;
	}

	@Override
	public boolean hasEndedWithoutSuccess() {
		return false;
	}

	/**
	 * Called when an attempt is cancelled, and when its postponed interrupt is due.
	 * Cancels the call if no attempt needs it any more.
	 */
	private void cancelled() {
		Runnable action;
		synchronized (this.lock) {
			if (!areAllCancelledOrDecided()) {
				return;
			}
			if (this.worker != null
					&& this.attempts.stream().noneMatch((each) -> each.cancellation().isInterruptPostponed())) {
				this.worker.interrupt();
			}
			action = this.cancellation;
			this.cancellation = null;
		}
		if (action != null) {
			action.run();
		}
	}

	private boolean areAllCancelledOrDecided() {
		return this.attempts.stream().allMatch((attempt) -> attempt.isCancelled() || attempt.isDecided());
	}

	@Override
	public boolean isCutOff() {
		return this.attempts.stream().allMatch(Attempt::isCutOff);
	}

	@Override
	public CallPermits newPermits() {
		return new CallPermits(this.lane, this.attempts);
	}

	@Override
	public void transactionEnded(boolean isCommitted) {
		this.undone |= !isCommitted;
	}

	@Override
	public void onCancel(Runnable action) {
		synchronized (this.lock) {
			this.cancellation = action;
		}
		if (this.attempts.stream().anyMatch(Attempt::isCancelled)) {
			cancelled();
		}
	}

	@Override
	public void called() {
		this.passedToHandler.forEach(Attempt::called);
	}

	@Override
	public void expectAsyncResult() {
		this.hasAsyncResult = true;
	}

	/** Whether the result arrives after the handler has returned. Worker thread only. */
	boolean hasAsyncResult() {
		return this.hasAsyncResult;
	}

	@Override
	public boolean isOrdered() {
		return this.attempts.stream().anyMatch(Attempt::isOrdered);
	}

	@Override
	public Runnable continuesLater(Runnable giveUp) {
		List<Runnable> ends = this.passedToHandler.stream().map((attempt) -> attempt.continuesLater(giveUp)).toList();
		return () -> ends.forEach(Runnable::run);
	}

	@Override
	public void run(Runnable task) {
		task.run();
	}

	@Override
	public void handled() {
		handled(this.passedToHandler);
	}

	private void handled(List<Attempt> records) {
		AfterCommit.run(() -> {
			records.forEach((each) -> each.hold().markAnswered());
			OpenSends.after(this.sends, () -> this.callSends.then(records, () -> settle(records)));
		}, this::rolledBack);
	}

	private void settle(List<Attempt> records) {
		Set<Attempt> followers = this.order.followersOfFailures(records, (index) -> false);
		for (Attempt attempt : records) {
			if (followers.contains(attempt) && !attempt.isCutOff()) {
				this.resultListener.notReached(attempt);
			}
			else {
				this.resultListener.handled(attempt);
			}
		}
	}

	/**
	 * Handles the rollback of a transaction in which records were acknowledged. On the
	 * worker it is only noted, because the handler may still throw the exception that
	 * caused the rollback.
	 */
	private void rolledBack() {
		if (isOnWorker()) {
			this.rolledBack = true;
		}
		else {
			failed(new RolledBackException());
		}
	}

	private boolean isOnWorker() {
		synchronized (this.lock) {
			return this.worker == Thread.currentThread();
		}
	}

	/**
	 * Whether the handler acknowledged in a transaction that was then rolled back. Worker
	 * thread only.
	 */
	boolean isRolledBack() {
		return this.rolledBack;
	}

	/**
	 * Gives each record its result. A record that the exception names has failed, and if
	 * it names none, the batch has failed as a whole. Any other record is processed if
	 * the handler has reached it and nothing was rolled back. Otherwise it runs again,
	 * and this attempt is not counted. The {@link BatchOrder} demands the same for the
	 * later records of a failed key.
	 */
	@Override
	public void failed(Throwable error) {
		List<Attempt> records = this.passedToHandler;
		records.forEach((each) -> each.hold().markAnswered());
		BatchFailures failures = BatchFailures.of(error, records);
		List<Attempt> done = this.undone ? List.of()
				: IntStream.range(0, records.size()).filter(failures::isDone).mapToObj(records::get).toList();
		// These records count as processed only with their sends.
		if (!done.isEmpty()) {
			this.callSends.then(done, () -> apply(failures, error, records));
		}
		else {
			apply(failures, error, records);
		}
	}

	private void apply(BatchFailures failures, Throwable error, List<Attempt> records) {
		Set<Attempt> followers = (failures.named().isEmpty() || Failures.isOutOfMemory(error)) ? Set.of()
				: this.order.followersOfFailures(records, failures.named()::containsKey);
		for (int index = 0; index < records.size(); index++) {
			Attempt attempt = records.get(index);
			Throwable own = failures.named().get(index);
			if (followers.contains(attempt)) {
				this.resultListener.notReached(attempt);
			}
			else if (own != null) {
				this.resultListener.failed(attempt, own);
			}
			else if (failures.named().isEmpty()) {
				this.resultListener.failedTogether(attempt, error);
			}
			else if (failures.isDone(index) && !this.undone) {
				this.resultListener.handled(attempt);
			}
			else {
				this.resultListener.notReached(attempt);
			}
		}
	}

	@Override
	public void acknowledge() {
		handled();
	}

	@Override
	public void acknowledge(int index) {
		handled(this.passedToHandler.subList(0, index + 1));
	}

	@Override
	public void nack(Duration sleep) {
		nack(0, sleep);
	}

	@Override
	public void nack(int index, Duration sleep) {
		List<Attempt> records = this.passedToHandler;
		records.subList(index, records.size()).forEach((each) -> each.hold().markAnswered());
		records.get(index).retryAfter(sleep);
		handled(records.subList(0, index));
		records.subList(index + 1, records.size()).forEach(this.resultListener::notReached);
	}

	@Override
	public boolean isOutOfOrderCommit() {
		return true;
	}

}
