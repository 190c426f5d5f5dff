package io.queuestarter.internal.spring.listener.definition;

import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.base.names.Quotes;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Checks the name of a consumer group for quotes and invisible characters. They are
 * reported instead of removed, because a changed name would detach a queue from the dead
 * letters, waiting records and inbox ids that it has stored.
 */
final class GroupNames {

	private static final Logger LOGGER = LoggerFactory.getLogger(GroupNames.class);

	private static final Pattern INVISIBLE = Pattern.compile("^ | $|[\\p{Z}\\p{Cc}\\p{Cf}&&[^ ]]");

	private GroupNames() {
	}

	/**
	 * Checks a name, and may block to ask the broker for commits. The consumer's
	 * {@code group.id} causes only a warning, because plain listeners share it.
	 * @param name the configured name, without the suffix of lanes
	 * @param source where it is set, or {@code null} for the consumer's {@code group.id}
	 */
	static void check(String name, @Nullable String source, Queue queue) {
		Matcher invisible = INVISIBLE.matcher(name);
		if (invisible.find()) {
			checkInvisible(name, invisible.start(), source, queue);
		}
		else if (Quotes.areAtAnEndOf(name)) {
			checkQuotes(name, source, queue);
		}
	}

	/**
	 * Refuses a name with an invisible character, or a space at either end, unless that
	 * group is known to have commits. Kafka's consumer trims the name, so it commits
	 * without a space at either end, whereas the queue stores its state with it.
	 */
	private static void checkInvisible(String name, int index, @Nullable String source, Queue queue) {
		String problem = String.format(Locale.ROOT,
				"The group of queue '%s' is '%s', set by %s. It has a space or invisible character (U+%04X) at position %d",
				queue.id(), Text.printable(name), Objects.toString(source, "the consumer's group.id"),
				name.codePointAt(index), index + 1);
		String fix = Quotes.areAtAnEndOf(name) ? "Remove the quotes around the name, and any such character."
				: "Remove that character.";
		String unlessUsed = " If the queue has already run with it, keep it";
		if (source == null) {
			LOGGER.warn("{}. {}{}, because it would be another group.", problem, fix, unlessUsed);
			return;
		}
		try {
			if (!hasCommits(queue.group(), queue) && !hasRunWithTrimmedName(queue)) {
				throw new QueueConfigurationException(problem
						+ ", and no commits under that name. So the queue would store its state under another name.",
						fix + unlessUsed + ", and set that group's offsets with kafka-consumer-groups.");
			}
		}
		catch (ClusterException ex) {
			throw new QueueConfigurationException(
					problem + ", and it is unknown whether that group has commits. " + ex.getMessage(),
					fix + unlessUsed + ", and start again when the broker answers.");
		}
		LOGGER.info("{}. The name is kept, because that group has commits", problem);
	}

	/**
	 * Warns of a name in quotes. Refuses it if the quotes would take the queue away from
	 * its offsets.
	 */
	private static void checkQuotes(String name, @Nullable String source, Queue queue) {
		String problem = "The group of queue '" + queue.id() + "' is " + Text.printable(name) + ", set by "
				+ Objects.toString(source, "the consumer's group.id") + ". The quotes are part of its name.";
		try {
			String unquoted = queue.group().replace(name, Quotes.stripEnds(name));
			if (source != null && !unquoted.isEmpty() && !hasCommits(queue.group(), queue)
					&& hasCommits(unquoted, queue)) {
				throw new QueueConfigurationException(
						problem + " Only the group without them has commits, so the queue would start anew.",
						"Remove the quotes.");
			}
			LOGGER.warn(
					"{} They are kept. If that group has commits, do not remove them, because it would be another group.",
					problem);
		}
		catch (ClusterException ex) {
			LOGGER.warn("{} They are kept, because that group may have commits. {}", problem, ex.getMessage());
		}
	}

	/**
	 * Whether the commits under the trimmed name can be this queue's. They are not if
	 * only the trimmed name has a report topic, because the space is then new.
	 */
	private static boolean hasRunWithTrimmedName(Queue queue) {
		String trimmed = queue.group().trim();
		return !trimmed.isEmpty() && hasCommits(trimmed, queue)
				&& (hasReports(queue.group(), queue) || !hasReports(trimmed, queue));
	}

	private static boolean hasReports(String group, Queue queue) {
		String topic = queue.settings().reportTopicOf(group);
		return topic != null && queue.cluster().topics().state(topic).exists();
	}

	private static boolean hasCommits(String group, Queue queue) {
		return !queue.cluster().groups().commits(group).isEmpty();
	}

}
