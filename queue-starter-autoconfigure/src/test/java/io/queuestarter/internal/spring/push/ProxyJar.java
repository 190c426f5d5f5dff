package io.queuestarter.internal.spring.push;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.assertj.core.api.Assertions;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.util.function.ThrowingSupplier;

import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The executable proxy, run in a folder of its own with {@code java -jar}.
 */
final class ProxyJar implements AutoCloseable {

	private static final Path JAR = Path.of("src/proxy/target/queue-starter-proxy.jar");

	private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

	private static final Pattern PORT = Pattern.compile("Tomcat started on port (\\d+)");

	private static final Supplier<Path> BUILT = SingletonSupplier.of((ThrowingSupplier<Path>) ProxyJar::build);

	private final Path log;

	private final Process process;

	/**
	 * Starts it with the file {@code proxy.yml} of the folder. Options start with '--',
	 * those of the JVM with '-'.
	 */
	ProxyJar(Path folder, String... options) throws IOException {
		List<String> command = new ArrayList<>(
				List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
		Stream.of(options).filter((option) -> !option.startsWith("--")).forEach(command::add);
		command.addAll(
				List.of("-jar", BUILT.get().toString(), "proxy.yml", "--server.port=0", "--server.address=127.0.0.1"));
		Stream.of(options).filter((option) -> option.startsWith("--")).forEach(command::add);
		this.log = Files.createTempFile(Path.of("target"), "proxy", ".log");
		this.process = new ProcessBuilder(command).directory(folder.toFile())
			.redirectErrorStream(true)
			.redirectOutput(this.log.toFile())
			.start();
		Runtime.getRuntime().addShutdownHook(new Thread(this.process::destroyForcibly));
	}

	/**
	 * The jar of the last build if it is up to date. Otherwise, the README's command
	 * builds one in a copy of the sources.
	 */
	private static Path build() throws IOException, InterruptedException {
		List<Path> sources = filesIn(ROOT.toFile()).map(ROOT::relativize)
			.filter((file) -> file.toString()
				.matches(".*pom\\.xml|LICENSE|\\.mvn/.*|(queue-starter-autoconfigure|src/proxy)/src/main/.*"))
			.toList();
		long built = ROOT.resolve(JAR + ".original").toFile().lastModified();
		if (sources.stream().allMatch((file) -> ROOT.resolve(file).toFile().lastModified() < built)) {
			return ROOT.resolve(JAR);
		}
		Path copy = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "proxy");
		for (Path file : sources) {
			Files.createDirectories(copy.resolve(file).getParent());
			Files.copy(ROOT.resolve(file), copy.resolve(file));
		}
		String command = Files.readAllLines(ROOT.resolve("README.md"))
			.stream()
			.filter((line) -> line.startsWith("mvn -pl src/proxy"))
			.findFirst()
			.orElseThrow();
		ProcessBuilder maven = new ProcessBuilder(command.split(" ")).directory(copy.toFile())
			.redirectErrorStream(true)
			.redirectOutput(copy.resolve("build.log").toFile());
		maven.environment().remove("MAVEN_PROJECTBASEDIR");
		assertThat(maven.start().waitFor()).as(() -> Assertions.contentOf(copy.resolve("build.log").toFile())).isZero();
		return copy.resolve(JAR);
	}

	/** Leaves out the folders in which other builds create and delete files meanwhile. */
	private static Stream<Path> filesIn(File folder) {
		return Stream.of(folder.listFiles())
			.filter((file) -> !List.of("target", "node_modules", ".git").contains(file.getName()))
			.flatMap((file) -> file.isDirectory() ? filesIn(file) : Stream.of(file.toPath()));
	}

	/** Replaces the file at once, as Kubernetes does. */
	static void write(Path folder, String text) throws IOException {
		Files.move(Files.writeString(folder.resolve("next"), text), folder.resolve("proxy.yml"),
				StandardCopyOption.ATOMIC_MOVE);
	}

	String log() {
		return Assertions.contentOf(this.log.toFile());
	}

	boolean isAlive() {
		return this.process.isAlive();
	}

	/** Waits for a text in the log, and returns its line. */
	String awaitLine(String text) {
		RigService.patiently().untilAsserted(() -> assertThat(log()).contains(text));
		return log().lines().filter((line) -> line.contains(text)).findFirst().orElseThrow();
	}

	void awaitStart() {
		RigService.duringStartup().until(() -> !isAlive() || log().contains("Started QueueProxy"));
		assertThat(log()).contains("Started QueueProxy");
	}

	/** Waits for the start. */
	String port() {
		awaitStart();
		return PORT.matcher(log()).results().findFirst().orElseThrow().group(1);
	}

	Http actuator() {
		return Http.actuator(port());
	}

	@Override
	public void close() {
		this.process.destroy();
		assertThat(this.process.onExit()).as("stops when asked to").succeedsWithin(Duration.ofMinutes(1));
	}

}
