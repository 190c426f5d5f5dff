package io.queuestarter.sample.demo;

import io.queuestarter.sample.trips.Trip;

/**
 * A provider declines this trip, however often it is tried.
 */
class DeclinedException extends IllegalArgumentException {

	private static final long serialVersionUID = 1L;

	DeclinedException(Trip trip) {
		super("A fare of " + trip.cents() + " cents is declined");
	}

}
