package io.queuestarter;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The compiler does not check names in strings, so a moved class would go unnoticed.
 */
class NamesInTextsTests {

	private static final Path SOURCES = Path.of("../queue-starter-autoconfigure/src/main/java");

	private static final Pattern NAME = Pattern.compile("\"(io\\.queuestarter\\.[\\w.]+)\"");

	/** Documented loggers, and a class of another module. */
	private static final Set<String> OTHERS = Set.of("io.queuestarter.failures", "io.queuestarter.settle",
			"io.queuestarter.boot3.QueueHealthAutoConfiguration");

	@Test
	void packagesAndClassesInStringsExist() throws IOException {
		Set<String> names = new HashSet<>();
		try (Stream<Path> files = Files.walk(SOURCES)) {
			for (Path file : files.filter(Files::isRegularFile).toList()) {
				NAME.matcher(Files.readString(file)).results().forEach((found) -> names.add(found.group(1)));
			}
		}
		names.removeAll(OTHERS);

		assertThat(names).isNotEmpty()
			.allSatisfy(
					(name) -> assertThat(SOURCES.resolve(name.replace('.', '/') + (name.endsWith(".") ? "" : ".java")))
						.exists());
	}

}
