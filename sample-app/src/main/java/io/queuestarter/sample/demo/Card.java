package io.queuestarter.sample.demo;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

import io.queuestarter.sample.trips.Trip;

/**
 * Card that pays for a trip. Each card has its own provider.
 */
enum Card {

	VISA("Visa"), MASTERCARD("Mastercard");

	private final String label;

	Card(String label) {
		this.label = label;
	}

	String label() {
		return this.label;
	}

	/** Name in URLs and trips: {@code visa}. */
	String path() {
		return name().toLowerCase(Locale.ROOT);
	}

	/** Card that pays for a trip. */
	static Card of(Trip trip) {
		return find(trip.card()).orElseThrow();
	}

	static Optional<Card> find(String path) {
		return Arrays.stream(values()).filter((card) -> card.path().equals(path)).findFirst();
	}

}
