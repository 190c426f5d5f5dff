package io.queuestarter.pairwise;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.DeferredKey;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Traffic and checks for tests in which a few accounts of an ordered queue are in
 * trouble.
 */
final class Ledgers {

	private Ledgers() {
	}

	/** Starts a world whose steps are short enough to measure rates. */
	static World start(Setup setup) {
		World world = setup.start();
		world.isWatched = false;
		world.run(2_000);
		world.step = 10;
		return world;
	}

	static Setup strict() {
		return new Setup().with("ordering", "key").with("dlq.enabled", false);
	}

	/** Runs until records are finished, and returns the milliseconds that this took. */
	static long await(World world, List<Trip> trips, long mostMillis) {
		long start = world.millis();
		Deque<Trip> open = new ArrayDeque<>(trips);
		world.runUntil(mostMillis, () -> {
			while (!open.isEmpty() && open.element().isFinished()) {
				open.remove();
			}
			return open.isEmpty();
		});
		assertThat(Shop.finished(trips)).as("finished after %d ms", mostMillis).isEqualTo(trips.size());
		return world.millis() - start;
	}

	static List<Trip> ofTenant(List<Trip> trips, String tenant) {
		return trips.stream().filter((trip) -> trip.tenant.equals(tenant)).toList();
	}

	/**
	 * No key skips a record, and each ends with its newest. Scheduled and merged records
	 * are left out.
	 */
	static void assertInOrder(World world) {
		Map<Trip, Integer> numbers = new IdentityHashMap<>();
		Map<String, Integer> newest = new HashMap<>();
		world.trips.stream()
			.filter(Ledgers::isOrdered)
			.forEach((trip) -> numbers.put(trip, newest.merge(trip.key, 1, Integer::sum)));
		Map<String, Integer> last = new HashMap<>();
		for (Trip trip : world.started) {
			if (isOrdered(trip)
					&& numbers.get(trip) > Objects.requireNonNullElse(last.put(trip.key, numbers.get(trip)), 0) + 1) {
				throw new AssertionError(trip + " has overtaken a record of its key");
			}
		}
		assertThat(last).isEqualTo(newest);
	}

	private static boolean isOrdered(Trip trip) {
		return trip.due == 0 && !trip.isMerged && trip.command == null;
	}

	static long repeats(World world) {
		return world.trips.stream().mapToLong((trip) -> Math.max(0, trip.successes - 1)).sum();
	}

	/** The keys that the commit of the first partition names. */
	static List<DeferredKey> deferred(World world) {
		return deferred(world, World.TOPIC);
	}

	static List<DeferredKey> deferred(World world, String topic) {
		OffsetAndMetadata commit = world.kafka.commits.get(new TopicPartition(topic, 0));
		return AckedSetCodec.decode(commit.offset(), commit.metadata()).orElseThrow().deferred();
	}

	static List<Finding> findings(World world, Finding.Kind kind) {
		return world.instances.stream()
			.flatMap((instance) -> instance.doctor.findings(instance.queue).stream())
			.filter((finding) -> finding.kind() == kind)
			.toList();
	}

}
