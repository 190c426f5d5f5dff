package io.queuestarter.internal.control.browse.resolved;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.base.cluster.KafkaScripts;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.cluster.UnreadableException;
import io.queuestarter.internal.control.browse.scan.LetterSource;

/**
 * Commits that should say which letters of a dead-letter topic are resolved, but that
 * this version cannot use. They are damaged, were copied from another topic, or were
 * written by a later version. Searches and jobs are then refused. Otherwise a job would
 * run merged and purged letters again, and overwrite these commits.
 *
 * @param topic the dead-letter topic
 * @param partitions partitions with such a commit
 * @param isNewer whether a later version wrote one of them
 */
public record UnreadableCommits(String topic, List<Integer> partitions, boolean isNewer) {

	/**
	 * Returns one entry for each topic with unreadable commits.
	 * @param topics dead-letter topics; denied ones are left out
	 * @param commits commits of the {@linkplain Resolved#group group for resolved
	 * letters}
	 */
	public static List<UnreadableCommits> find(Collection<TopicState> topics,
			Map<TopicPartition, OffsetAndMetadata> commits) {
		List<UnreadableCommits> found = new ArrayList<>();
		for (TopicState topic : topics) {
			List<Integer> partitions = new ArrayList<>();
			boolean isNewer = false;
			for (TopicPartition partition : topic.isDenied() ? List.<TopicPartition>of() : topic.partitions()) {
				OffsetAndMetadata commit = commits.get(partition);
				if (commit != null && ResolvedCommit.read(commit)
					.filter((text) -> text.stamp().fits(topic.identity(), partition.partition()))
					.isEmpty()) {
					partitions.add(partition.partition());
					isNewer |= ResolvedCommit.isNewer(commit.metadata());
				}
			}
			if (!partitions.isEmpty()) {
				found.add(new UnreadableCommits(topic.name(), partitions, isNewer));
			}
		}
		return found;
	}

	/**
	 * Checks the commits of the group that stores the resolved letters.
	 * @throws UnreadableException if any commit for these topics is unreadable
	 */
	public static void requireReadable(LetterSource source, Collection<TopicState> topics,
			Map<TopicPartition, OffsetAndMetadata> commits) {
		List<UnreadableCommits> found = find(topics, commits);
		if (!found.isEmpty()) {
			throw new UnreadableException(
					StringUtils.capitalize(found.get(0).text(source.group(), source.cluster().scripts())));
		}
	}

	/**
	 * The message for operators, with consequence, cause and fix.
	 * @param group consumer group of the queue
	 */
	public String text(String group, KafkaScripts scripts) {
		String start = "dead letters in '" + this.topic + "' cannot be counted, browsed, merged or purged: group '"
				+ Resolved.group(group) + "' stores which of them are resolved, but ";
		return start + (this.isNewer ? "a newer version of Queue Starter wrote its commits. Use that version. "
				: "its commits are damaged or were copied from another topic. Meanwhile, all its commits can expire. ")
				+ "To go by the backup of that list in the topic, without which even merged and purged letters count as unresolved, "
				+ (this.isNewer ? "stop all instances and " : "") + "run:\n"
				+ scripts.deleteOffsets(Resolved.group(group), this.topic, this.partitions);
	}

}
