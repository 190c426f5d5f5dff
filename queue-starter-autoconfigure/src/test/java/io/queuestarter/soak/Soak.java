package io.queuestarter.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

import org.springframework.util.Assert;
import org.springframework.util.FileSystemUtils;

import io.queuestarter.soak.check.Checker;
import io.queuestarter.soak.check.GrowthRule;
import io.queuestarter.soak.check.History.Resource;
import io.queuestarter.soak.check.HistoryReader;
import io.queuestarter.soak.service.HistoryFile;
import io.queuestarter.soak.service.Workload;
import io.queuestarter.testkit.ChildJvm;

/**
 * Runs the product under traffic and faults, and then checks its history.
 * {@code src/docs/maintainers/how-we-test.md} has the command.
 */
public final class Soak {

	/** Longer than the longest retry delay, which is five minutes. */
	private static final Duration CATCH_UP_LIMIT = Duration.ofMinutes(6);

	private final SoakOptions options;

	private final Path folder;

	private final SoakSystem system;

	private final long startNanos = System.nanoTime();

	private Soak(SoakOptions options, Path folder, SoakSystem system) {
		this.options = options;
		this.folder = folder;
		this.system = system;
	}

	/**
	 * Exits with 0 if all rules hold, with 1 if one is broken, and with 2 if the soak
	 * could not run to its end.
	 */
	public static void main(String[] args) {
		ProcessHandle.current().parent().ifPresent((maven) -> maven.onExit().thenRun(() -> System.exit(2)));
		SoakOptions options = readOptions();
		Path folder = Path.of("target", "soak", "seed-" + options.seed()).toAbsolutePath();
		try {
			FileSystemUtils.deleteRecursively(folder);
			logToFile(Files.createDirectories(folder).resolve("controller.log"));
			System.out.printf(
					"Soak of %d min with seed %d, the %s group protocol, and %d records a second for each of %d queues, ten times as many for the ledger%nLogs and history: %s%nStarting three brokers, PostgreSQL and three instances%n",
					options.minutes(), options.seed(), options.groupProtocol(), options.rate(), Workload.QUEUES.size(),
					folder);
			try (SoakSystem system = new SoakSystem(folder)) {
				system.start(options);
				new Soak(options, folder, system).run();
			}
			System.exit(SoakReport.write(folder) ? 0 : 1);
		}
		catch (Throwable ex) {
			ex.printStackTrace();
			System.out.println("FAILED: the soak did not run to its end. The logs are in " + folder);
			System.exit(2);
		}
	}

	private static SoakOptions readOptions() {
		try {
			return SoakOptions.from(System.getProperties());
		}
		catch (IllegalArgumentException ex) {
			System.err.println(ex.getMessage());
			System.exit(2);
			throw ex;
		}
	}

	/** Kafka's controller runs in this JVM, and its log would hide the progress. */
	private static void logToFile(Path file) {
		System.setProperty("LOG_FILE", file.toString());
		System.setProperty("logback.configurationFile", "logback-soak.xml");
	}

	private void run() throws IOException, InterruptedException {
		try (HistoryFile sessions = new HistoryFile(this.folder.resolve("sessions.txt"))) {
			Workload.QUEUES.forEach((queue) -> sessions.write(queue, this.options.sessionMillis(queue)));
		}
		try (ChildJvm traffic = Traffic.start(this.folder, this.system.bootstrap(), this.options);
				HistoryFile faults = new HistoryFile(this.folder.resolve("faults.txt"));
				HistoryFile samples = new HistoryFile(this.folder.resolve("samples-network.txt"))) {
			FaultPlan plan = new FaultPlan(this.options.seed());
			stayCalm(20);
			while (!timeLeft().isNegative()) {
				requireAlive(traffic);
				sample(samples);
				FaultPlan.Step step = plan.next();
				inject(step, faults);
				stayCalm(step.calmSeconds());
			}
			requireAlive(traffic);
			traffic.terminate();
			traffic.awaitEnd();
		}
		catchUp();
	}

	private void inject(FaultPlan.Step step, HistoryFile faults) throws InterruptedException {
		FaultInjector injector = new FaultInjector(this.system);
		String target = injector.targetOf(step);
		progress(step.kind().label() + " (" + target + ")"
				+ ((step.seconds() > 0) ? " for " + step.seconds() + " s" : "")
				+ (this.system.hasDeferredKeys() ? ", with deferred keys" : ""));
		long start = System.currentTimeMillis();
		injector.inject(step);
		faults.write(step.kind(), target, start, System.currentTimeMillis());
	}

	private void stayCalm(int seconds) throws InterruptedException {
		TimeUnit.SECONDS.sleep(Math.min(seconds, timeLeft().toSeconds() + 1));
	}

	private void requireAlive(ChildJvm traffic) {
		Assert.state(traffic.isAlive(), "The producer has ended by itself");
		for (SoakInstance instance : this.system.instances()) {
			Assert.state(instance.process().isAlive(), "Instance " + instance.name() + " has ended by itself");
		}
	}

	/**
	 * Samples only between faults, because a cut connection is no saved one. The
	 * instances sample their heap and threads themselves.
	 */
	private void sample(HistoryFile samples) {
		long now = System.currentTimeMillis();
		this.system.instances()
			.forEach((instance) -> samples.write(now, Resource.CONNECTIONS, instance.name(), instance.connections()));
		samples.write(now, Resource.TOPICS, GrowthRule.LASTING_INSTANCE, this.system.topics().size());
	}

	/**
	 * Merges dead letters until every record is processed. Open records count as lost
	 * once their number has stopped falling, so the backlog of a slow machine does not.
	 */
	private void catchUp() throws IOException, InterruptedException {
		long deadline = System.nanoTime() + CATCH_UP_LIMIT.toNanos();
		int fewestOpen = Integer.MAX_VALUE;
		int open;
		do {
			FaultInjector.merge(this.system.instances().get(0));
			TimeUnit.SECONDS.sleep(22);
			this.system.exportResults();
			open = new Checker(HistoryReader.read(this.folder)).nothingIsLost().violations().size();
			progress("traffic has ended; " + open + " records are not processed yet");
			if (open < fewestOpen) {
				fewestOpen = open;
				deadline = System.nanoTime() + CATCH_UP_LIMIT.toNanos();
			}
		}
		while (open > 0 && System.nanoTime() - deadline < 0);
		if (open == 0) {
			this.system.awaitCommits();
		}
		this.system.instances().forEach((instance) -> instance.process().terminate());
		this.system.instances().forEach((instance) -> instance.process().awaitEnd());
		this.system.exportResults();
	}

	private Duration timeLeft() {
		return this.options.duration().minusNanos(System.nanoTime() - this.startNanos);
	}

	private void progress(String event) {
		Duration elapsed = Duration.ofNanos(System.nanoTime() - this.startNanos);
		System.out.printf("%3d:%02d of %d:00  %s%n", elapsed.toMinutes(), elapsed.toSecondsPart(),
				this.options.minutes(), event);
	}

}
