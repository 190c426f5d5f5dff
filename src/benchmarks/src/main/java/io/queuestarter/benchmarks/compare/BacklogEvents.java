package io.queuestarter.benchmarks.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * What a {@link BacklogApplication} has done. Each line has a kind, a number and a time.
 *
 * @param file the file with the lines
 */
record BacklogEvents(Path file) {

	/** The application listens on this port. */
	static final String PORT = "port";

	/** A call has started, so that this many are running. */
	static final String STARTED = "started";

	/** The handler has finished this record of the backlog. */
	static final String FINISHED = "finished";

	/** The second listener has got the record that was due at this time. */
	static final String OTHER = "other";

	/** The numbers of a kind, each with the time of its first event. */
	NavigableMap<Long, Long> of(String kind) throws IOException {
		String text = Files.readString(this.file);
		NavigableMap<Long, Long> times = new TreeMap<>();
		text.substring(0, text.lastIndexOf('\n') + 1)
			.lines()
			.filter((line) -> line.startsWith(kind))
			.map((line) -> line.split(" ", -1))
			.forEach((words) -> times.putIfAbsent(Long.valueOf(words[1]), Long.valueOf(words[2])));
		return times;
	}

}
