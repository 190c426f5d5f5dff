package io.queuestarter.mainjob;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.ExecutableJar;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The {@link MainJob} as services run it: with {@code java -jar}, on four processors.
 * Threads of the JDK cannot load the classes of the service then. The stage for the
 * newest JDK runs it by name.
 */
@Tag("slow")
@Variant(of = "MainJobTests#twoInstancesDoTheMainJob")
class ExecutableJarTests {

	/** The libraries of a web service, among those of the tests. */
	private static final Pattern LIBRARY = Pattern
		.compile("(?!.*(test|security|webflux|reactor|jdbc|-orm|loader|validation))"
				+ "(queue-starter|spring|kafka-clients|jackson|micrometer|prometheus|HdrHistogram|LatencyUtils|resilience4j|tomcat|jakarta|jspecify|logback|slf4j|commons-logging|snakeyaml|lz4|zstd|snappy|uplot).*");

	@TempDir
	private Path folder;

	@Test
	void twoProcessesDoTheMainJob() throws IOException {
		MainJob job = new MainJob(this.folder);
		List<String> command = new ArrayList<>(List.of("-XX:ActiveProcessorCount=4", "-jar",
				ExecutableJar.build(PaymentService.class, LIBRARY, this.folder).toString()));
		job.properties().forEach((name, value) -> command.add("--" + name + "=" + value));

		try (ChildJvm first = ChildJvm.start(command, this.folder.resolve("first.log"));
				ChildJvm second = ChildJvm.start(command, this.folder.resolve("second.log"))) {
			try {
				job.run(ExecutableJar.awaitActuator(first, PaymentService.class),
						ExecutableJar.awaitActuator(second, PaymentService.class));
			}
			finally {
				System.out.println(first.output() + second.output());
			}
			assertThat(first.output() + second.output()).doesNotContain("ClassNotFoundException",
					"NoClassDefFoundError");
		}
	}

}
