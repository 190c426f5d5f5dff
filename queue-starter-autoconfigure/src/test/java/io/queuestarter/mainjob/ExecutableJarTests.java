package io.queuestarter.mainjob;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.loader.tools.Library;
import org.springframework.boot.loader.tools.LibraryScope;
import org.springframework.boot.loader.tools.Repackager;

import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The {@link MainJob} as services run it: with {@code java -jar}, on four processors.
 * Threads of the JDK cannot load the classes of the service then. The stages for Spring
 * Boot 3.5 and for the newest JDK run it by name.
 */
@Tag("slow")
@Variant(of = "MainJobTests#twoInstancesDoTheMainJob")
class ExecutableJarTests {

	private static final Pattern PORT = Pattern.compile("Tomcat started on port (\\d+) ");

	/** The libraries of a web service, among those of the tests. */
	private static final Pattern LIBRARY = Pattern
		.compile("(?!.*(test|security|webflux|reactor|jdbc|-orm|loader|validation))"
				+ "(queue-starter|spring|kafka-clients|jackson|micrometer|prometheus|HdrHistogram|LatencyUtils|resilience4j|tomcat|jakarta|jspecify|logback|slf4j|commons-logging|snakeyaml|lz4|zstd|snappy|uplot).*");

	@TempDir
	private Path folder;

	@Test
	void twoProcessesDoTheMainJob() throws IOException {
		MainJob job = new MainJob(this.folder);
		List<String> command = new ArrayList<>(List.of("-XX:ActiveProcessorCount=4", "-jar", build().toString()));
		job.properties().forEach((name, value) -> command.add("--" + name + "=" + value));

		try (ChildJvm first = ChildJvm.start(command, this.folder.resolve("first.log"));
				ChildJvm second = ChildJvm.start(command, this.folder.resolve("second.log"))) {
			try {
				job.run(actuator(first), actuator(second));
			}
			finally {
				System.out.println(first.output() + second.output());
			}
			assertThat(first.output() + second.output()).doesNotContain("ClassNotFoundException",
					"NoClassDefFoundError");
		}
	}

	private static Http actuator(ChildJvm service) {
		RigService.patiently()
			.atMost(Duration.ofMinutes(5))
			.failFast(() -> !service.isAlive())
			.until(() -> service.output().contains("Started PaymentService"));
		return Http.actuator(PORT.matcher(service.output()).results().findFirst().orElseThrow().group(1));
	}

	private File build() throws IOException {
		File service = null;
		List<File> libraries = new ArrayList<>();
		for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
			File file = new File(entry);
			if (file.getName().equals("test-classes")) {
				service = pack(file, getClass().getPackageName().replace('.', '/'));
			}
			else if (file.isDirectory()) {
				libraries.add(pack(file, "."));
			}
			else if (LIBRARY.matcher(file.getName()).matches()) {
				libraries.add(file);
			}
		}
		Repackager repackager = new Repackager(service);
		repackager.setMainClass(PaymentService.class.getName());
		repackager.repackage((jar) -> {
			for (File library : libraries) {
				jar.library(new Library(library, LibraryScope.COMPILE));
			}
		});
		return service;
	}

	private File pack(File classes, String part) throws IOException {
		Path jar = Files.createTempFile(this.folder, "classes", ".jar");
		assertThat(ToolProvider.findFirst("jar")
			.orElseThrow()
			.run(System.out, System.err, "cf0", jar.toString(), "-C", classes.toString(), part)).isZero();
		return jar.toFile();
	}

}
