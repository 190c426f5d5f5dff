package io.queuestarter.sample.demo;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

import io.queuestarter.sample.trips.Trip;

/**
 * Counts trips sent and charged. Keeps a limited number of them. <em>Thread-safe.</em>
 */
final class Tally {

	private static final int REMEMBERED = 100_000;

	private final Ribbon ribbon = new Ribbon();

	@GuardedBy("this")
	private final Deque<Charge> charges = new ArrayDeque<>();

	@GuardedBy("this")
	private final NavigableMap<Long, Instant> open = new TreeMap<>();

	@GuardedBy("this")
	private final List<Long> poison = new ArrayList<>();

	@GuardedBy("this")
	private final Map<Card, Long> chargedByCard = new EnumMap<>(Card.class);

	@GuardedBy("this")
	private long sent;

	@GuardedBy("this")
	private long charged;

	@GuardedBy("this")
	private int failed;

	synchronized void sent(Trip trip) {
		this.sent++;
		this.ribbon.sent(trip);
		if (Provider.isPoison(trip)) {
			this.poison.add(trip.id());
			return;
		}
		this.open.put(trip.id(), trip.ended());
		if (this.open.size() > REMEMBERED) {
			this.open.pollFirstEntry();
		}
	}

	synchronized void charged(Trip trip, Instant at) {
		this.charged++;
		if (this.open.remove(trip.id()) != null) {
			this.chargedByCard.merge(Card.of(trip), 1L, Long::sum);
		}
		this.charges.add(new Charge(Card.of(trip), at, Duration.between(trip.ended(), at)));
		if (this.charges.size() > REMEMBERED) {
			this.charges.remove();
		}
	}

	synchronized void failed() {
		this.failed++;
	}

	/** The latest trips, and what has happened to each. */
	Ribbon ribbon() {
		return this.ribbon;
	}

	/** Number of trips sent, including declined ones. */
	synchronized long sent() {
		return this.sent;
	}

	/** Ids of the trips sent that are always declined. */
	synchronized List<Long> poison() {
		return List.copyOf(this.poison);
	}

	/**
	 * Number of sent trips that were charged, by card. A trip charged twice counts once.
	 */
	synchronized Map<Card, Long> chargedByCard() {
		return Map.copyOf(this.chargedByCard);
	}

	/** Number of charges, including repeated ones. */
	synchronized long charged() {
		return this.charged;
	}

	/** Number of attempts that failed. */
	synchronized int failures() {
		return this.failed;
	}

	/** Number of trips that wait for their charge, without declined ones. */
	synchronized int waiting() {
		return this.open.size();
	}

	/** Age of the oldest waiting trip, without declined ones. */
	synchronized Duration oldestAge(Instant now) {
		return this.open.isEmpty() ? Duration.ZERO : Duration.between(this.open.firstEntry().getValue(), now);
	}

	/** Waits of the trips charged since a moment, of one card or all. */
	synchronized Waits waits(@Nullable Card card, Instant since) {
		return new Waits(this.charges.stream()
			.filter((charge) -> card == null || charge.card() == card)
			.filter((charge) -> !charge.at().isBefore(since))
			.map(Charge::waited)
			.sorted()
			.toList());
	}

	private record Charge(Card card, Instant at, Duration waited) {

	}

	/**
	 * Waits of some trips.
	 *
	 * @param sorted the times, shortest first
	 */
	record Waits(List<Duration> sorted) {

		double perSecond(Duration time) {
			return this.sorted.size() * 1000.0 / Math.max(1, time.toMillis());
		}

		/** 95th percentile, or null without trips. */
		@Nullable Duration p95() {
			return percentile(95);
		}

		/**
		 * A percentile, or null without trips.
		 */
		@Nullable Duration percentile(int percent) {
			return this.sorted.isEmpty() ? null
					: this.sorted.get((int) Math.ceil(this.sorted.size() * percent / 100.0) - 1);
		}

	}

}
