package io.queuestarter.internal.spring.push;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.junit.jupiter.api.Assumptions;

import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

/**
 * A server in another language, whose code is in {@code src/test/receivers}. It prints a
 * line for each request.
 */
final class Receiver implements AutoCloseable {

	private static final Pattern PORT = Pattern.compile("(?:port |http://127.0.0.1:)([0-9]+)");

	private static final Path SOURCES = Path.of("src", "test", "receivers");

	/**
	 * One file for each start. A pipe would lose its last lines when the server is
	 * killed.
	 */
	private final List<Path> outputs = new ArrayList<>();

	private final List<String> command;

	private final Path folder;

	private Process process;

	private int port;

	private Receiver(Path folder, List<String> command) {
		this.folder = folder;
		this.command = command;
		this.process = launch();
	}

	/** Starts a script on Node.js, with its packages. */
	static Receiver node(String script, String... arguments) {
		Path folder = Path.of("target", "receivers");
		try {
			install(Files.createDirectories(folder));
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		List<String> command = new ArrayList<>(List.of("node", script, "0"));
		command.addAll(List.of(arguments));
		return new Receiver(folder, command);
	}

	/** The tests of several JVMs share the folder. */
	private static void install(Path folder) throws IOException {
		try (FileChannel lock = FileChannel.open(folder.resolve("lock"), StandardOpenOption.CREATE,
				StandardOpenOption.WRITE); Stream<Path> sources = Files.list(SOURCES)) {
			lock.lock();
			for (Path source : sources.toList()) {
				Path copy = folder.resolve(source.getFileName());
				if (!Files.exists(copy) || Files.mismatch(source, copy) >= 0) {
					Files.copy(source, copy, StandardCopyOption.REPLACE_EXISTING);
				}
			}
			if (Files.exists(folder.resolve("node_modules"))) {
				return;
			}
			requireOrSkip("npm", "--version");
			if (!succeeds(folder, "npm", "install", "--no-audit", "--no-fund", "--ignore-scripts")) {
				throw new IllegalStateException("npm could not install the packages of " + SOURCES);
			}
		}
	}

	/** Starts an ASGI application with uvicorn. */
	static Receiver uvicorn(String application) {
		// Debian's packages belong to Debian's Python, which may not be the default one.
		String python = Stream.of("python3", "/usr/bin/python3")
			.filter((candidate) -> succeeds(SOURCES, candidate, "-c", "import uvicorn"))
			.findFirst()
			.orElse("python3");
		requireOrSkip(python, "-c", "import uvicorn");
		return new Receiver(SOURCES, List.of(python, "-B", "-m", "uvicorn", application, "--port", "0"));
	}

	/** Continuous integration has all servers; other machines may not. */
	private static void requireOrSkip(String... command) {
		if (System.getenv("CI") == null) {
			Assumptions.assumeTrue(succeeds(SOURCES, command), () -> "Not installed: " + command[0]);
		}
	}

	private static boolean succeeds(Path folder, String... command) {
		try {
			Process process = new ProcessBuilder(command).directory(folder.toFile())
				.redirectErrorStream(true)
				.redirectOutput(ProcessBuilder.Redirect.DISCARD)
				.start();
			return process.waitFor(2, TimeUnit.MINUTES) && process.exitValue() == 0;
		}
		catch (IOException ex) {
			return false;
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return false;
		}
	}

	private Process launch() {
		try {
			Path output = Files.createTempFile(Path.of("target"), "receiver", ".log");
			this.outputs.add(output);
			Process started = new ProcessBuilder(this.command).directory(this.folder.toFile())
				.redirectErrorStream(true)
				.redirectOutput(output.toFile())
				.start();
			RigService.patiently()
				.pollInterval(Duration.ofMillis(20))
				.until(() -> !started.isAlive() || linesOf(output).anyMatch(PORT.asPredicate()));
			Matcher found = PORT.matcher(Files.readString(output));
			if (!found.find()) {
				throw new IllegalStateException("Ended at once: " + this.command);
			}
			this.port = Integer.parseInt(found.group(1));
			return started;
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/** The complete lines of a file. */
	private static Stream<String> linesOf(Path output) {
		try {
			String text = Files.readString(output);
			return text.substring(0, text.lastIndexOf('\n') + 1).lines();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/** Kills the server and starts it again on the same port. */
	void restart() {
		close();
		if (this.command.get(2).equals("0")) {
			this.command.set(2, Integer.toString(this.port));
		}
		this.process = launch();
	}

	String address() {
		return "localhost:" + this.port;
	}

	/** What the server has printed after its port. */
	List<String> lines() {
		return this.outputs.stream()
			.flatMap((output) -> linesOf(output).dropWhile(PORT.asPredicate().negate()).skip(1))
			.toList();
	}

	void awaitLines(int count) {
		QueueApp.eventually().until(() -> lines().size() >= count);
	}

	@Override
	public void close() {
		this.process.destroyForcibly().onExit().join();
	}

}
