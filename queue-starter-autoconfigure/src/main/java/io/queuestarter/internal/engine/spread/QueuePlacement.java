package io.queuestarter.internal.engine.spread;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Gives each queue a home among the instances. Every instance computes the same plan from
 * the same names, so nobody has to coordinate.
 */
/*
 * Rendezvous hashing with a bound: each pair of queue and instance has a score, and the
 * best pairs are taken first while the instance has room. Most queues keep their home
 * when an instance or a queue comes or goes.
 */
final class QueuePlacement {

	private QueuePlacement() {
	}

	/** Returns the home of each queue. No instance has two more than another. */
	static Map<String, String> of(Collection<String> queues, Collection<String> instances) {
		List<Pair> pairs = queues.stream()
			.flatMap((queue) -> instances.stream().map((instance) -> new Pair(queue, instance, score(queue, instance))))
			.sorted(Comparator.comparingLong(Pair::score).thenComparing(Pair::queue).thenComparing(Pair::instance))
			.toList();
		Map<String, String> homes = new HashMap<>();
		Map<String, Integer> loads = new HashMap<>();
		int each = queues.size() / instances.size();
		for (int room : List.of(each, each + 1)) {
			for (Pair pair : pairs) {
				if (!homes.containsKey(pair.queue()) && loads.getOrDefault(pair.instance(), 0) < room) {
					homes.put(pair.queue(), pair.instance());
					loads.merge(pair.instance(), 1, Integer::sum);
				}
			}
		}
		return homes;
	}

	/** Lower is better. Instances of all versions must get the same number. */
	static long score(String queue, String instance) {
		return UUID.nameUUIDFromBytes((queue + "\n" + instance).getBytes(StandardCharsets.UTF_8))
			.getMostSignificantBits();
	}

	private record Pair(String queue, String instance, long score) {
	}

}
