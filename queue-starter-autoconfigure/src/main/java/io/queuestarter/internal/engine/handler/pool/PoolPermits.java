package io.queuestarter.internal.engine.handler.pool;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.CannotCreateTransactionException;

/**
 * The permits of one connection pool, which all handlers of the application share. Each
 * transaction of a handler takes one, so that a backlog leaves connections to web
 * requests. Three kinds of transaction may exceed the {@link PermitLimit}:
 * <ul>
 * <li>An <em>inner</em> transaction, whose call has another one open. Such calls could
 * hold all permits and wait for each other. So they go first, and one of them at a time
 * needs no free permit.</li>
 * <li>One transaction of a lane that holds no permit, so that it need not wait for the
 * slow transactions of another lane.</li>
 * <li>One transaction at a time through the {@link WayOut}.</li>
 * </ul>
 * <em>Thread-safe.</em>
 */
public final class PoolPermits {

	/**
	 * After this time an inner transaction begins anyway, because the call that exceeds
	 * the limit may be waiting for a row that the outer transaction has locked.
	 */
	private static final long LONGEST_INNER_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

	/**
	 * A waiter fails if the pool has made no progress, or an outage has paused its
	 * record, for this long. If its timeout is longer, that applies.
	 */
	private static final Duration LONGEST_STALL = Duration.ofSeconds(30);

	private static final long CHECK_MILLIS = 500;

	private final ReentrantLock lock = new ReentrantLock();

	@GuardedBy("lock")
	private final PermitLimit limit = new PermitLimit();

	/** The permits of outermost transactions. */
	@GuardedBy("lock")
	private final Turns turns = new Turns();

	@GuardedBy("lock")
	private final Deque<Permit> innerWaiters = new ArrayDeque<>();

	@GuardedBy("lock")
	private final Set<Permit> held = new LinkedHashSet<>();

	@GuardedBy("lock")
	private final WayOut wayOut = new WayOut();

	/** The inner transaction that exceeds the limit, or null. */
	@GuardedBy("lock")
	private @Nullable Permit aboveLimit;

	/** Counts all transactions that have begun, so that waiters see progress. */
	@GuardedBy("lock")
	private long totalBegun;

	/** Asks for a permit, without waiting for it. */
	Permit request(CallPermits call, ConnectionPool pool, Permit.Demand demand) {
		Permit permit = new Permit(call, pool, demand, this.lock.newCondition());
		this.lock.lock();
		try {
			permit.seenBegun = this.totalBegun;
			enqueue(permit);
			grantFreePermits(permit);
			return permit;
		}
		finally {
			this.lock.unlock();
		}
	}

	/**
	 * Waits for a requested permit.
	 * @throws CannotCreateTransactionException if the call is cancelled meanwhile, or if
	 * the pool makes no progress; the queue treats that as an outage
	 */
	void await(Permit permit) {
		this.lock.lock();
		try {
			if (!permit.isGranted) {
				awaitGrant(permit);
			}
		}
		finally {
			this.lock.unlock();
		}
	}

	@GuardedBy("lock")
	private void enqueue(Permit permit) {
		if (permit.call.holdsAnyOf(this)) {
			this.limit.secondConnectionRequested();
			this.turns.secondConnectionRequested(permit.call.lane());
		}
		if (!permit.isInner) {
			this.turns.add(permit);
		}
		else if (this.aboveLimit != null && this.aboveLimit.call == permit.call) {
			grant(permit);
		}
		else {
			this.innerWaiters.add(permit);
		}
	}

	@GuardedBy("lock")
	private void grantFreePermits(Permit cause) {
		int size = cause.pool.size();
		int permits = this.limit.total(size, this.turns.lanes());
		while (!this.innerWaiters.isEmpty() && (heldWithinLimit() < permits || this.aboveLimit == null)) {
			Permit inner = this.innerWaiters.element();
			if (heldWithinLimit() >= permits) {
				this.aboveLimit = inner;
			}
			grant(inner);
		}
		for (Permit next = nextOutermost(size, permits); next != null; next = nextOutermost(size, permits)) {
			grant(next);
		}
		admitWayOut(cause);
	}

	@GuardedBy("lock")
	private void admitWayOut(Permit cause) {
		Permit next = this.turns.hasWaiters() ? this.wayOut.next(this.turns, this.held, cause.pool,
				this.limit.connectionsToLeave(), cause.call.nanoTime()) : null;
		if (next != null) {
			this.turns.granted(next, false);
			hold(next);
		}
	}

	@GuardedBy("lock")
	private @Nullable Permit nextOutermost(int size, int total) {
		int taken = heldWithinLimit();
		// The way out of one lane must not use up the first permit of another.
		int takenInTurn = taken - this.wayOut.held();
		PermitLimit limits = this.limit;
		return this.turns.next((lane, heldByLane) -> ((heldByLane == 0) ? takenInTurn : taken) < limits.forLane(lane,
				heldByLane, size, total));
	}

	@GuardedBy("lock")
	private int heldWithinLimit() {
		return this.held.size() - this.turns.uncounted() - ((this.aboveLimit != null) ? 1 : 0);
	}

	@GuardedBy("lock")
	private void grant(Permit permit) {
		if (permit.isInner) {
			this.innerWaiters.remove(permit);
		}
		else {
			this.turns.granted(permit, true);
		}
		hold(permit);
	}

	@GuardedBy("lock")
	private void hold(Permit permit) {
		permit.isGranted = true;
		this.held.add(permit);
		permit.granted.signal();
	}

	@GuardedBy("lock")
	private void awaitGrant(Permit permit) {
		boolean isAcquired = false;
		try {
			permit.call.beginWait();
			while (!check(permit)) {
				permit.granted.await(CHECK_MILLIS, TimeUnit.MILLISECONDS);
			}
			isAcquired = true;
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new CannotCreateTransactionException("Interrupted while waiting for a database connection", ex);
		}
		finally {
			permit.call.endWait();
			if (!isAcquired) {
				release(permit);
			}
		}
	}

	/**
	 * Applies the rules that depend on time, and returns whether the permit is granted.
	 * @throws CannotCreateTransactionException if its wait must end without it
	 */
	boolean check(Permit permit) {
		this.lock.lock();
		try {
			if (!permit.isGranted) {
				long now = permit.call.nanoTime();
				failIfWaitIsOver(permit, now);
				if (permit.isInner && now - permit.requestedNanos >= LONGEST_INNER_WAIT_NANOS) {
					grant(permit);
				}
				admitWayOut(permit);
			}
			return permit.isGranted;
		}
		finally {
			this.lock.unlock();
		}
	}

	@GuardedBy("lock")
	private void failIfWaitIsOver(Permit permit, long now) {
		if ((this.totalBegun != permit.seenBegun || isAnyHolderWorking()) && !permit.call.isInOutage()) {
			permit.seenBegun = this.totalBegun;
			permit.progressNanos = now;
		}
		if (permit.call.isCancelled()) {
			throw new CannotCreateTransactionException(
					"The attempt timed out or was cancelled, so it does not wait for a database connection");
		}
		Duration longestStall = Collections.max(List.of(LONGEST_STALL, permit.call.remaining()));
		if (!permit.isInner && now - permit.progressNanos >= longestStall.toNanos()) {
			throw new CannotCreateTransactionException("The handler has got no database connection for "
					+ longestStall.toSeconds() + " s, because " + causeOfStall());
		}
	}

	@GuardedBy("lock")
	private String causeOfStall() {
		if (isAnyHolderWorking()) {
			return "the calls that hold the connections fail slowly";
		}
		return this.held.stream().anyMatch((holder) -> holder.hasBegun)
				? "handlers that have timed out keep their transactions open"
				: "the database is unreachable or its pool is exhausted";
	}

	/** Whether a transaction is open that will end by the timeout of its call. */
	@GuardedBy("lock")
	private boolean isAnyHolderWorking() {
		return this.held.stream().anyMatch((holder) -> holder.hasBegun && !holder.call.isCancelled());
	}

	void begun(Permit permit) {
		this.lock.lock();
		try {
			if (!permit.hasBegun && !permit.isInner) {
				this.turns.begun(permit);
			}
			permit.hasBegun = true;
			permit.idleSinceNanos = null;
			this.totalBegun++;
		}
		finally {
			this.lock.unlock();
		}
	}

	/** A transaction has ended, and its session keeps the permit. */
	void keptBySession(Permit permit) {
		this.lock.lock();
		try {
			if (permit.hasBegun && !permit.isInner) {
				this.turns.transactionEnds(permit);
				grantFreePermits(permit);
			}
			permit.idleSinceNanos = permit.call.nanoTime();
		}
		finally {
			this.lock.unlock();
		}
	}

	/** Returns a permit, or ends the wait for it. Call it once. */
	void release(Permit permit) {
		this.lock.lock();
		try {
			if (permit.isInner) {
				this.innerWaiters.remove(permit);
			}
			else {
				this.turns.remove(permit);
			}
			if (this.aboveLimit == permit) {
				this.aboveLimit = null;
			}
			this.held.remove(permit);
			this.wayOut.released(permit);
			grantFreePermits(permit);
		}
		finally {
			this.lock.unlock();
		}
	}

}
