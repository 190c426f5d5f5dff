package io.queuestarter.benchmarks.compare;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;

/**
 * A scenario that is repeated with one number growing: no curve may be worse than linear.
 *
 * @param name short name
 * @param axis what grows
 * @param byTens whether it grows by tens
 * @param points the scenarios, by that number
 */
record Growth(String name, String axis, boolean byTens, List<Point> points) {

	private static final Set<String> ARMS = Scenarios.arms(Arms.RAW, Arms.QUEUE, Arms.ENGINE);

	static List<Growth> all() {
		return List.of(
				of("partitions", "partitions", true, List.of(1, 10, 100, 1000),
						(partitions) -> new Scenario("partitions-" + partitions, partitions + " partitions",
								Load.backlog(partitions, 500_000), Handlers.waiting(0), 100, false, ARMS)),
				of("in-flight", "in flight", true, List.of(10, 100, 1000, 10_000, 100_000),
						(inFlight) -> new Scenario("in-flight-" + inFlight, inFlight + " in flight, 10 ms",
								Load.backlog(4, Math.min(600_000, 300 * inFlight)), Handlers.waiting(
										10),
								inFlight, false, Scenarios.arms(Arms.QUEUE, Arms.ENGINE))),
				of("bytes", "bytes of a record", true, List.of(100, 1000, 10_000, 100_000, 1_000_000),
						(bytes) -> new Scenario("bytes-" + bytes, "records of " + bytes + " bytes",
								Load.backlog(1, Math.max(500, Math.min(200_000, 500_000_000 / bytes))).ofBytes(bytes),
								Handlers.waiting(0), 100, false, ARMS)),
				of("window", "records that one keeps from being committed", true,
						List.of(1000, 10_000, 100_000, 1_000_000),
						(records) -> new Scenario("window-" + records,
								"one record after the other holds back " + records, Load.backlog(1, 2_000_000),
								Handlers.waiting(0).holding(records), 100, false,
								Scenarios.arms(Arms.QUEUE, Arms.ENGINE))));
	}

	static boolean contains(String name) {
		return all().stream().anyMatch((growth) -> growth.name().equals(name));
	}

	private static Growth of(String name, String axis, boolean byTens, List<Integer> numbers,
			IntFunction<Scenario> scenario) {
		List<Point> points = new ArrayList<>();
		numbers.forEach((number) -> points.add(new Point(number, scenario.apply(number))));
		return new Growth(name, axis, byTens, points);
	}

	/**
	 * One of the scenarios.
	 *
	 * @param number what has grown to how much
	 * @param scenario the scenario
	 */
	record Point(int number, Scenario scenario) {

	}

}
