package io.queuestarter.benchmarks.compare;

import java.time.Duration;
import java.util.List;
import java.util.Set;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;

import io.queuestarter.benchmarks.compare.BacklogRun.Figures;

/**
 * The latency of web requests, liveness probes and a second listener while a backlog
 * drains, with queues and with plain listeners. It needs the Maven profile {@code web}.
 */
public final class BacklogLoad {

	private static final Set<String> SHORT = Set.of("audit", "compute-virtual");

	private BacklogLoad() {
	}

	/**
	 * Runs the cases, prints figures and draws a chart.
	 * @param args names of cases, none for all. {@code short} runs two cases on this JDK
	 * with a tenth of their records, and fails unless all are finished
	 * @throws Exception if a process or the chart fails
	 */
	public static void main(String[] args) throws Exception {
		System.setProperty("java.awt.headless", "true");
		Assert.state(ClassUtils.isPresent("org.apache.catalina.Server", null),
				"Tomcat is missing; run Maven with -Pweb");
		Options options = new Options(args);
		List<BacklogCase> cases = cases(options);
		long rounds = Computation.roundsFor(Duration.ofMillis(100));
		BacklogReport report = new BacklogReport();
		boolean isComplete = true;
		try (BrokerProcess broker = BrokerProcess.start("-XX:TieredStopAtLevel=1");
				Cluster cluster = new Cluster(broker.address());
				EmbeddedPostgres database = EmbeddedPostgres.start()) {
			BacklogRun.Setup setup = new BacklogRun.Setup(cluster, database, rounds, options.has("short"));
			for (BacklogCase backlog : cases) {
				System.out.println("Running " + backlog.name());
				Figures listener = new BacklogRun(backlog, false, setup).measure();
				Figures queue = new BacklogRun(backlog, true, setup).measure();
				report.add(backlog.name(), queue, listener);
				isComplete &= queue.finished() == queue.records() && listener.finished() == listener.records();
			}
		}
		report.write();
		Assert.state(isComplete || !options.has("short"), "A backlog was not finished in time");
	}

	private static List<BacklogCase> cases(Options options) {
		options.check(
				(name) -> name.equals("short") || BacklogCase.ALL.stream().anyMatch((each) -> each.name().equals(name)),
				Set.of());
		if (options.has("short")) {
			return BacklogCase.ALL.stream().filter((each) -> SHORT.contains(each.name())).toList();
		}
		List<BacklogCase> cases = BacklogCase.ALL.stream().filter((each) -> options.names(each.name())).toList();
		// Fails at once if a JDK is missing.
		return cases;
	}

}
