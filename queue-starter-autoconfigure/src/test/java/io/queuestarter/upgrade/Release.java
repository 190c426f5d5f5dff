package io.queuestarter.upgrade;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A released version, and the files that {@link ReleaseRecorder} wrote with it.
 *
 * @param name its commit or tag
 */
record Release(String name) {

	static final Release FIRST = new Release("0358cce");

	static final Release SECOND = new Release("3c26c42");

	/** Also valid from the module for Spring Boot 3. */
	static final Path FOLDER = Path.of("../queue-starter-autoconfigure/src/test/releases");

	static List<Release> all() {
		List<Release> all = Stream.of(FOLDER.toFile().listFiles(File::isDirectory))
			.map(File::getName)
			.sorted()
			.map(Release::new)
			.toList();
		assertThat(all).contains(FIRST, SECOND);
		return all;
	}

	Path file(String file) {
		return FOLDER.resolve(this.name).resolve(file);
	}

	List<String> lines(String file) {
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

}
