package io.queuestarter.benchmarks.compare;

import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;

import com.sun.management.OperatingSystemMXBean;
import org.apache.kafka.clients.consumer.KafkaConsumer;

/**
 * What the measurements were made on.
 *
 * @param processor name of the processor
 * @param processors number of processors that this process may use
 * @param gigabytes size of the memory
 * @param system operating system
 * @param java version of Java, and whether handlers run on virtual threads
 * @param kafka version of Kafka's client
 * @param commit commit of the working copy
 * @param date the day
 */
record Machine(String processor, int processors, long gigabytes, String system, String java, String kafka,
		String commit, String date) {

	static Machine here() {
		OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
		return new Machine(readProcessor(), Runtime.getRuntime().availableProcessors(),
				Math.round(system.getTotalMemorySize() / 1e9),
				System.getProperty("os.name") + " " + System.getProperty("os.version"),
				System.getProperty("java.version") + ", " + System.getProperty("java.vendor") + ", virtual threads",
				readKafka(), readCommit(), LocalDate.now(ZoneOffset.UTC).toString());
	}

	private static String readProcessor() {
		try (Stream<String> lines = Files.lines(Path.of("/proc/cpuinfo"))) {
			return lines.filter((line) -> line.startsWith("model name"))
				.findFirst()
				.map((line) -> line.substring(line.indexOf(':') + 1).trim())
				.orElse(System.getProperty("os.arch"));
		}
		catch (IOException ex) {
			return System.getProperty("os.arch");
		}
	}

	private static String readKafka() {
		Properties properties = new Properties();
		try (InputStream file = KafkaConsumer.class.getResourceAsStream("/kafka/kafka-version.properties")) {
			properties.load(file);
		}
		catch (IOException ex) {
			return "unknown";
		}
		return properties.getProperty("version", "unknown");
	}

	/** Changes of the docs do not count, because a run writes its figures there. */
	private static String readCommit() {
		try {
			String commit = git("describe", "--always");
			String changes = git("status", "--porcelain", "--untracked-files=no", ":/", ":(top,exclude)src/docs");
			return commit.isEmpty() ? "unknown" : commit + (changes.isEmpty() ? "" : "-dirty");
		}
		catch (IOException ex) {
			return "unknown";
		}
	}

	private static String git(String... arguments) throws IOException {
		ProcessBuilder git = new ProcessBuilder("git");
		git.command().addAll(List.of(arguments));
		return new String(git.start().getInputStream().readAllBytes(), StandardCharsets.UTF_8).trim();
	}

	@Override
	public String toString() {
		return String.format("%s, %d processors, %d GB, %s; Java %s; Kafka %s; commit %s; %s", this.processor,
				this.processors, this.gigabytes, this.system, this.java, this.kafka, this.commit, this.date);
	}

}
