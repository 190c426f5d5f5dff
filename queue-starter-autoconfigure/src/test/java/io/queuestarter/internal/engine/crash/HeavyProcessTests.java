package io.queuestarter.internal.engine.crash;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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
 * A backlog of calls that need much memory fills the heap of a real process, which is
 * started again after each death.
 */
@Tag("slow")
class HeavyProcessTests {

	private static final String G1 = "-XX:-UseSerialGC -XX:+UseG1GC";

	private static final String EXIT = " -XX:+ExitOnOutOfMemoryError";

	private final CompanyRig rig = CompanyRig.standard();

	private final RigService service = RigService.on(this.rig).grantAll();

	@TempDir
	Path folder;

	static Stream<Arguments> loads() {
		return Stream
			.of(Arguments.of(6_000, G1 + EXIT), Arguments.of(6_000, G1 + EXIT + " -Dmillis=200"),
					Arguments.of(6_000, EXIT.strip()), Arguments.of(400, G1 + " -Dmegabytes=40"),
					Arguments.of(3_000, "-Dcache=320 -Dmegabytes=1 -Darray-bytes=8192" + EXIT))
			.limit(Effort.of(1, 5));
	}

	@ParameterizedTest
	@MethodSource("loads")
	@Variant(of = "HeavyCallTests#ownerThatSearchesSurvivesTheBacklog")
	void processThatSearchesSurvivesTheBacklog(int records, String options) {
		this.service.send("trip", records);
		List<String> lives = new ArrayList<>();

		while (committed() < records) {
			assertThat(lives.size()).as("crashes").isLessThan(8);
			lives.add(live(options, records, this.folder.resolve(lives.size() + ".log")));
		}

		assertThat(lives.subList(0, lives.size() - 1)).as("processes that crashed")
			.noneMatch((life) -> life.contains("crashed repeatedly"));
		assertThat(lives.get(lives.size() - 1).lines().filter((line) -> line.contains("HEAP_LIMIT"))).first()
			.asString()
			.contains("dispatch.max-in-flight");
		assertThat(Pattern.compile("processed trip\\d+")
			.matcher(String.join("\n", lives))
			.results()
			.map(MatchResult::group)
			.distinct()
			.count()).isEqualTo(records);
	}

	/** Returns the output. A static member spares the wait for the dead one. */
	private String live(String options, int records, Path log) {
		List<String> arguments = new ArrayList<>(
				List.of("-Xmx512m", "-Xlog:gc", "-Dmegabytes=4", "-Darray-bytes=4194304", "-Dcache=0"));
		arguments.addAll(List.of(options.split(" ")));
		arguments.addAll(List.of("-cp", System.getProperty("java.class.path"), HeavyWorker.class.getName(),
				"--spring.main.web-application-type=none", "--spring.kafka.consumer.auto-offset-reset=earliest",
				"--spring.kafka.consumer.properties.group.instance.id=only"));
		this.service.properties().forEach((key, value) -> arguments.add("--" + key + "=" + value));
		try (ChildJvm process = ChildJvm.start(arguments, log)) {
			RigService.patiently()
				.atMost(Duration.ofMinutes(4))
				.pollInterval(Duration.ofMillis(500))
				.until(() -> !process.isAlive() || process.output().contains("OutOfMemoryError")
						|| committed() == records);
			process.terminate();
			process.awaitEnd();
			System.out.printf("A process with %s has ended at %d records%n", options, committed());
			process.output()
				.lines()
				.filter(Pattern.compile("HEAP_LIMIT|System.gc|crashed repeatedly").asPredicate())
				.forEach(System.out::println);
			return process.output();
		}
	}

	private long committed() {
		return this.rig.commits(this.service.name()).values().stream().mapToLong(OffsetAndMetadata::offset).sum();
	}

}
