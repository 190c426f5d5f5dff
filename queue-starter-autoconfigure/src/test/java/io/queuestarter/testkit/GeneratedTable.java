package io.queuestarter.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import static org.assertj.core.api.Assertions.assertThat;

/** A table of the manual whose owner is in the code. */
public final class GeneratedTable {

	private GeneratedTable() {
	}

	/**
	 * Fails unless the page has this table after its marker. With -Ddocs.update=true, it
	 * writes the table.
	 */
	public static void require(String page, String name, List<String> columns, Stream<List<String>> rows)
			throws IOException {
		Path file = Path.of("../src/docs", page);
		String marker = "<!-- generated: " + name + " -->\n";
		String text = Files.readString(file);
		assertThat(text).contains(marker);
		int start = text.indexOf(marker) + marker.length();
		String table = Stream.concat(Stream.of(columns, Collections.nCopies(columns.size(), "---")), rows)
			.map((cells) -> "| " + String.join(" | ", cells) + " |\n")
			.collect(Collectors.joining());
		String expected = text.substring(0, start) + "\n" + table + "\n"
				+ text.substring(text.indexOf("<!-- end -->", start));
		if (Boolean.getBoolean("docs.update")) {
			Files.writeString(file, expected);
		}
		assertThat(Files.readString(file)).as("mvn ... -Ddocs.update=true writes the table of %s", name)
			.isEqualTo(expected);
	}

}
