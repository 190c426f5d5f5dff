package io.queuestarter.pairwise;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Features and faults that the simulation combines.
 */
enum Feature {

	ORDERING, BATCHES, LANES, ZONES, CIRCUIT_KEYS, DELAY, SCHEDULE, PRIORITY, RATE, TENANTS, ADAPTIVE, ASYNCHRONOUS,
	SMALL_WINDOW, SMALL_BUFFER, FRESH_FIRST, LONG_DELAYS, PARTIAL_HANGS, KILLS, CUT_OFF, DEPLOYMENT, SLOW_TENANT,
	TENANT_LIMIT, LATE_COMMANDS, LIVE_LIMITS, REPORTS, BAD_PRODUCER, RETRY_ALL, ATTEMPTS, GIVE_UP, CLOCKS,
	BROKEN_CONSUMER, SILENT_WRITES, LOST_OFFSETS, PROVIDER_DOWN, MAX_AGE, SLOW_DECODING, PARTLY_FAILED_BATCHES,
	DEFERRED_KEYS, TENANT_RATE, LATEST;

	/**
	 * Features with which the rules of progress and of fair slots judge most occasions.
	 */
	static final Set<Feature> CALM = EnumSet.of(LANES, ZONES, CIRCUIT_KEYS, SCHEDULE, PRIORITY, TENANTS, ADAPTIVE,
			ASYNCHRONOUS, SLOW_TENANT, TENANT_LIMIT, REPORTS, ATTEMPTS);

	/** Whether startup refuses the combination. */
	boolean excludes(Feature other) {
		Set<Feature> pair = EnumSet.of(this, other);
		return List
			.of(EnumSet.of(ORDERING, ZONES), EnumSet.of(ORDERING, FRESH_FIRST), EnumSet.of(DELAY, FRESH_FIRST),
					EnumSet.of(LATEST, ZONES), EnumSet.of(LATEST, FRESH_FIRST), EnumSet.of(LATEST, MAX_AGE))
			.contains(pair);
	}

	/** The features that make a difference outside of a {@link Scenario}. */
	static Stream<Feature> ofSetups() {
		return Stream.of(values()).filter((feature) -> {
			Setup setup = feature.configure(new Setup(), new SplittableRandom(1));
			return !setup.keys.isEmpty() || setup.hasReports;
		});
	}

	/** For tests in which each record must run. They never reach their maximum age. */
	Setup configureWithoutExpiry(Setup setup, SplittableRandom random) {
		return (this == MAX_AGE) ? setup.with("max-age", "7d") : configure(setup, random);
	}

	/** Features without a setting change only the traffic or the events. */
	Setup configure(Setup setup, SplittableRandom random) {
		boolean variant = random.nextBoolean();
		return switch (this) {
			case ORDERING -> setup.with("ordering", variant ? "key" : "partition");
			case BATCHES -> setup.withBatches(variant ? 3 : 8);
			case LANES ->
				variant ? setup.withLanes() : setup.withLanes().with("lanes.named.test.dispatch.rate.records", 30);
			case ZONES -> setup.with("zone.header", "zone")
				.with("zone.own", "east")
				.with("zone.mode", variant ? "prefer" : "strict")
				.with("zone.fail-over-after", "2s");
			case CIRCUIT_KEYS -> setup.with("circuit-breaker.key-header", "tenant");
			case DELAY -> setup.with("delay", variant ? "1s" : "6s");
			case PRIORITY -> setup.withPriorities();
			case RATE -> setup.with("dispatch.rate.records", variant ? 24 : 100);
			case TENANTS -> setup.with("dispatch.tenant-header", "tenant");
			case TENANT_RATE -> TENANTS.configure(setup, random).with("dispatch.tenant-rate", variant ? "600/m" : "40");
			case ADAPTIVE -> setup.with("dispatch.adaptive.enabled", true);
			case SMALL_WINDOW -> setup.with("ledger.capacity", variant ? 20 : 100);
			case SMALL_BUFFER ->
				setup.with("buffer.max-size", variant ? "20KB" : "60KB").with("buffer.max-records", 100);
			case FRESH_FIRST -> setup.with("fresh-first.after", variant ? "1s" : "3s");
			case TENANT_LIMIT ->
				(setup.keys.containsKey("dispatch.tenant-header") ? setup : CIRCUIT_KEYS.configure(setup, random))
					.with("dispatch.tenant-max-in-flight", variant ? 3 : 12);
			case SCHEDULE, ASYNCHRONOUS, LONG_DELAYS, PARTIAL_HANGS, KILLS, CUT_OFF, DEPLOYMENT, SLOW_TENANT,
					LATE_COMMANDS, LIVE_LIMITS, BAD_PRODUCER, RETRY_ALL, CLOCKS, BROKEN_CONSUMER, SILENT_WRITES,
					LOST_OFFSETS, PROVIDER_DOWN, SLOW_DECODING, PARTLY_FAILED_BATCHES ->
				setup;
			case ATTEMPTS -> setup.with("retry.max-attempts", variant ? 2 : 5);
			case GIVE_UP -> setup.with("retry.give-up-after", variant ? "10s" : "40s");
			case MAX_AGE -> setup.with("max-age", variant ? "20s" : "90s");
			case REPORTS -> setup.withReports();
			case LATEST -> setup.with("ordering", "latest");
			case DEFERRED_KEYS -> withDeferredKeys(setup, variant);
		};
	}

	/**
	 * It changes only a queue that can defer keys. With little memory, most of a backlog
	 * waits in the log.
	 */
	private static Setup withDeferredKeys(Setup setup, boolean hasLittleMemory) {
		if (!setup.keys.containsKey("ordering") || setup.keys.containsKey("lanes.header")
				|| setup.keys.containsKey("ledger.capacity")) {
			return setup;
		}
		setup.with("ordering", "key");
		return hasLittleMemory ? setup.with("buffer.max-size", "30KB") : setup;
	}

}
