package io.queuestarter.benchmarks.compare;

import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The scenarios that there are.
 */
final class Scenarios {

	private static final Handlers NO_WAIT = Handlers.waiting(0);

	private static final Set<String> ALL = arms(Arms.RAW, Arms.LISTENER, Arms.PARALLEL, Arms.PARALLEL_DEFAULTS,
			Arms.PARALLEL_PLATFORM, Arms.REACTOR, Arms.SHARE, Arms.QUEUE, Arms.ENGINE);

	private static final Set<String> PARALLEL = arms(Arms.THREADS, Arms.PARALLEL, Arms.PARALLEL_DEFAULTS, Arms.REACTOR,
			Arms.SHARE, Arms.QUEUE);

	/** The arms of {@link #PARALLEL}, plus those that keep the order of a key. */
	private static final Set<String> KEYED = arms(Arms.THREADS, Arms.PARALLEL, Arms.PARALLEL_DEFAULTS,
			Arms.PARALLEL_KEY, Arms.PARALLEL_KEY_DEFAULTS, Arms.REACTOR, Arms.SHARE, Arms.QUEUE, Arms.QUEUE_KEY);

	private static final Set<String> PAIR = arms(Arms.PARALLEL, Arms.PARALLEL_DEFAULTS, Arms.QUEUE);

	/** Arms that leave others alone while one record is slow or fails. */
	private static final Set<String> SINGLE = arms(Arms.PARALLEL, Arms.PARALLEL_DEFAULTS, Arms.SHARE, Arms.QUEUE);

	/** Arms that do not wait for a backlog; a large buffer lets records wait in it. */
	private static final Set<String> LATENCY = arms(Arms.PARALLEL, Arms.PARALLEL_DEFAULTS, Arms.SHARE, Arms.QUEUE);

	/** Arms that keep the order of a key, and the same without order. */
	private static final Set<String> ORDERED = arms(Arms.PARALLEL, Arms.PARALLEL_DEFAULTS, Arms.PARALLEL_KEY,
			Arms.PARALLEL_KEY_DEFAULTS, Arms.QUEUE, Arms.QUEUE_KEY);

	private Scenarios() {
	}

	static Set<String> arms(String... names) {
		return new LinkedHashSet<>(Arrays.asList(names));
	}

	static boolean contains(String name) {
		return all().stream().anyMatch((scenario) -> scenario.name().equals(name));
	}

	static List<Scenario> all() {
		// A comes first, because it leaves the compiler a processor.
		return List.of(
				new Scenario("A", "handlers that do nothing, 1 partition", Load.backlog(1, 1_000_000), NO_WAIT, 100,
						false, ALL),
				new Scenario("I", "handlers that do nothing, 1,000 partitions", Load.backlog(1000, 1_000_000), NO_WAIT,
						100, false,
						arms(Arms.RAW, Arms.LISTENER, Arms.LISTENER_2, Arms.LISTENER_4, Arms.PARALLEL,
								Arms.PARALLEL_DEFAULTS, Arms.QUEUE, Arms.QUEUE_2, Arms.QUEUE_4, Arms.ENGINE)),
				new Scenario("B", "10 ms, 1,000 in flight, 1 partition", Load.backlog(1, 400_000), Handlers.waiting(10),
						1000, false, PARALLEL),
				new Scenario("D", "10 ms, 1 in 1,000 takes 2 s, 200 in flight, 1 partition", Load.backlog(1, 200_000),
						Handlers.waiting(10).slow(1000, 2000), 200, false, PAIR),
				new Scenario("D-slow", "10 ms, 1 in 20,000 takes 20 s, 200 in flight, 1 partition",
						Load.backlog(1, 800_000), Handlers.waiting(10).slow(20_000, 20_000), 200, false, PAIR),
				new Scenario("E", "1 ms, 250 in flight, 4 partitions", Load.backlog(4, 500_000), Handlers.waiting(1),
						250, false, KEYED),
				new Scenario("C", "10 ms, 5,000 in flight, 4 partitions", Load.backlog(4, 500_000),
						Handlers.waiting(10), 5000, false, PARALLEL),
				new Scenario("L", "handlers that only compute, as many as processors, 18 KB, 1 partition",
						Load.backlog(1, 50_000).ofBytes(18_000), Handlers.computing(30),
						Runtime.getRuntime().availableProcessors(), false, arms(Arms.LISTENER, Arms.QUEUE)),
				new Scenario("M", "1 KB of JSON into a record class, with observations and Prometheus, 4 partitions",
						Load.backlog(4, 400_000).ofBytes(Load.JSON), NO_WAIT, 250, false,
						arms(Arms.LISTENER_JSON, Arms.LISTENER_JSON_2, Arms.LISTENER_JSON_4, Arms.QUEUE_JSON,
								Arms.ADOPTED_JSON)),
				new Scenario("A-source", "handlers that do nothing, 1 partition, records without a broker",
						Load.backlog(1, 2_000_000).withoutBroker(), NO_WAIT, 100, false,
						arms(Arms.RAW, Arms.LISTENER, Arms.PARALLEL, Arms.PARALLEL_KEY, Arms.QUEUE, Arms.ENGINE)),
				new Scenario("F-sound", "10 ms, 200 in flight, 1 partition", Load.backlog(1, 100_000),
						Handlers.waiting(10), 200, false, SINGLE),
				new Scenario("F", "10 ms, 1 in 10 fails in each of 3 attempts, 200 in flight, 1 partition",
						Load.backlog(1, 100_000), Handlers.waiting(10).failing(10), 200, false, SINGLE),
				new Scenario("G", "100 records a second, 1 partition", Load.backlog(1, 5000).paced(100, 12), NO_WAIT,
						100, true,
						arms(Arms.RAW, Arms.LISTENER, Arms.PARALLEL, Arms.PARALLEL_DEFAULTS, Arms.SHARE, Arms.QUEUE,
								Arms.ENGINE)),
				new Scenario("H-cold", "5 ms, 100 records a second in 3 partitions, 100 in flight",
						Load.backlog(4, 100).onHotPartition().paced(100, 8), Handlers.waiting(5), 100, false, LATENCY),
				new Scenario("H", "5 ms, 100 records a second in 3 partitions, a backlog in a fourth, 100 in flight",
						Load.backlog(4, 400_000).onHotPartition().paced(100, 8), Handlers.waiting(5), 100, false,
						LATENCY),
				new Scenario("J", "1 ms, 250 in flight, 1 KB, 1 partition beside 3 empty ones",
						Load.backlog(4, 200_000).onHotPartition().ofBytes(1000), Handlers.waiting(1), 250, false,
						arms(Arms.THREADS, Arms.PARALLEL, Arms.PARALLEL_DEFAULTS, Arms.REACTOR, Arms.QUEUE)),
				new Scenario("K", "1 ms, 250 in flight, 4 partitions, 1,000 keys by Zipf",
						Load.backlog(4, 100_000).keyed(Keys.zipf(1000)), Handlers.waiting(1), 250, false, ORDERED),
				new Scenario("K-many", "as K, with 100,000 keys", Load.backlog(4, 100_000).keyed(Keys.zipf(100_000)),
						Handlers.waiting(1), 250, false, ORDERED),
				new Scenario("K-even", "5 ms, 50 in flight, 4 partitions, 4,000 keys",
						Load.backlog(4, 60_000).keyed(new Keys(4000, 0, false)), Handlers.waiting(5), 50, false,
						arms(Arms.PARALLEL_KEY, Arms.PARALLEL_KEY_DEFAULTS, Arms.QUEUE_KEY)),
				new Scenario("K-hot", "as K-even, and as many records of one more key, which do not count",
						Load.backlog(4, 120_000).keyed(new Keys(4000, 0, true)), Handlers.waiting(5), 50, false,
						arms(Arms.QUEUE_KEY)),
				new Scenario("Decaton-1", "10 ms, 20 in flight a partition, 3 partitions", Load.backlog(3, 100_000),
						Handlers.waiting(10), 60, false, SINGLE),
				new Scenario("Decaton-2", "handlers that do nothing, 20 in flight a partition, 3 partitions",
						Load.backlog(3, 1_000_000), NO_WAIT, 60, false, SINGLE),
				new Scenario("Decaton-3", "5 times 4 ms, 2,000 in flight, 3 partitions", Load.backlog(3, 100_000),
						Handlers.waiting(4).times(5), 2000, false, SINGLE),
				new Scenario("Decaton-4", "handlers that do nothing, 2,000 in flight, 3 partitions",
						Load.backlog(3, 1_000_000), NO_WAIT, 2000, false, SINGLE));
	}

}
