package io.queuestarter.internal.spring.outbox;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * The database connection of the outbox's relay, which sends rows to Kafka in rounds.
 * Usually the connection returns to the pool after each round. But if the application's
 * threads queue for the pool, the relay would get only one round for hundreds of their
 * commits. So it then keeps the connection while rows keep coming.
 * <p>
 * For example, after waiting 400 ms for the pool, it keeps the connection until no row
 * was committed for 100 ms. <em>Relay thread only</em>, except {@link #rowCommitted()}.
 */
final class RelayConnection {

	/** After a longer wait for the pool, connections count as scarce. */
	private static final long SCARCE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

	/**
	 * Without new rows, a connection is kept for only a quarter of the wait for it,
	 * because the application may be unable to commit until it gets this connection.
	 */
	private static final int IDLE_DIVISOR = 4;

	/** Some pools close a connection that was borrowed a minute ago. */
	private static final long LONGEST_BORROW_NANOS = TimeUnit.SECONDS.toNanos(50);

	private final OutboxTable table;

	private final TimeSource time;

	private @Nullable OutboxSession session;

	private long borrowedNanos;

	private long waitedNanos;

	/**
	 * The network timeout of the next connection. It is short, to notice a vanished host
	 * soon. After a failure it is long, in case the host is only slow.
	 */
	private Duration timeout = OutboxLease.DURATION;

	/** Volatile; the last call of {@link #rowCommitted()}. */
	private volatile long committedNanos;

	RelayConnection(OutboxTable table, TimeSource time) {
		this.table = table;
		this.time = time;
		this.committedNanos = time.nanoTime();
	}

	<T> T inTransaction(Function<OutboxSession, T> work) {
		try {
			T result = session().inTransaction(work);
			this.timeout = OutboxLease.DURATION;
			return result;
		}
		catch (RuntimeException | Error ex) {
			this.timeout = OutboxSession.LONG_TIMEOUT;
			release();
			throw ex;
		}
	}

	private OutboxSession session() {
		if (this.session == null) {
			long start = this.time.nanoTime();
			this.session = this.table.open(this.timeout);
			this.borrowedNanos = this.time.nanoTime();
			this.waitedNanos = this.borrowedNanos - start;
		}
		return this.session;
	}

	/** Notes that this instance has committed a row. */
	void rowCommitted() {
		this.committedNanos = this.time.nanoTime();
	}

	boolean isBorrowed() {
		return this.session != null;
	}

	/**
	 * Returns the connection to the pool, unless connections are scarce and there is
	 * work. With a backlog but no new rows, the relay keeps the connection as long as it
	 * has waited for it.
	 */
	void releaseUnlessScarce(boolean hasBacklog) {
		long now = this.time.nanoTime();
		long held = now - this.borrowedNanos;
		boolean isNeeded = now - this.committedNanos <= this.waitedNanos / IDLE_DIVISOR
				|| (hasBacklog && held < this.waitedNanos);
		if (this.waitedNanos < SCARCE_NANOS || !isNeeded || held > LONGEST_BORROW_NANOS) {
			release();
		}
	}

	void release() {
		OutboxSession borrowed = this.session;
		this.session = null;
		if (borrowed != null) {
			borrowed.close();
		}
	}

}
