package io.queuestarter.pairwise;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * The rules about retention. They assume the worst broker: one with a segment for each
 * record, which deletes as soon as it may.
 */
final class Deletions {

	/** Time in which a failing record ends once its deletion is imminent. */
	private static final long REACTION_MILLIS = 10_000;

	private Deletions() {
	}

	/**
	 * Shortens the retention of a random life. Slow calls and pauses may outlast it, so
	 * only the bad records that hold a key are judged, while nothing else disturbs.
	 */
	static void keepForAMinute(World world) {
		world.sources.forEach((source) -> world.kafka.configs.put(source, Map.of("retention.ms", "60000")));
		requireNoHeldLoss(world, world.millis());
	}

	private static void requireNoHeldLoss(World world, long calmSince) {
		// maintainers/retention.md: without reports, a clock that is behind delays
		// letters.
		boolean isCalm = world.rules.isCalm() && world.faults.clockErrorMillis() < REACTION_MILLIS / 5
				&& world.operator.inForce().findAny().isEmpty();
		long limit = world.millis() - REACTION_MILLIS;
		for (Trip trip : (isCalm && calmSince < limit) ? world.trips : List.<Trip>of()) {
			if (trip.isPoison && !trip.isFinished() && trip.lastCopy == null && trip.failingSince < limit
					&& !world.rules.isInLongFirstCall(trip, REACTION_MILLIS)
					&& world.rules.lane(trip).properties().isOrdered()) {
				world.rules.require(trip.offset >= endOfShare(world, trip.source(), 1),
						"Holding loses nothing: Kafka may delete %s", trip);
			}
		}
		long since = isCalm ? calmSince : world.millis();
		world.later(1_000, () -> requireNoHeldLoss(world, since));
	}

	/** No source record is unfinished once Kafka may delete it. */
	static void requireNoLoss(World world) {
		Map<TopicPartition, Long> ends = new HashMap<>();
		for (Trip trip : world.trips) {
			if (!trip.isFinished() && trip.lastCopy == null) {
				world.rules
					.require(
							trip.offset >= ends.computeIfAbsent(trip.source(), (source) -> endOfShare(world, source, 1))
									&& !isOldTombstone(world, trip, 1),
							"Holding loses nothing: Kafka may delete %s", trip);
			}
		}
	}

	/**
	 * A record ends for retention only if it, or a later one, has used half of a limit:
	 * maintainers/retention.md.
	 */
	static void requireThreat(World world, Trip trip) {
		boolean isUnknown = world.kafka.grants.containsKey(trip.topic);
		long millis = Long.parseLong(setting(world, trip.topic, "retention.ms"));
		world.rules.require(
				(millis >= 0 && world.millis() + world.faults.clockErrorMillis() - trip.sent + trip.age >= millis / 2)
						|| trip.offset < endOfShare(world, trip.source(), 0.5)
						|| (isUnknown && world.millis() - trip.sent + trip.age >= 3_600_000)
						|| world.trips.stream().anyMatch((other) -> isOldTombstone(world, other, 0.5))
						|| holdsOlderScheduledRecord(world, trip)
						|| (trip.lastCopy != null && endOfShare(world, trip.source(), 0.5) > 0),
				"Healthy: %s is dead-lettered for retention, but is far from its deletion", trip);
		world.history.add(trip, "is dead-lettered for retention");
	}

	/** Such a record takes its turn when it is due, so it can wait for a newer one. */
	private static boolean holdsOlderScheduledRecord(World world, Trip trip) {
		long end = endOfShare(world, trip.source(), 0.5);
		return world.trips.stream()
			.anyMatch((older) -> older.due > 0 && older.lastCopy == null && older.offset < end && !older.isFinished()
					&& world.rules.orderKey(trip).equals(world.rules.orderKey(older)));
	}

	/** The offset before which records have used a share of a limit by age or size. */
	private static long endOfShare(World world, TopicPartition partition, double share) {
		if (!setting(world, partition.topic(), "cleanup.policy").contains("delete")) {
			return 0;
		}
		List<ConsumerRecord<byte[], byte[]>> log = world.kafka.log(partition);
		long millis = Long.parseLong(setting(world, partition.topic(), "retention.ms"));
		long oldest = world.clock.now().toEpochMilli() - (long) (share * millis);
		int byAge = 0;
		while (millis >= 0 && byAge < log.size() && log.get(byAge).timestamp() < oldest) {
			byAge++;
		}
		long bytes = Long.parseLong(setting(world, partition.topic(), "retention.bytes"));
		int bySize = (bytes >= 0) ? log.size() : 0;
		for (long behind = 0; bySize > 0 && behind < share * bytes; bySize--) {
			behind += FakeAdmin.sizeOf(log.get(bySize - 1));
		}
		return Math.max(byAge, bySize);
	}

	private static boolean isOldTombstone(World world, Trip trip, double share) {
		return trip.bytes == 0 && setting(world, trip.topic, "cleanup.policy").contains("compact") && world.millis()
				- trip.sent >= share * Long.parseLong(setting(world, trip.topic, "delete.retention.ms"));
	}

	private static String setting(World world, String topic, String name) {
		return Objects.requireNonNullElse(world.kafka.configs.getOrDefault(topic, Map.of()).get(name),
				FakeAdmin.DEFAULTS.get(name));
	}

}
