package io.queuestarter.internal.engine.spread;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Gives each queue a <em>home</em>: the instance that is first to get a partition that is
 * left over after an even division. Otherwise one instance would run all queues that have
 * a single partition. Every instance computes the same plan from the same names, so no
 * coordination is needed.
 */
/*
 * This is rendezvous hashing with a bound. Each pair of queue and instance has a score,
 * and the best pairs are taken first while the instance is below the bound. With 10
 * queues and 3 instances, a first pass gives each instance 3 queues, and a second pass
 * places the last queue. Most queues keep their home when an instance or a queue comes or
 * goes.
 */
final class QueuePlacement {

	private QueuePlacement() {
	}

	/**
	 * Returns the home of each queue. The numbers of queues per instance differ by at
	 * most one.
	 */
	static Map<String, String> of(Collection<String> queues, Collection<String> instances) {
		List<Pair> pairs = queues.stream()
			.flatMap((queue) -> instances.stream().map((instance) -> new Pair(queue, instance, score(queue, instance))))
			.sorted(Comparator.comparingLong(Pair::score).thenComparing(Pair::queue).thenComparing(Pair::instance))
			.toList();
		Map<String, String> homes = new HashMap<>();
		Map<String, Integer> loads = new HashMap<>();
		int queuesPerInstance = queues.size() / instances.size();
		for (int maxQueues : List.of(queuesPerInstance, queuesPerInstance + 1)) {
			for (Pair pair : pairs) {
				if (!homes.containsKey(pair.queue()) && loads.getOrDefault(pair.instance(), 0) < maxQueues) {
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
