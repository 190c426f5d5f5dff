package io.queuestarter.internal.control.jobs.lock;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

import org.apache.kafka.common.Uuid;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.control.jobs.model.JobFailedException;

/**
 * Detects by topic id that a topic was deleted and created again. Kafka's consumers and
 * commits do not notice this. Offsets resolved in the old topic would hide dead letters
 * in the new one. <em>Not thread-safe.</em>
 */
final class TopicIds {

	private final KafkaCluster cluster;

	/** Ids of the topics that existed at first. */
	private final Map<String, Uuid> ids = new HashMap<>();

	/**
	 * Reads topic ids from the broker.
	 * @param known ids from the job's dry run, which are used instead of the broker's
	 */
	TopicIds(KafkaCluster cluster, Collection<String> topics, Map<String, Uuid> known) {
		this.cluster = cluster;
		for (String topic : topics) {
			Uuid id = known.containsKey(topic) ? known.get(topic) : cluster.topics().state(topic).id();
			if (id != null) {
				this.ids.put(topic, id);
			}
		}
	}

	/**
	 * Compares the ids with the broker's.
	 * @throws JobFailedException if a topic was deleted or created again
	 */
	void check() {
		this.ids.forEach((topic, id) -> {
			if (!id.equals(this.cluster.topics().state(topic).id())) {
				throw new JobFailedException(
						"Topic '" + topic
								+ "' was deleted or created again since the job or its plan was created; the job stops",
						null);
			}
		});
	}

}
