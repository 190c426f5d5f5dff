package io.queuestarter.benchmarks.compare;

import java.util.Locale;
import java.util.stream.Stream;

/**
 * Times each of the {@link Features} beside its floor, at a usual size and at ten times
 * that. The system property {@code features} selects them by a regular expression, and
 * {@code factors} names other sizes, such as {@code 1,50}.
 */
public final class FeatureLoad {

	private FeatureLoad() {
	}

	/**
	 * Runs the features, and prints a table.
	 * @param args none
	 * @throws Exception if a run fails
	 */
	public static void main(String[] args) throws Exception {
		System.setProperty("logging.config", "classpath:logback.xml");
		int[] factors = Stream.of(System.getProperty("factors", "1,10").split(",", -1))
			.mapToInt(Integer::parseInt)
			.toArray();
		System.out
			.printf("| work | records | queue | floor | queue / floor | growth |%n|---|---:|---:|---:|---:|---:|%n");
		try (BrokerProcess broker = BrokerProcess.start(); Cluster cluster = new Cluster(broker.address())) {
			for (Features.Feature feature : Features.ALL) {
				if (feature.name().matches(System.getProperty("features", ".*"))) {
					measure(cluster, feature, factors);
				}
			}
		}
	}

	private static void measure(Cluster cluster, Features.Feature feature, int[] factors) throws Exception {
		// This round only warms up.
		seconds(cluster, feature.queue(), feature.records());
		seconds(cluster, feature.floor(), feature.records());
		double before = 0;
		for (int factor : factors) {
			int records = factor * feature.records();
			double queue = seconds(cluster, feature.queue(), records);
			double floor = seconds(cluster, feature.floor(), records);
			System.out.printf(Locale.ROOT, "| %s | %,d | %.2f s | %.2f s | %.1f | %s |%n", feature.name(), records,
					queue, floor, queue / floor,
					(before > 0) ? String.format(Locale.ROOT, "%.1f", queue / before) : "");
			before = queue;
		}
	}

	private static double seconds(Cluster cluster, Features.Timed work, int records) throws Exception {
		FeatureRun run = new FeatureRun(cluster, records);
		try {
			return work.nanos(run) / 1e9;
		}
		finally {
			cluster.deleteAll((topic) -> topic.startsWith(run.topic));
		}
	}

}
