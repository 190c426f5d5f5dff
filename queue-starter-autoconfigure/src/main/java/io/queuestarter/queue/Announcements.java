package io.queuestarter.queue;

import java.util.HashSet;
import java.util.Set;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.waiting.SideTopics;

/**
 * Tells the other instances that a side or schedule topic is in use, by an empty commit
 * beside the commands. They read those every two seconds anyway. Without it, they would
 * find the first scheduled records only with their next survey. <em>Not thread-safe.</em>
 */
final class Announcements {

	private static final Logger LOGGER = LoggerFactory.getLogger(Announcements.class);

	private final QueueTopics topics;

	/** Each is tried once, because the survey makes up for a failure. */
	private final Set<String> announced = new HashSet<>();

	Announcements(QueueTopics topics) {
		this.topics = topics;
	}

	/** Call it after the store was read. Waits for the broker. */
	void exchange(CommandStore store) {
		SideTopics side = this.topics.sideTopics();
		Set<String> marked = store.topics();
		for (String topic : this.topics.sources().stream().flatMap(side::allFor).toList()) {
			if (marked.contains(topic)) {
				side.read(topic);
			}
			else if (side.isRead(topic) && side.toRead().contains(topic) && this.announced.add(topic)) {
				mark(store, topic);
			}
		}
	}

	private static void mark(CommandStore store, String topic) {
		try {
			store.mark(topic);
		}
		catch (QueueException ex) {
			LOGGER.debug("'{}' was not announced; other instances find it within 30 seconds", topic, ex);
		}
	}

}
