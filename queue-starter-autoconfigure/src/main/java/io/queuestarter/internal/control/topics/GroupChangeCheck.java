package io.queuestarter.internal.control.topics;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.GroupAdmin;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Refuses the first start of a queue that seems to have lost the group of the
 * {@code @KafkaListener} that it replaces: its own group has no offsets for its topics,
 * but a group that is named like its id has. The check only reads, so each further start
 * of any instance gets the same answer. <em>Thread-safe.</em>
 */
public final class GroupChangeCheck {

	private static final Logger LOGGER = LoggerFactory.getLogger(GroupChangeCheck.class);

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	/** For this long, no further queue waits for a cluster that has not answered. */
	private static final Duration SILENCE = Duration.ofSeconds(30);

	private final Map<KafkaCluster, Long> unansweredNanos = new ConcurrentHashMap<>();

	/**
	 * Checks a queue that does not name its group itself. Waits for the broker, and
	 * passes if that does not tell.
	 * @throws QueueConfigurationException if the group has changed
	 */
	public void check(Queue queue) {
		// An instance for some lanes has a group of its own, whatever groupId says.
		if (queue.id().equals(queue.group()) || !queue.settings().lanes().groupSuffix().isEmpty() || isSilent(queue)) {
			return;
		}
		GroupAdmin groups = queue.cluster().groups().withDenialBackoff().withTimeout(TIMEOUT);
		try {
			// The list has only groups that this application may see. Checking it first
			// avoids a denied request, which the broker would log.
			if (committedSources(queue, groups, queue.group()).isEmpty() && groups.names().contains(queue.id())) {
				List<String> topics = committedSources(queue, groups, queue.id());
				if (!topics.isEmpty()) {
					throw refusal(queue, topics);
				}
			}
		}
		catch (ClusterException ex) {
			if (ex.isUnanswered()) {
				this.unansweredNanos.put(queue.cluster(), queue.time().nanoTime());
			}
			LOGGER.info("Queue '{}' starts in group '{}', and cannot check whether it has had group '{}' before. {}",
					queue.id(), queue.group(), queue.id(), ex.getMessage());
		}
	}

	private boolean isSilent(Queue queue) {
		Long since = this.unansweredNanos.get(queue.cluster());
		return since != null && queue.time().nanoTime() - since < SILENCE.toNanos();
	}

	private static List<String> committedSources(Queue queue, GroupAdmin groups, String group) {
		return groups.commits(group)
			.keySet()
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
								+ "The key kafka-queue.listeners.%3$s.group does the same.",
						queue.id(), queue.group(), queue.id().contains(".") ? "[" + queue.id() + "]" : queue.id()));
	}

}
