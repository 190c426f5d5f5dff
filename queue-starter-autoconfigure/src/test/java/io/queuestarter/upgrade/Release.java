package io.queuestarter.upgrade;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import javax.tools.ToolProvider;

import org.junit.jupiter.api.Assumptions;

import io.queuestarter.QueueListener;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A released version, and the files that {@link ReleaseRecorder} wrote with it.
 *
 * @param name its commit or tag
 */
public record Release(String name) {

	static final Release FIRST = new Release("0358cce");

	static final Release SECOND = new Release("3c26c42");

	static final Release THIRD = new Release("3520198");

	static final Release FOURTH = new Release("a2dba991");

	static final Release FIFTH = new Release("19f5915b");

	static final Release SIXTH = new Release("21b38cbd");

	static final Release SEVENTH = new Release("ddd62e43");

	static final Release EIGHTH = new Release("f9571150");

	/** Its instances may share a group with this version, and its API is checked. */
	public static final Release LATEST = EIGHTH;

	/** Also valid from the module for Spring Boot 3. */
	static final Path FOLDER = Path.of("../queue-starter-autoconfigure/src/test/releases");

	private static String latestClassPath;

	static List<Release> all() {
		List<Release> all = Stream.of(FOLDER.toFile().listFiles(File::isDirectory))
			.map(File::getName)
			.sorted()
			.map(Release::new)
			.toList();
		assertThat(all).contains(FIRST, SECOND, THIRD, FOURTH, FIFTH, SIXTH, SEVENTH, EIGHTH);
		return all;
	}

	/** Those with reports, live limits, notes, gaps and crash marks. */
	static List<Release> fromThird() {
		return all().stream().filter((release) -> !List.of(FIRST, SECOND).contains(release)).toList();
	}

	/** Those with a journal, an outbox and dead-letter listeners. */
	static List<Release> fromFourth() {
		return fromThird().stream().filter((release) -> !release.equals(THIRD)).toList();
	}

	/** Those with handovers and MySQL. */
	static List<Release> fromFifth() {
		return fromFourth().stream().filter((release) -> !release.equals(FOURTH)).toList();
	}

	/** Those with marks of an orderly end, deferred keys and commands on keys. */
	static List<Release> fromSeventh() {
		return fromFifth().stream().filter((release) -> !List.of(FIFTH, SIXTH).contains(release)).toList();
	}

	/** Those with deferred tenants, commands for tenants, and {@link StoredTexts}. */
	static List<Release> fromEighth() {
		return fromSeventh().stream().filter((release) -> !release.equals(SEVENTH)).toList();
	}

	static Stream<List<String>> reportConstants() {
		return fromThird().stream().map((release) -> release.lines("report-constants.txt"));
	}

	Path file(String file) {
		return FOLDER.resolve(this.name).resolve(file);
	}

	public List<String> lines(String file) {
		try {
			return Files.readAllLines(file(file));
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/** Source topic and group of its samples. */
	String topic() {
		return "trips." + this.name;
	}

	/**
	 * The class path of the tests with the latest release instead of this version. The
	 * first JVM that asks compiles it from the git history.
	 */
	static synchronized String latestClassPath() throws IOException, InterruptedException, URISyntaxException {
		if (latestClassPath == null) {
			Path folder = Files.createDirectories(Path.of("target", "release-" + LATEST.name).toAbsolutePath());
			Path built = folder.resolve("built");
			String path = classPathWith(folder.resolve("resources"));
			try (FileChannel lock = FileChannel.open(folder.resolve("lock"), StandardOpenOption.CREATE,
					StandardOpenOption.WRITE); FileLock _ = lock.lock()) {
				if (!Files.exists(built)) {
					LATEST.build(folder, path);
					Files.createFile(built);
				}
			}
			latestClassPath = path;
		}
		return latestClassPath;
	}

	/** Loads the classes of the latest release. */
	static URLClassLoader latestClassLoader() throws IOException, InterruptedException, URISyntaxException {
		List<URL> urls = new ArrayList<>();
		for (String entry : latestClassPath().split(File.pathSeparator)) {
			urls.add(Path.of(entry).toUri().toURL());
		}
		return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
	}

	private static String classPathWith(Path classes) throws URISyntaxException {
		Path current = Path.of(QueueListener.class.getProtectionDomain().getCodeSource().getLocation().toURI());
		List<String> entries = new ArrayList<>(
				List.of(System.getProperty("java.class.path").split(File.pathSeparator)));
		assertThat(entries.removeIf((entry) -> Path.of(entry).equals(current))).isTrue();
		// The release comes first, in case this version has several folders of classes.
		entries.addFirst(classes.toString());
		return String.join(File.pathSeparator, entries);
	}

	private void build(Path folder, String path) throws IOException, InterruptedException {
		String archive = folder.resolve("main.tar").toString();
		boolean isInHistory = run("git", "cat-file", "-e", this.name) == 0;
		String lack = "The git history lacks " + this.name + "; run git fetch --unshallow";
		Assumptions.assumeTrue(isInHistory || System.getenv("CI") != null, lack);
		assertThat(isInHistory).as(lack).isTrue();
		assertThat(
				run("git", "-C", "..", "archive", "-o", archive, this.name + ":queue-starter-autoconfigure/src/main"))
			.isZero();
		assertThat(run("tar", "-xf", archive, "-C", folder.toString())).isZero();
		String classes = folder.resolve("resources").toString();
		try (Stream<Path> files = Files.walk(folder)) {
			String[] arguments = Stream
				.concat(Stream.of("-proc:none", "-parameters", "-nowarn", "-cp", path, "-d", classes),
						files.map(Path::toString).filter((file) -> file.endsWith(".java")))
				.toArray(String[]::new);
			assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
		}
	}

	private static int run(String... command) throws IOException, InterruptedException {
		Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
		process.getInputStream().transferTo(System.out);
		return process.waitFor();
	}

}
