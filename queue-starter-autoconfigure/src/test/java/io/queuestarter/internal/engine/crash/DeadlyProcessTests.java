package io.queuestarter.internal.engine.crash;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * One record among many ends a real process on the company rig, which is started again
 * each time.
 */
@Tag("slow")
class DeadlyProcessTests {

	private static final int RECORDS = Effort.of(5_000, 50_000);

	private final CompanyRig rig = CompanyRig.standard();

	private final RigService service = RigService.on(this.rig).grantAll();

	private final StringBuilder output = new StringBuilder();

	@TempDir
	Path folder;

	static Stream<Arguments> deaths() {
		return Stream
			.of(Arguments.of("halt", 10, 1_500, "classic"), Arguments.of("halt", 0, 4_000, "classic"),
					Arguments.of("heap", 10, 30_000, "consumer"), Arguments.of("exit", 10, 132, "classic"))
			.limit(Effort.of(1, 4));
	}

	@ParameterizedTest
	@MethodSource("deaths")
	@Variant(of = "OutOfMemorySearchTests#searchIsAFindingAndEndsWithADeadLetter")
	void recordIsDeadLetteredAfterAFewCrashes(String death, int millis, int place, String protocol) {
		this.service.send("trip", RECORDS);
		List<String> arguments = arguments(Map.of("deadly", "trip" + place, "death", death, "millis", millis,
				"spring.kafka.consumer.properties.group.protocol", protocol));

		for (int crashes = 0; !survives(arguments, crashes); crashes++) {
			assertThat(crashes).as("earlier crashes").isLessThan(12);
		}

		assertThat(this.rig.records(this.service.deadLetters())).isOne();
		assertThat(this.output.toString()).contains("@" + place / RigService.PARTITIONS + " is dead-lettered");
		assertThat(
				Pattern.compile("processed trip\\d+").matcher(this.output).results().map(MatchResult::group).distinct())
			.hasSize(RECORDS - 1);
	}

	/** A static member spares the wait for the dead one. */
	private List<String> arguments(Map<String, Object> own) {
		List<String> arguments = new ArrayList<>(List.of("--spring.main.web-application-type=none",
				"--spring.kafka.consumer.auto-offset-reset=earliest"));
		if (own.containsValue("classic")) {
			arguments.add("--spring.kafka.consumer.properties.group.instance.id=only");
		}
		Stream.concat(this.service.properties().entrySet().stream(), own.entrySet().stream())
			.forEach((entry) -> arguments.add("--" + entry.getKey() + "=" + entry.getValue()));
		return arguments;
	}

	private boolean survives(List<String> arguments, int start) {
		try (ChildJvm process = ChildJvm.start(DeadlyWorker.class, this.folder.resolve(start + ".log"), arguments)) {
			RigService.patiently()
				.until(() -> !process.isAlive() || process.output().contains("stops; unsettled") || isFinished());
			process.terminate();
			process.awaitEnd();
			this.output.append(process.output());
			return isFinished();
		}
	}

	private boolean isFinished() {
		return this.rig.commits(this.service.name())
			.values()
			.stream()
			.mapToLong(OffsetAndMetadata::offset)
			.sum() == RECORDS;
	}

}
