package io.queuestarter.benchmarks.compare;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * How long records wait while three instances are replaced one by one, a fourth joins,
 * and one is killed. The {@link DeploymentCase cases} of a round meet these changes at
 * the same moments.
 */
public final class DeploymentLoad {

	static final Moment ROLLING = new Moment("rolling deployment", 40, 115);

	static final Moment SCALE_OUT = new Moment("scale-out", 130, 160);

	static final Moment KILL = new Moment("kill", 160, 220);

	/** The last records of a moment get time to start. */
	static final int SECONDS = 230;

	private static final int INSTANCES = 7;

	/** Time for the replacement of one instance. */
	private static final int STEP_SECONDS = 25;

	/** The old instance stops this long after the new one has started. */
	private static final int OVERLAP_SECONDS = 10;

	private final List<Process> instances = new ArrayList<>();

	private final int round;

	private DeploymentLoad(int round) {
		this.round = round;
	}

	/**
	 * Runs all cases, prints figures and draws a chart.
	 * @param args not used
	 * @throws Exception if a process or the chart fails
	 */
	public static void main(String[] args) throws Exception {
		DeploymentFigures figures = new DeploymentFigures();
		try (BrokerProcess broker = BrokerProcess.start("-XX:TieredStopAtLevel=1");
				Cluster cluster = new Cluster(broker.address())) {
			DeploymentCase.ALL.forEach((run) -> cluster.create(run.topic(), DeploymentCase.PARTITIONS));
			cluster.configureGroup(new DeploymentCase(DeploymentCase.By.SHORT_GROUP, 8).topic(),
					Map.of("consumer.session.timeout.ms", "8000", "consumer.heartbeat.interval.ms", "500"));
			for (int round = 0; round < DeploymentCase.ROUNDS.size(); round++) {
				new DeploymentLoad(round).measure(cluster, figures);
			}
		}
		figures.print();
		figures.draw();
	}

	private void measure(Cluster cluster, DeploymentFigures figures) throws IOException, InterruptedException {
		try {
			prepare(cluster.address());
			long startMillis = System.currentTimeMillis();
			run(cluster, startMillis);
			this.instances.forEach((instance) -> instance.destroyForcibly().onExit().join());
			figures.add(IntStream.range(0, INSTANCES).mapToObj((index) -> file(index, "calls")).toList(), startMillis);
		}
		finally {
			this.instances.forEach(Process::destroyForcibly);
		}
	}

	private void prepare(String address) throws IOException, InterruptedException {
		System.out.printf("Round %d of %d%n", this.round + 1, DeploymentCase.ROUNDS.size());
		for (int index = 0; index < INSTANCES; index++) {
			Files.writeString(file(index, "calls"), "");
			this.instances.add(new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
					"-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-classpath",
					System.getProperty("java.class.path"), DeploymentInstance.class.getName(), address,
					file(index, "calls").toString(), Integer.toString(this.round))
				.redirectErrorStream(true)
				.redirectOutput(file(index, "log").toFile())
				.start());
		}
		for (int index = 0; index < INSTANCES; index++) {
			while (Files.size(file(index, "calls")) == 0) {
				if (this.instances.get(index).waitFor(1, TimeUnit.SECONDS)) {
					throw new IllegalStateException("An instance has failed; see " + file(index, "log"));
				}
			}
		}
	}

	private void run(Cluster cluster, long startMillis) throws IOException, InterruptedException {
		try (KafkaProducer<byte[], byte[]> producer = cluster.producer()) {
			for (int number = 0; number < SECONDS * DeploymentCase.RATE; number++) {
				TimeUnit.MILLISECONDS.sleep(startMillis + dueMillis(number) - System.currentTimeMillis());
				if (number % DeploymentCase.RATE == 0) {
					change(number / DeploymentCase.RATE);
				}
				for (DeploymentCase run : DeploymentCase.ROUNDS.get(this.round)) {
					producer.send(new ProducerRecord<>(run.topic(), number % DeploymentCase.PARTITIONS,
							Integer.toString(number).getBytes(StandardCharsets.UTF_8), Probe.value(number, 0, 100)));
				}
			}
		}
	}

	/** Records are sent four times a second. Their wait counts from this time. */
	static long dueMillis(int number) {
		return number * 4L / DeploymentCase.RATE * 250;
	}

	private void change(int second) throws IOException {
		if (second % 10 == 0) {
			System.out.printf("%d of %d s%n", second, SECONDS);
		}
		for (int old = 0; old < 3; old++) {
			int replaced = ROLLING.from() + old * STEP_SECONDS;
			if (second == 0 || second == replaced) {
				start((second == 0) ? old : 3 + old);
			}
			if (second == replaced + OVERLAP_SECONDS) {
				this.instances.get(old).getOutputStream().close();
			}
		}
		if (second == SCALE_OUT.from()) {
			start(INSTANCES - 1);
		}
		if (second == KILL.from()) {
			this.instances.get(3).destroyForcibly();
		}
	}

	private void start(int index) throws IOException {
		this.instances.get(index).getOutputStream().write(0);
		this.instances.get(index).getOutputStream().flush();
	}

	private Path file(int index, String extension) {
		return Path.of("deployment-" + this.round + "-" + index + "." + extension).toAbsolutePath();
	}

	/** A change of the group, and the seconds whose records count for it. */
	record Moment(String name, int from, int to) {
	}

}
