package io.queuestarter.upgrade;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.control.jobs.model.JobStatus;
import io.queuestarter.internal.engine.queue.QueueState;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Programs, scripts and dashboards that were written for the latest release keep working,
 * or the changelog names what they must change.
 */
@Tag("broker")
class ReleasedApiTests {

	private static final List<String> RELEASED = Release.LATEST.lines("api.txt");

	private static Set<String> current;

	@BeforeAll
	static void readCurrentApi() throws IOException {
		current = CompiledApi.lines();
		current.addAll(RunningApi.lines());
	}

	@Test
	void eachBreakIsDeclared() throws IOException {
		List<String> declared = declaredNames();

		assertThat(breaks()).filteredOn((line) -> declared.stream().noneMatch((name) -> has(line, name)))
			.as("gone or newly required since %s; undo that, or add its name to removed-api.txt and CHANGELOG.md",
					Release.LATEST.name())
			.isEmpty();
	}

	@Test
	void eachDeclaredNameIsABreakAndInTheChangelog() throws IOException {
		List<String> breaks = breaks();
		String changelog = Files.readString(Path.of("../CHANGELOG.md"));

		assertThat(declaredNames()).filteredOn((name) -> breaks.stream().noneMatch((line) -> has(line, name)))
			.as("in removed-api.txt, but not removed")
			.isEmpty();
		assertThat(declaredNames()).filteredOn((name) -> !has(changelog, name)).as("missing in CHANGELOG.md").isEmpty();
	}

	@ParameterizedTest
	@CsvSource({ "key kafka-queue.defaults.retry.topics, retry.topics, true",
			"key kafka-queue.defaults.timeout.max-count, timeout.max, false",
			"key kafka-queue.defaults.retry.topics, try.topics, false",
			"prometheus kafka_queue_hol_cancelled_total, hol.cancelled, true",
			"member public int io.queuestarter.QueueListener.retryFor(), retryFor, true" })
	void nameMatchesWholeWords(String line, String name, boolean matches) {
		assertThat(has(line, name)).isEqualTo(matches);
	}

	/** The released lines that are gone, and what released types newly require. */
	private static List<String> breaks() {
		return Stream
			.concat(RELEASED.stream().filter((line) -> !line.startsWith("required ") && !current.contains(line)),
					current.stream()
						.filter((line) -> line.startsWith("required ")
								&& RELEASED.contains("type " + line.split(" ")[1]) && !RELEASED.contains(line)))
			.toList();
	}

	private static List<String> declaredNames() throws IOException {
		return Files.readAllLines(Release.FOLDER.resolve("removed-api.txt"))
			.stream()
			.filter((line) -> !line.isBlank() && !line.startsWith("#"))
			.toList();
	}

	/**
	 * An underscore counts as a dot, so that one name covers a meter in Prometheus, too.
	 * A field continues the path of its endpoint.
	 */
	private static boolean has(String text, String name) {
		return Pattern.compile("(?<![\\w-])" + Pattern.quote(name.replace('_', '.')) + "(?![\\w-])")
			.matcher(text.replace('_', '.').replace(" .", "."))
			.find();
	}

	/** With -Ddocs.update=true the list is written, not checked. */
	@Test
	void additionsAreListed() throws IOException {
		Path file = Release.FOLDER.resolve("unreleased-api.txt");
		Set<String> added = new TreeSet<>(current);
		RELEASED.forEach(added::remove);
		if (Boolean.getBoolean("docs.update")) {
			Files.write(file, added);
		}

		assertThat(added).as("mvn ... -Ddocs.update=true writes %s", file.getFileName())
			.containsExactlyElementsOf(Files.readAllLines(file));
	}

	/**
	 * The recorded application does not show these.
	 */
	@Test
	void rareValuesKeepTheirNames() {
		assertThat(JobStatus.values()).extracting(Enum::name)
			.contains("PENDING", "RUNNING", "PAUSED", "CANCELLING", "CANCELLED", "COMPLETED", "FAILED");
		assertThat(QueueState.values()).extracting(Enum::name)
			.contains("STARTING", "RUNNING", "PAUSED", "DRAINING", "STOPPED", "FAILED");
		assertThat(Path
			.of("../queue-starter-autoconfigure/src/main/java/io/queuestarter/internal/spring/push/PushTracing.java"))
			.content()
			.contains("\"kafka.queue.push\"");
	}

}
