package io.queuestarter.internal.spring.listener;

import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.log.Text;

/**
 * Checks the name of a group for characters that nobody sees. Removing them would detach
 * a queue from the dead letters, waiting records and ids that it stored under that name.
 */
final class GroupNames {

	private static final Logger LOGGER = LoggerFactory.getLogger(GroupNames.class);

	private static final Pattern INVISIBLE = Pattern.compile("^ | $|[\\p{Z}\\p{Cc}\\p{Cf}&&[^ ]]");

	private GroupNames() {
	}

	/**
	 * Refuses such a name. One that the queue shares with plain listeners is only logged.
	 * @param source where the name is set, or {@code null} for the consumer's
	 * {@code group.id}
	 */
	static void check(String group, @Nullable String source, String queue) {
		Matcher invisible = INVISIBLE.matcher(group);
		if (!invisible.find()) {
			return;
		}
		String problem = "The group of queue '%s' is '%s', set by %s. It has a space or invisible character (U+%04X) at position %d, so the queue would store its state under another name."
			.formatted(queue, Text.printable(group), Objects.toString(source, "the consumer's group.id"),
					group.codePointAt(invisible.start()), invisible.start() + 1);
		String fix = "Remove that character. If the queue has already run with it, keep it, set kafka-queue.compatibility.spaces-in-group to true and restart.";
		if (source != null) {
			throw new QueueConfigurationException(problem, fix);
		}
		LOGGER.warn("{} {}", problem, fix);
	}

}
