package io.queuestarter.sample.trips;

import java.time.Instant;

/**
 * A finished trip.
 *
 * @param id number of the trip
 * @param card card that pays for it, such as {@code visa}
 * @param cents fare
 * @param ended when the trip ended
 */
public record Trip(long id, String card, long cents, Instant ended) {

}
