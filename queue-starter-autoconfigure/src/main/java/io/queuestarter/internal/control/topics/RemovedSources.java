package io.queuestarter.internal.control.topics;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.deadletter.WriterLabel;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Finds records that wait in the side and schedule topics of a source that the group no
 * longer reads. They are reported as findings but not run, because the handler may no
 * longer understand them.
 *
 * @param queue the queue that reports them
 * @param catalog the topics of its cluster
 * @param earlier the findings of the previous check, whose topics need not be searched
 * again
 */
record RemovedSources(Queue queue, TopicCatalog catalog, Map<TopicPartition, OffsetAndMetadata> commits,
		List<Finding> earlier) {

	/** Returns a finding for each topic with such records. Waits for the broker. */
	List<Finding> find() {
		KafkaCluster cluster = this.queue.cluster();
		Predicate<String> isUsed = this.catalog.usedBy(cluster, this.queue.group());
		Set<String> sources = this.commits.keySet()
			.stream()
			.map(TopicPartition::topic)
			.filter(isUsed.negate())
			.collect(Collectors.toCollection(TreeSet::new));
		sources.removeIf((source) -> topicsOf(source).findAny().isEmpty());
		if (sources.isEmpty()) {
			return List.of();
		}
		// Other members of the group may still read these sources, with other settings
		// or queues.
		List<String> assigned = cluster.groups()
			.members(this.queue.group())
			.stream()
			.flatMap((member) -> member.assignment().topicPartitions().stream())
			.map(TopicPartition::topic)
			.toList();
		// Without any assignment, as during a rebalance, it is unknown what the group
		// reads, so nothing is reported.
		return sources.stream()
			.filter((source) -> !assigned.isEmpty() && !assigned.contains(source))
			.flatMap((source) -> topicsOf(source).filter(isUsed.negate())
				.flatMap((name) -> examine(source, name).stream()))
			.toList();
	}

	/**
	 * The existing side and schedule topics of a source: those with the configured name,
	 * or with the default name for any queue id.
	 */
	private Stream<String> topicsOf(String source) {
		NavigableSet<String> names = this.catalog.names(this.queue.cluster());
		Stream<String> withDefaultName = names.subSet(source, source + Character.MAX_VALUE)
			.stream()
			.filter((name) -> WriterLabel.SIDE_SUFFIX.matcher(name.substring(source.length())).matches());
		return Stream.concat(this.queue.topics().sideTopics().allFor(source).filter(names::contains), withDefaultName)
			.distinct();
	}

	/**
	 * Returns a finding if the group has uncommitted copies of the source in this topic.
	 * The topic is searched only if the group has offsets in it, or if a sample of its
	 * records has such a copy.
	 */
	private Optional<Finding> examine(String source, String name) {
		KafkaCluster cluster = this.queue.cluster();
		TopicState topic = cluster.topics().withDenialBackoff().state(name);
		Predicate<TopicSample.Copy> isOwn = (copy) -> copy.group().equals(this.queue.group())
				&& copy.source().equals(source);
		boolean mayBeOwn = topic.allows(AclOperation.READ)
				&& (!Collections.disjoint(this.commits.keySet(), topic.partitions())
						|| this.catalog.sample(cluster, topic)
							.stream()
							.flatMap((sample) -> sample.copies().stream())
							.anyMatch(isOwn));
		long count = mayBeOwn ? uncommitted(topic) : 0;
		// The count alone proves nothing, because another group may share the topic.
		boolean waits = count > 0 && (this.earlier.stream().anyMatch((finding) -> name.equals(finding.topic()))
				|| TopicSample.findUncommitted(cluster, topic, this.commits, isOwn).isPresent());
		return !waits ? Optional.empty() : Optional
			.of(Finding.of(Finding.Kind.SOURCE_REMOVED, name, this.queue.time().now(), "up to " + count
					+ " records wait in this topic and do not run, because the group no longer reads their source. Add '"
					+ source
					+ "' to a queue of the group until they have run. To drop them, unless another group uses the topic:\n"
					+ cluster.scripts().delete(name)));
	}

	private long uncommitted(TopicState topic) {
		TopicAdmin admin = this.queue.cluster().topics();
		Map<TopicPartition, Long> starts = admin.offsets(topic.partitions(), OffsetSpec.earliest());
		this.commits.forEach((partition, commit) -> starts.merge(partition, commit.offset(), Math::max));
		return admin.offsets(topic.partitions(), OffsetSpec.latest())
			.entrySet()
			.stream()
			.mapToLong((end) -> Math.max(0, end.getValue() - starts.getOrDefault(end.getKey(), 0L)))
			.sum();
	}

}
