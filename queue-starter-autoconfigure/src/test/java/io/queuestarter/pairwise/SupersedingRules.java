package io.queuestarter.pairwise;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

import io.queuestarter.Ordering;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;

/**
 * The {@link Rules} of {@code ordering = "latest"}: concepts/order.md, "Only the newest".
 * A record is superseded only by a newer one, so the newest always runs.
 * {@link NewestWins} checks that it runs last.
 */
final class SupersedingRules {

	private final World world;

	private final Rules rules;

	/** Number of records that were superseded. */
	int count;

	SupersedingRules(World world, Rules rules) {
		this.world = world;
		this.rules = rules;
	}

	boolean applies() {
		return this.world.settings.properties().ordering() == Ordering.LATEST;
	}

	void superseded(Delivery delivery, Instance instance) {
		if (instance.isGone) {
			return;
		}
		Trip trip = this.world
			.tripOf(this.world.kafka.log(delivery.source()).get((int) delivery.polled().sourceOffset()).value());
		this.world.history.add(trip, "is superseded");
		if (this.world.isWatched) {
			this.rules.require(this.world.trips.stream().anyMatch((newer) -> maySupersede(newer, trip)),
					"Newest wins: %s is superseded, but is the newest of its key", trip);
			this.rules.require(trip.due == 0 || !trip.starts.isEmpty(), "Newest wins: scheduled %s has not run", trip);
		}
		trip.isSuperseded = true;
		this.count++;
		this.rules.accounts.settled(trip, instance);
	}

	private boolean maySupersede(Trip newer, Trip older) {
		return applies() && older.key != null && newer.offset > older.offset && newer.due == 0
				&& this.rules.orderKey(newer).equals(this.rules.orderKey(older)) && (newer.tenant.equals(older.tenant)
						|| this.rules.lane(older).properties().dispatch().tenantHeader() == null);
	}

	/** No outdated record starts, and a batch has each key once. */
	void started(List<Handler.Run> call) {
		Set<List<Object>> keys = new HashSet<>();
		for (Handler.Run run : applies() ? call : List.<Handler.Run>of()) {
			Trip trip = run.trip();
			this.rules.require(trip.key == null || keys.add(this.rules.orderKey(trip)),
					"Newest wins: a batch has the key of %s twice", trip);
			if (run.attempt().delivery().order().isPlain() && run.started() == this.world.millis()) {
				run.instance().queue.records().forEach((records) -> records.forEach((other) -> {
					boolean waits = other.order().isPlain() && other.state() == DeliveryState.QUEUED
							&& other.record() != null && other.range() == run.attempt().delivery().range()
							&& other.polled().admittedNanos() < run.attempt().clock().startedNanos()
									- 1_000_000 * this.world.step;
					this.rules.require(!waits || !maySupersede(this.world.tripOf(other.record().value()), trip),
							"Newest wins: %s starts, although %s has been read", trip, other);
				}));
			}
		}
	}

	/** A record may wait for the rest of the delay of one that it has superseded. */
	boolean followsAttempt(Trip trip) {
		return this.world.trips.stream()
			.anyMatch((older) -> older.isSuperseded && !older.starts.isEmpty() && maySupersede(trip, older));
	}

}
