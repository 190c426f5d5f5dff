package io.queuestarter.sample.demo;

import java.time.Instant;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import io.queuestarter.sample.trips.Trip;

/**
 * The latest trips of a partition in the order of their offsets, and what has happened to
 * each. <em>Thread-safe.</em>
 */
final class Ribbon {

	private static final int REMEMBERED = 10_000;

	@GuardedBy("this")
	private final NavigableMap<Long, Calls> trips = new TreeMap<>();

	/** Id of the first trip, -1 if there is none. Ids have no gaps. */
	@GuardedBy("this")
	private long first = -1;

	synchronized void sent(Trip trip) {
		if (this.first < 0) {
			this.first = trip.id();
		}
		this.trips.put(trip.id(), new Calls(Card.of(trip), trip.ended(), 0, 0));
		if (this.trips.size() > REMEMBERED) {
			this.trips.pollFirstEntry();
		}
	}

	synchronized void started(Trip trip) {
		this.trips.computeIfPresent(trip.id(), (id, calls) -> calls.plus(1, 0));
	}

	synchronized void ended(Trip trip, boolean charged) {
		this.trips.computeIfPresent(trip.id(), (id, calls) -> calls.plus(-1, charged ? 1 : 0));
	}

	/**
	 * One cell per trip.
	 * @param start offset of the first trip
	 * @param committed committed offset, read before this call
	 */
	synchronized List<Cell> cells(long start, long committed) {
		long idToOffset = start - this.first;
		return this.trips.entrySet()
			.stream()
			.map((trip) -> trip.getValue().at(trip.getKey() + idToOffset, committed))
			.toList();
	}

	private record Calls(Card card, Instant sent, int running, int charged) {

		Calls plus(int started, int succeeded) {
			return new Calls(this.card, this.sent, this.running + started, this.charged + succeeded);
		}

		Cell at(long offset, long committed) {
			State state = (this.running > 0) ? State.RUNNING
					: (this.charged > 0) ? State.CHARGED : (offset < committed) ? State.SKIPPED : State.WAITING;
			return new Cell(offset, this.card, this.sent, this.charged, state);
		}

	}

	/**
	 * A trip in the partition.
	 *
	 * @param offset its offset
	 * @param card card that pays for it
	 * @param sent when it was sent
	 * @param charged how often it was charged
	 * @param state its state
	 */
	record Cell(long offset, Card card, Instant sent, int charged, State state) {

		boolean isOpen() {
			return this.state == State.WAITING || this.state == State.RUNNING;
		}

	}

	/** State of a trip. */
	enum State {

		/** Waits for its first or next call. */
		WAITING,

		/** The provider is being called. */
		RUNNING,

		CHARGED,

		/** Was committed without a charge. */
		SKIPPED

	}

}
