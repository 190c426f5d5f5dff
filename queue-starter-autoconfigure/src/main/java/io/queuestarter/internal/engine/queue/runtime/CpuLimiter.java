package io.queuestarter.internal.engine.queue.runtime;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

/**
 * Lets the workers of many queues take turns on the processors. With a backlog in
 * hundreds of queues, they would otherwise starve commits, commands and probes. A turn is
 * a permit that a worker keeps for 3 ms before it waits behind the other workers again.
 * Urgent work, such as a scrape of the metrics, can {@link #reserve()} permits for a
 * moment. <em>Thread-safe.</em>
 */
public final class CpuLimiter {

	private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(3);

	/**
	 * A worker that has kept its turn this long counts as blocked, and loses the turn.
	 */
	private static final long STUCK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/** Turns only save processor time, so a worker may as well continue without one. */
	private static final long MAX_WAIT_MILLIS = 5000;

	/**
	 * A reservation takes one permit for the urgent work, and one for the threads that
	 * take no turns.
	 */
	private static final int RESERVED_TURNS = 2;

	/**
	 * With fewer waiting workers, the system's scheduler gives any thread enough time.
	 */
	private static final int MANY_WAITING = 32;

	private static final long LONGEST_RESERVATION_NANOS = TimeUnit.SECONDS.toNanos(3);

	/**
	 * Reservations may take a third of each period, so that they cannot starve the
	 * workers.
	 */
	private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(30);

	private final Permits free;

	@GuardedBy("this")
	private long periodStartNanos;

	/** Total duration of the reservations that have ended in this period. */
	@GuardedBy("this")
	private long reservedNanos;

	/** Null if there is no reservation. Whoever removes it releases its permits. */
	private final AtomicReference<@Nullable Reservation> reservation = new AtomicReference<>();

	private final LongSupplier nanoTime;

	/** Start of each running turn. Whoever removes one releases its permit. */
	private final Map<Thread, Long> turns = new ConcurrentHashMap<>();

	CpuLimiter(int count, LongSupplier nanoTime) {
		this.free = new Permits(count);
		this.nanoTime = nanoTime;
		this.periodStartNanos = nanoTime.getAsLong();
	}

	/**
	 * Called before each record: waits for a turn, unless the worker's last one still
	 * lasts.
	 */
	public void enter() {
		Long since = this.turns.get(Thread.currentThread());
		if (since != null && this.nanoTime.getAsLong() - since < TURN_NANOS) {
			return;
		}
		leave();
		try {
			if (this.free.tryAcquire(MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS)) {
				this.turns.put(Thread.currentThread(), this.nanoTime.getAsLong());
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	/**
	 * Waits until the workers that wait now have had their turn, but takes no turn. It
	 * returns at once while processors are free.
	 */
	public void waitBehindWorkers(long maxNanos) {
		try {
			if (this.free.hasQueuedThreads() && this.free.tryAcquire(maxNanos, TimeUnit.NANOSECONDS)) {
				this.free.release();
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	/**
	 * Takes two turns away from the workers if many of them wait, for at most three
	 * seconds. Never blocks.
	 * @return gives the turns back
	 */
	public Runnable reserve() {
		Reservation own = new Reservation(this.nanoTime.getAsLong());
		if (this.free.getQueueLength() >= MANY_WAITING && hasTimeToReserve(own.sinceNanos())
				&& this.reservation.compareAndSet(null, own)) {
			this.free.remove(RESERVED_TURNS);
		}
		return () -> end(own);
	}

	private synchronized boolean hasTimeToReserve(long nowNanos) {
		if (nowNanos - this.periodStartNanos >= PERIOD_NANOS) {
			this.periodStartNanos = nowNanos;
			this.reservedNanos = 0;
		}
		return this.reservedNanos < PERIOD_NANOS / 3;
	}

	private synchronized void end(Reservation ended) {
		if (this.reservation.compareAndSet(ended, null)) {
			this.reservedNanos += this.nanoTime.getAsLong() - ended.sinceNanos();
			this.free.release(RESERVED_TURNS);
		}
	}

	/** Called when a worker has no further record. */
	public void leave() {
		if (this.turns.remove(Thread.currentThread()) != null) {
			this.free.release();
		}
	}

	/**
	 * Ends the turns of workers that are blocked, for example in a DNS lookup, and a
	 * reservation that is too long.
	 */
	public void expireTurns() {
		long now = this.nanoTime.getAsLong();
		Reservation current = this.reservation.get();
		if (current != null && now - current.sinceNanos() > LONGEST_RESERVATION_NANOS) {
			end(current);
		}
		this.turns.forEach((worker, since) -> {
			if (now - since > STUCK_NANOS && this.turns.remove(worker, since)) {
				this.free.release();
			}
		});
	}

	private record Reservation(long sinceNanos) {
	}

	/** A fair semaphore whose permits can also be taken without waiting. */
	@SuppressWarnings("serial")
	private static final class Permits extends Semaphore {

		Permits(int count) {
			super(count, true);
		}

		void remove(int count) {
			reducePermits(count);
		}

	}

}
