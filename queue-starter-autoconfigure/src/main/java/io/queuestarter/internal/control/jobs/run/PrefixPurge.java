package io.queuestarter.internal.control.jobs.run;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.control.jobs.model.JobFailedException;

/**
 * Deletes the records at the start of dead-letter partitions, with Kafka's {@code
 * deleteRecords}. This is the last step of a purge of whole topics, after it has marked
 * the letters as resolved.
 */
public final class PrefixPurge {

	private final TopicAdmin admin;

	public PrefixPurge(TopicAdmin admin) {
		this.admin = admin;
	}

	/**
	 * Checks cleanup policy and permissions, before anything is purged.
	 */
	void check(Collection<TopicPartition> partitions) {
		refuse("Not purged: ", obstacles(partitions));
	}

	/**
	 * Deletes the records between the start offsets and the given ends.
	 */
	void run(Map<TopicPartition, Long> begins, Map<TopicPartition, Long> ends) {
		Map<TopicPartition, RecordsToDelete> deletions = new HashMap<>();
		ends.forEach((partition, end) -> {
			if (end > begins.getOrDefault(partition, 0L)) {
				deletions.put(partition, RecordsToDelete.beforeOffset(end));
			}
		});
		Map<String, String> failures = new TreeMap<>();
		this.admin.delete(deletions)
			.forEach((partition, error) -> failures.put(partition.toString(),
					error.getCause() + (error.isDenied() ? "" : "; records may or may not be deleted")));
		refuse("Marked as resolved, but not deleted: ", failures);
	}

	private static void refuse(String result, Map<String, String> obstacles) {
		if (!obstacles.isEmpty()) {
			throw new JobFailedException(result + obstacles, null);
		}
	}

	/** Why records cannot be deleted, by partition; empty if all can. */
	public Map<String, String> obstacles(Collection<TopicPartition> partitions) {
		Map<String, Optional<String>> topics = new HashMap<>();
		Map<String, String> obstacles = new TreeMap<>();
		for (TopicPartition partition : partitions) {
			topics.computeIfAbsent(partition.topic(), (topic) -> Optional.ofNullable(obstacle(topic)))
				.ifPresent((obstacle) -> obstacles.put(partition.toString(), obstacle));
		}
		return obstacles;
	}

	private @Nullable String obstacle(String name) {
		String otherwise = ", or purge with a filter, which only marks records as resolved";
		try {
			TopicState topic = this.admin.state(name);
			// If the policy is unknown, the broker checks it.
			Config config = this.admin.configs(List.of(topic)).get(name);
			ConfigEntry policy = (config != null) ? config.get(TopicConfig.CLEANUP_POLICY_CONFIG) : null;
			if (policy != null && !String.valueOf(policy.value()).contains(TopicConfig.CLEANUP_POLICY_DELETE)) {
				return "cleanup.policy is '" + policy.value() + "', so records cannot be deleted; add 'delete'"
						+ otherwise;
			}
			if (!topic.exists()) {
				return "the topic no longer exists";
			}
			return topic.allows(AclOperation.DELETE) ? null
					: "no permission to delete records; grant DELETE on the topic to the consumers' user" + otherwise;
		}
		catch (ClusterException ex) {
			return ex.getMessage();
		}
	}

}
