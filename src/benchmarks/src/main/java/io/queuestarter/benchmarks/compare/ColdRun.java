package io.queuestarter.benchmarks.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * The process of one arm in the {@link ColdLoad}.
 */
public final class ColdRun {

	private static final int RECORDS = 300_000;

	private ColdRun() {
	}

	/**
	 * Processes the first records of a scenario, and writes their rate to a file.
	 * @param args address of the broker, scenario, arm, group, and the file
	 * @throws InterruptedException if the process is asked to end
	 * @throws IOException if the file cannot be written
	 */
	public static void main(String[] args) throws InterruptedException, IOException {
		System.setProperty("logging.config", "classpath:logback.xml");
		Cluster cluster = new Cluster(args[0]);
		Scenario scenario = scenario(args[1]);
		Probe probe = new Probe(scenario);
		Objects.requireNonNull(Arms.all(cluster).get(args[2]))
			.start(scenario, new BrokerRecords(cluster, scenario.name(), args[3], scenario.load()), probe);
		long first = awaitRecords(probe, 1);
		long start = System.nanoTime();
		long records = awaitRecords(probe, RECORDS) - first;
		Files.writeString(Path.of(args[4]), Double.toString(records * 1e9 / (System.nanoTime() - start)));
		Runtime.getRuntime().halt(0);
	}

	static Scenario scenario(String name) {
		return Scenarios.all().stream().filter((scenario) -> scenario.name().equals(name)).findFirst().orElseThrow();
	}

	private static long awaitRecords(Probe probe, int records) throws InterruptedException {
		while (probe.ended() < records) {
			TimeUnit.MILLISECONDS.sleep(5);
		}
		return probe.ended();
	}

}
