package io.queuestarter.testkit;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The parsed classes of Spring and Kafka, for class data sharing. The tests start about a
 * hundred JVMs, which would otherwise spend much of their time on loading classes. They
 * use the archive once {@code .ci/run class-archive} has written it.
 */
public class ClassArchive {

	private static final List<String> ENTRIES = List
		.of(System.getProperty("java.class.path").split(File.pathSeparator));

	/** An archive holds only classes of jars, and these must begin the class path. */
	private static final List<String> JARS = ENTRIES.stream()
		.filter((entry) -> entry.endsWith(".jar") && !new File(entry).getName().startsWith("queue-starter"))
		.toList();

	private static final Path FILE = Path
		.of("target", "classes-%x.jsa".formatted(Objects.hash(JARS, Runtime.version().toString())))
		.toAbsolutePath();

	/** Loads the classes that are archived. */
	public static void main(String[] args) {
		ChildJvm.endWithParent();
		String topic = Broker.newTopic("archived", 1);
		Broker.send(topic, null, "bad");
		try (QueueApp app = Checkout.app(topic).start()) {
			DeadLetter.await(topic, 1);
			Http.actuator(app).get("queues");
		}
		System.exit(0);
	}

	/** The options of {@code java} for a class path, with the archive if it fits. */
	public static List<String> options(String classPath) {
		List<String> entries = List.of(classPath.split(File.pathSeparator));
		if (!Files.exists(FILE) || !entries.containsAll(JARS)) {
			return List.of("-cp", classPath);
		}
		return List.of("-XX:SharedArchiveFile=" + FILE, "-cp",
				Stream.concat(JARS.stream(), entries.stream())
					.distinct()
					.collect(Collectors.joining(File.pathSeparator)));
	}

	/** Runs only by name. */
	@Test
	void write() {
		run("-XX:DumpLoadedClassList=" + FILE + ".list", "-cp", String.join(File.pathSeparator, ENTRIES),
				getClass().getName());
		run("-Xshare:dump", "-XX:SharedClassListFile=" + FILE + ".list", "-XX:SharedArchiveFile=" + FILE, "-cp",
				String.join(File.pathSeparator, JARS));

		assertThat(FILE).as("see %s.log", FILE).exists();
	}

	private static void run(String... arguments) {
		try (ChildJvm jvm = ChildJvm.start(List.of(arguments), Path.of(FILE + ".log"))) {
			RigService.patiently().atMost(Duration.ofMinutes(10)).until(() -> !jvm.isAlive());
		}
	}

}
