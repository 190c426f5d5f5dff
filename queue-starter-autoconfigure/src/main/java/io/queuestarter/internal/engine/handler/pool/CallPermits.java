package io.queuestarter.internal.engine.handler.pool;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

import org.springframework.transaction.TransactionExecution;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * The permits that one handler call holds: one for each of its open transactions.
 * <em>Worker thread only</em>, except for the methods that describe the call.
 */
public final class CallPermits {

	private static final AtomicLong CALLS = new AtomicLong();

	private final long number = CALLS.incrementAndGet();

	private final PoolUser lane;

	private final List<Attempt> attempts;

	private final String tenant;

	private final List<Held> held = new ArrayList<>();

	public CallPermits(PoolUser lane, List<Attempt> attempts) {
		this.lane = lane;
		this.attempts = attempts;
		this.tenant = Objects.requireNonNullElse(attempts.get(0).delivery().tenantOrNull(), "");
	}

	/** Waits for the permit of a transaction that is about to begin. */
	public void acquire(TransactionExecution transaction, ConnectionPool pool, PoolPermits permits) {
		// Spring reports no end if a callback before the commit throws a
		// TransactionException.
		releaseIf(TransactionExecution::isCompleted);
		this.held.add(new Held(transaction, permits, permits.acquire(this, pool)));
		this.attempts.forEach((attempt) -> attempt.setHoldsPermit(true));
	}

	public void begun(TransactionExecution transaction) {
		for (Held each : this.held) {
			if (each.transaction == transaction) {
				each.permits.begun(each.permit, transaction.isReadOnly());
			}
		}
	}

	/** Returns the permits of the transactions that match. */
	public void releaseIf(Predicate<TransactionExecution> hasEnded) {
		for (int index = this.held.size() - 1; index >= 0; index--) {
			if (hasEnded.test(this.held.get(index).transaction)) {
				Held ended = this.held.remove(index);
				ended.permits.release(ended.permit);
				this.attempts.forEach((attempt) -> attempt.setHoldsPermit(holdsAny()));
			}
		}
	}

	boolean holdsAny() {
		return !this.held.isEmpty();
	}

	boolean holdsAnyOf(PoolPermits permits) {
		return this.held.stream().anyMatch((each) -> each.permits == permits);
	}

	void beginWait() {
		long now = nanoTime();
		this.attempts.forEach((attempt) -> attempt.beginPermitWait(now));
	}

	void endWait() {
		long now = nanoTime();
		this.attempts.forEach((attempt) -> attempt.endPermitWait(now));
	}

	long nanoTime() {
		return this.attempts.get(0).nanoTime();
	}

	Duration remaining() {
		return this.attempts.get(0).remaining();
	}

	boolean isInOutage() {
		return this.attempts.stream().allMatch((attempt) -> attempt.outagePause().isPaused());
	}

	/** Orders calls by their first transaction. */
	long number() {
		return this.number;
	}

	PoolUser lane() {
		return this.lane;
	}

	String tenant() {
		return this.tenant;
	}

	boolean isCancelled() {
		return this.attempts.stream().allMatch(Attempt::isCancelled);
	}

	private record Held(TransactionExecution transaction, PoolPermits permits, Permit permit) {
	}

}
