package io.queuestarter.internal.control.topics;

import java.util.List;
import java.util.Locale;
import java.util.Map;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.control.topics.FirstStartCheck.Requests;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Refuses the first start of a queue that seems to have lost the group of the
 * {@code @KafkaListener} that it replaces: its own group has no offsets for its topics,
 * but a group that is named like its id has.
 */
final class GroupChangeCheck {

	private GroupChangeCheck() {
	}

	/**
	 * Checks a queue that does not name its group itself. Waits for the broker.
	 * @throws QueueConfigurationException if the group has changed
	 */
	static void check(Queue queue, Requests requests) {
		// An instance for some lanes has a group of its own, whatever groupId says.
		if (queue.id().equals(queue.group()) || !queue.settings().lanes().groupSuffix().isEmpty()) {
			return;
		}
		// The list has only groups that this application may see. Checking it first
		// avoids a denied request, which the broker would log.
		if (sourcesIn(requests.groups().commits(queue.group()), queue).isEmpty()
				&& requests.groups().names().contains(queue.id())) {
			List<String> topics = sourcesIn(requests.groups().commits(queue.id()), queue);
			if (!topics.isEmpty()) {
				throw refusal(queue, topics);
			}
		}
	}

	static List<String> sourcesIn(Map<TopicPartition, OffsetAndMetadata> commits, Queue queue) {
		return commits.keySet()
			.stream()
			.map(TopicPartition::topic)
			.filter(queue.topics()::consumes)
			.distinct()
			.sorted()
			.toList();
	}

	private static QueueConfigurationException refusal(Queue queue, List<String> topics) {
		return new QueueConfigurationException(String.format(Locale.ROOT,
				"Queue '%1$s' would start without offsets in the application's group '%2$s', but group '%1$s' has offsets for %3$s. "
						+ "Unlike that of a @KafkaListener, the id of a queue is not its group, so records would run again or be skipped.",
				queue.id(), queue.group(), topics),
				String.format(Locale.ROOT,
						"To continue from those offsets, set groupId = \"%1$s\" on the queue. To start anew, set groupId = \"%2$s\". "
								+ "The key %3$s.group does the same.",
						queue.id(), queue.group(), keyOf(queue)));
	}

	/** The beginning of the keys that configure a queue. */
	static String keyOf(Queue queue) {
		return "kafka-queue.listeners." + (queue.id().contains(".") ? "[" + queue.id() + "]" : queue.id());
	}

}
