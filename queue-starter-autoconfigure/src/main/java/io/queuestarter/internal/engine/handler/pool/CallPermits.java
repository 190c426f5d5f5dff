package io.queuestarter.internal.engine.handler.pool;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionExecution;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * The permits that one handler call holds: one for each of its open transactions. A
 * session that outlives its transaction, such as an {@code EntityManager} that the
 * handler keeps open, may keep its connection. So it keeps the permit, too, until it is
 * closed or the call ends, and its next transaction waits for none. <em>Worker thread
 * only</em>, except for the methods that describe the call.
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

	/**
	 * Waits for the permit of a transaction that is about to begin.
	 * @param session tells whether the session that is open before the transaction still
	 * is; {@code null} if there is none
	 */
	public void acquire(TransactionExecution transaction, @Nullable BooleanSupplier session, ConnectionPool pool,
			PoolPermits permits) {
		// Spring reports no end if a callback before the commit throws a
		// TransactionException.
		ended(TransactionExecution::isCompleted);
		for (Held each : this.held) {
			if (session != null && each.transaction == null && each.permits == permits) {
				each.transaction = transaction;
				return;
			}
		}
		this.lane.uses(pool);
		Permit permit = permits.request(this, pool, new Permit.Demand(transaction.isReadOnly(), session != null));
		permits.await(permit);
		this.held.add(new Held(transaction, session, permits, permit));
		this.attempts.forEach((attempt) -> attempt.clock().setHoldsPermit(true));
	}

	public void begun(TransactionExecution transaction) {
		for (Held each : this.held) {
			if (each.transaction == transaction) {
				each.permits.begun(each.permit);
			}
		}
	}

	/**
	 * Ends the transactions that match, and returns the permits that neither a
	 * transaction nor a session needs.
	 */
	public void ended(Predicate<TransactionExecution> hasEnded) {
		for (Held each : this.held) {
			if (each.transaction != null && hasEnded.test(each.transaction)) {
				each.transaction = null;
				if (each.session != null) {
					each.permits.keptBySession(each.permit);
				}
			}
		}
		releaseIf((each) -> each.transaction == null && (each.session == null || !each.session.getAsBoolean()));
	}

	/** Returns all permits, because the call has ended. */
	public void releaseAll() {
		releaseIf((each) -> true);
	}

	private void releaseIf(Predicate<Held> isUnused) {
		for (int index = this.held.size() - 1; index >= 0; index--) {
			if (isUnused.test(this.held.get(index))) {
				Held ended = this.held.remove(index);
				ended.permits.release(ended.permit);
				this.attempts.forEach((attempt) -> attempt.clock().setHoldsPermit(holdsAny()));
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
		this.attempts.forEach((attempt) -> attempt.clock().beginPermitWait(now));
	}

	void endWait() {
		long now = nanoTime();
		this.attempts.forEach((attempt) -> attempt.clock().endPermitWait(now));
	}

	long nanoTime() {
		return this.attempts.get(0).nanoTime();
	}

	long startedNanos() {
		return this.attempts.get(0).clock().startedNanos();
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

	private static final class Held {

		final @Nullable BooleanSupplier session;

		final PoolPermits permits;

		final Permit permit;

		/** Null while only the session needs the permit. */
		@Nullable TransactionExecution transaction;

		Held(TransactionExecution transaction, @Nullable BooleanSupplier session, PoolPermits permits, Permit permit) {
			this.transaction = transaction;
			this.session = session;
			this.permits = permits;
			this.permit = permit;
		}

	}

}
