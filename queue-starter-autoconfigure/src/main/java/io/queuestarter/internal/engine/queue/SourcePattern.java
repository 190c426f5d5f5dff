package io.queuestarter.internal.engine.queue;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Narrows a topic pattern, so that it does not match the topics that its queue writes to.
 */
final class SourcePattern {

	/** Stands for any source in the name of a topic. */
	static final String SOURCE = "{topic}";

	private static final Pattern ANCHOR = Pattern.compile("(?<!\\\\)\\$|(?<![\\\\\\[])\\^|\\\\[AzZ]");

	private static final Pattern NAMED_GROUP = Pattern.compile("\\(\\?<[a-zA-Z][a-zA-Z0-9]*>");

	private SourcePattern() {
	}

	/**
	 * Pattern of the source topics.
	 * @param topics pattern as the application wrote it
	 * @param targets names of the topics that the queue writes to, with {@link #SOURCE}
	 * @param reportTopic name of the report topic as it is set, or {@code null}
	 */
	static Pattern of(Pattern topics, List<String> targets, @Nullable String reportTopic) {
		// A name must be unique in the whole pattern, and more text follows an anchor.
		String source = "(?:" + ANCHOR.matcher(NAMED_GROUP.matcher(topics.pattern()).replaceAll("(")).replaceAll("")
				+ ")";
		String written = targets.stream()
			.map((topic) -> Pattern.quote(topic).replace(SOURCE, "\\E" + source + "\\Q") + "|")
			.collect(Collectors.joining());
		// Also those of an earlier id, whose records must keep their origin.
		String schedules = source + "-.+-retry" + SideTopics.SCHEDULED;
		// And the reports of any group, unless their name could be that of any topic.
		String reports = Stream.of("queue-reports-{group}", Objects.toString(reportTopic, "{group}"))
			.distinct()
			.filter((name) -> !name.equals("{group}"))
			.map((name) -> Pattern.quote(name).replace("{group}", "\\E.+\\Q") + "|")
			.collect(Collectors.joining());
		return Pattern.compile("(?=(?:" + topics + ")$)(?!(?:" + written + reports + schedules + ")$).+",
				topics.flags());
	}

}
