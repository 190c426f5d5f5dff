package io.queuestarter.internal.engine.queue;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Narrows a topic pattern, so that a queue does not consume the topics that it writes to.
 * For example, {@code trips.*} with the target <code>{topic}-dlq</code> still matches
 * {@code trips-eu}, but no longer {@code trips-eu-dlq}. The result is the original
 * pattern with a negative lookahead.
 */
final class SourcePattern {

	/** Stands for any source in the name of a topic. */
	static final String SOURCE = "{topic}";

	/**
	 * Matches the anchors in a regular expression, but not an escaped character or the
	 * negation of a character class.
	 */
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
		// The pattern is embedded in the name of each target. Group names are removed
		// because they must be unique, and anchors because more text may follow.
		String source = "(?:" + ANCHOR.matcher(NAMED_GROUP.matcher(topics.pattern()).replaceAll("(")).replaceAll("")
				+ ")";
		String written = targets.stream()
			.map((topic) -> Pattern.quote(topic).replace(SOURCE, "\\E" + source + "\\Q") + "|")
			.collect(Collectors.joining());
		// Schedule topics of any queue id are excluded, because the records of an
		// earlier id must keep their origin.
		String schedules = source + "-.+-retry" + SideTopics.SCHEDULED;
		// Report topics of any group are excluded, unless the name is only "{group}",
		// which would match every topic.
		String reports = Stream.of("queue-reports-{group}", Objects.toString(reportTopic, "{group}"))
			.distinct()
			.filter((name) -> !name.equals("{group}"))
			.map((name) -> Pattern.quote(name).replace("{group}", "\\E.+\\Q") + "|")
			.collect(Collectors.joining());
		return Pattern.compile("(?=(?:" + topics + ")$)(?!(?:" + written + reports + schedules + ")$).+",
				topics.flags());
	}

}
