package io.queuestarter.upgrade;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import io.queuestarter.internal.control.jobs.model.Edit;
import io.queuestarter.internal.control.jobs.model.JobStatus;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.Provenance;
import io.queuestarter.internal.engine.queue.QueueState;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Programs, scripts and dashboards that were written for a release keep working.
 */
@Tag("broker")
class ReleasedApiTests {

	private static final String RELEASES = "io.queuestarter.upgrade.Release#all";

	private static Set<String> current;

	private static Set<String> withLegacyNames;

	@BeforeAll
	static void readCurrentApi() throws IOException {
		current = CompiledApi.lines();
		current.addAll(RunningApi.lines(Map.of()));
		withLegacyNames = RunningApi.lines(Map.of("kafka-queue.metrics.legacy-names", "true"));
	}

	@ParameterizedTest
	@MethodSource(RELEASES)
	void nothingIsRemoved(Release release) {
		boolean needsSwitch = release.equals(Release.FIRST);

		assertThat(release.lines("api.txt"))
			.filteredOn((line) -> !line.startsWith("required ")
					&& !((needsSwitch && line.startsWith("prometheus ")) ? withLegacyNames : current).contains(line))
			.as("removed since %s; deprecate it instead", release.name())
			.isEmpty();
	}

	@ParameterizedTest
	@MethodSource(RELEASES)
	void implementationsAndAnnotationsNeedNothingNew(Release release) {
		List<String> released = release.lines("api.txt");

		assertThat(current)
			.filteredOn((line) -> line.startsWith("required ") && released.contains("type " + line.split(" ")[1])
					&& !released.contains(line))
			.as("new since %s; give it a default", release.name())
			.isEmpty();
	}

	/** With -Ddocs.update=true the list is written, not checked. */
	@Test
	void additionsAreListed() throws IOException {
		Path file = Release.FOLDER.resolve("unreleased-api.txt");
		Set<String> added = new TreeSet<>(current);
		Release.all().forEach((release) -> release.lines("api.txt").forEach(added::remove));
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
	void rareHeadersAndValuesKeepTheirNames() {
		assertThat(List.of(Origin.HEADER, Provenance.SEAL, HeaderHistory.MERGES, DeadLetterHeaders.DROPPED_BYTES,
				Edit.EDITED_FROM))
			.containsExactly("kafka_queue-origin", "kafka_queue-seal", "kafka_queue-merges",
					"kafka_queue-dropped-bytes", "kafka_queue-edited-from");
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
