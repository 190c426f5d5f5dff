package io.queuestarter.sample.demo;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import io.queuestarter.sample.trips.Trip;

/**
 * Stub of a card's provider. A call blocks its thread for the latency. A new latency also
 * applies to calls in progress. <em>Thread-safe.</em>
 */
final class Provider {

	/** An ordinary fare. */
	static final long FARE = 12_50;

	/** From this fare on a provider checks by hand, which takes longer. */
	static final long CHECKED_FARE = 10_000_00;

	/** A fare that every provider declines. */
	static final long POISON_FARE = -1;

	/** A check by hand takes so many times the latency. */
	static final int CHECK_FACTOR = 4;

	private final Card card;

	private final ReentrantLock lock = new ReentrantLock();

	private final Condition changed = this.lock.newCondition();

	private final AtomicInteger running = new AtomicInteger();

	@GuardedBy("lock")
	private Duration latency;

	@GuardedBy("lock")
	private double failures;

	private volatile boolean declinesPoison = true;

	Provider(Card card, Duration latency) {
		this.card = card;
		this.latency = latency;
	}

	/**
	 * Charges a trip. Fails at random, and always if the trip is declined.
	 */
	void charge(Trip trip) {
		answer((trip.cents() >= CHECKED_FARE) ? CHECK_FACTOR : 1);
		if (ThreadLocalRandom.current().nextDouble() < state().failures()) {
			throw new ProviderException(this.card);
		}
		if (isPoison(trip) && this.declinesPoison) {
			throw new DeclinedException(trip);
		}
	}

	/** Whether a trip is declined however often it is tried, until a repair. */
	static boolean isPoison(Trip trip) {
		return trip.cents() < 0;
	}

	private void answer(int factor) {
		long start = System.nanoTime();
		this.running.incrementAndGet();
		this.lock.lock();
		try {
			long left = this.latency.toNanos() * factor;
			while (left > 0) {
				this.changed.awaitNanos(left);
				left = this.latency.toNanos() * factor - (System.nanoTime() - start);
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new IllegalStateException("Call was interrupted", ex);
		}
		finally {
			this.lock.unlock();
			this.running.decrementAndGet();
		}
	}

	/** Sets the latency and the share of failing calls, from 0 to 1. */
	void set(Duration newLatency, double newFailures) {
		this.lock.lock();
		try {
			this.latency = newLatency;
			this.failures = newFailures;
			this.changed.signalAll();
		}
		finally {
			this.lock.unlock();
		}
	}

	/** Sets whether poison is declined, which is the default, or charged. */
	void declinePoison(boolean decline) {
		this.declinesPoison = decline;
	}

	State state() {
		this.lock.lock();
		try {
			return new State(this.card.path(), this.latency, this.failures, this.running.get());
		}
		finally {
			this.lock.unlock();
		}
	}

	/**
	 * A provider at one moment.
	 *
	 * @param provider its name
	 * @param latency time a call takes
	 * @param failures share of calls that fail, from 0 to 1
	 * @param running calls in progress
	 */
	record State(String provider, Duration latency, double failures, int running) {

	}

}
