package io.queuestarter.pairwise;

import java.util.function.Consumer;

import io.queuestarter.internal.engine.queue.Queue;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Steady traffic for a healthy and a slow provider, in turn. The slow one has the lane
 * {@code test}, if there are lanes.
 */
final class Providers {

	final World world;

	int perSecond = 1_000;

	int bytes = 1_000;

	long healthyMillis = 20;

	long slowMillis = 2_000;

	int healthyTenants = 1;

	int slowTenants = 1;

	/** Further changes of each record. */
	Consumer<Trip> change = (trip) -> {
	};

	private final boolean hasLanes;

	Providers(Setup setup) {
		this.hasLanes = setup.keys.containsKey("lanes.header");
		this.world = setup.start();
		this.world.isWatched = false;
		this.world.run(1_000);
		this.world.step = 20;
	}

	/** Sends ten times a second, because records arrive in polls. */
	void run(int seconds) {
		for (int burst = 0; burst < 10 * seconds; burst++) {
			this.world.send(this.perSecond / 10, (trip, unused) -> fill(trip, this.world.trips.size()));
			this.world.run(90);
		}
	}

	private void fill(Trip trip, int number) {
		boolean isSlow = number % 2 == 0;
		trip.tenant = isSlow ? "slow" + number / 2 % this.slowTenants : "healthy" + number / 2 % this.healthyTenants;
		trip.lane = (isSlow && this.hasLanes) ? "test" : "default";
		trip.millis = isSlow ? this.slowMillis : this.healthyMillis;
		trip.bytes = this.bytes;
		trip.key = "card" + number;
		trip.partition = number / 2 % this.world.kafka.partitions(World.TOPIC).size();
		this.change.accept(trip);
	}

	static boolean isHealthy(Trip trip) {
		return trip.tenant.startsWith("healthy");
	}

	/** Share of the healthy records of the last seconds that started within a second. */
	double prompt(int seconds) {
		long end = this.world.millis();
		return this.world.trips.stream()
			.filter((trip) -> isHealthy(trip) && trip.sent >= end - 1_000L * seconds && trip.sent < end - 1_000)
			.mapToInt((trip) -> (!trip.starts.isEmpty() && trip.starts.get(0) - trip.sent <= 1_000) ? 1 : 0)
			.average()
			.orElseThrow();
	}

	/** Slots that the slow records of the last seconds have used to succeed. */
	double slowSlots(int seconds) {
		return processed(false, seconds) * this.slowMillis / (1_000.0 * seconds);
	}

	long processed(boolean isHealthy, int seconds) {
		long from = this.world.millis() - 1_000L * seconds;
		return this.world.trips.stream()
			.filter((trip) -> isHealthy(trip) == isHealthy && trip.processed != Trip.NEVER && trip.processed > from)
			.count();
	}

	long moved(boolean isHealthy) {
		return this.world.kafka.records(World.SIDE)
			.stream()
			.filter((copy) -> isHealthy(this.world.tripOf(copy.value())) == isHealthy)
			.count();
	}

	Queue queue() {
		return this.world.instances.get(0).queue;
	}

	/** The slow provider recovers, and all records must succeed. */
	void finish() {
		this.world.hanging.clear();
		this.world.trips.forEach((trip) -> trip.millis = 0);
		this.world.step = 100;
		this.world.finish(600_000);
		assertThat(this.world.trips.stream().filter((trip) -> trip.processed == Trip.NEVER).limit(5)).isEmpty();
	}

}
