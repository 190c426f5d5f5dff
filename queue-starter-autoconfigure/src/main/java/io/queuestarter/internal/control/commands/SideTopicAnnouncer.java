package io.queuestarter.internal.control.commands;

import java.util.Comparator;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.engine.queue.QueueTopics;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Informs the other instances that a side or schedule topic has got records, because they
 * read such a topic only once they know that. The announcement is a commit of the topic's
 * end offset in the group that stores the commands, which all instances read every few
 * seconds anyway. Without it, they would find the first scheduled records only at their
 * next check of the topics (the survey), about 30 seconds later. <em>Not
 * thread-safe.</em>
 */
final class SideTopicAnnouncer {

	private static final Logger LOGGER = LoggerFactory.getLogger(SideTopicAnnouncer.class);

	private final QueueTopics topics;

	private final CommandPartitions commandPartitions;

	/**
	 * Each topic is announced only once. If that fails, the others still find the records
	 * in their survey.
	 */
	private final Set<String> announced = new HashSet<>();

	SideTopicAnnouncer(QueueTopics topics, CommandPartitions commandPartitions) {
		this.commandPartitions = commandPartitions;
		this.topics = topics;
	}

	/**
	 * Starts reading the topics that other instances have announced. Call it before the
	 * store's pauses are applied, because merged letters may have to run first when one
	 * ends.
	 */
	void learn(CommandStore store) {
		SideTopics side = this.topics.sideTopics();
		this.topics.sources()
			.stream()
			.flatMap(side::allFor)
			.filter(store.commits()::showsRecords)
			.forEach(side::markForReading);
	}

	/**
	 * Announces the topics that only this instance knows to hold records. Call it after
	 * the store was read. Waits for the broker.
	 */
	void announceNew(CommandStore store) {
		SideTopics side = this.topics.sideTopics();
		for (String topic : this.topics.sources().stream().flatMap(side::allFor).toList()) {
			if (!store.commits().showsRecords(topic) && side.isRead(topic) && side.toRead().contains(topic)
					&& this.announced.add(topic)) {
				announce(store, topic);
			}
		}
	}

	private void announce(CommandStore store, String topic) {
		try {
			Map<TopicPartition, Long> ends = store.commits()
				.ends(this.commandPartitions.cluster().get().topics().withDenialBackoff().state(topic).partitions());
			Optional<TopicPartition> used = ends.keySet()
				.stream()
				.filter((partition) -> ends.getOrDefault(partition, 0L) > 0)
				.min(Comparator.comparingInt(TopicPartition::partition));
			if (used.isPresent()) {
				CommandMetadata.Source source = this.commandPartitions.source(topic);
				store.read();
				store.commits().advance(ends);
				store.touch(used.get(), source);
			}
		}
		catch (QueueException ex) {
			LOGGER.debug("'{}' was not announced; other instances find it within 30 seconds", topic, ex);
		}
	}

}
