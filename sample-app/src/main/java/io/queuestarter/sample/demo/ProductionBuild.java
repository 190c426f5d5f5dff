package io.queuestarter.sample.demo;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;

import io.queuestarter.sample.trips.Trip;

/**
 * Handler of production's trips. Counts them by tenancy header. <em>Thread-safe.</em>
 */
@DemoComponent
final class ProductionBuild {

	private final Providers providers;

	private final Map<String, Long> seen = new ConcurrentHashMap<>();

	/** Set once before the first trip is sent. */
	private volatile @Nullable WaitLog waits;

	ProductionBuild(Providers providers) {
		this.providers = providers;
	}

	/** Sets where to log handled trips. Call it before any trip is sent. */
	void expect(WaitLog trips) {
		this.waits = trips;
	}

	void charge(Trip trip, String tenancy) {
		this.seen.merge(tenancy, 1L, Long::sum);
		this.providers.of(Card.of(trip)).charge(trip);
		WaitLog log = this.waits;
		if (log != null) {
			log.done(trip.id());
		}
	}

	/** Number of trips received, by tenancy header. */
	Map<String, Long> seen() {
		return Map.copyOf(this.seen);
	}

}
