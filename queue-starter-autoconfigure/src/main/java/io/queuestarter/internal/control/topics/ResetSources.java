package io.queuestarter.internal.control.topics;

import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Reports records in side and schedule topics that still run, although somebody has reset
 * the offsets of their source past them. For example, an operator resets {@code trips-0}
 * to 900 to drop a backlog, but a copy of offset 850 waits in the side topic.
 * <em>Confined to the survey</em>, the task that checks the queue's topics, except
 * {@link #startsFrom}.
 */
/*
 * A reset is recognized by its commit: Kafka's tools commit neither metadata nor a leader
 * epoch. A queue that has moved a record has polled it, and so commits its epoch, if the
 * cluster has epochs at all.
 */
final class ResetSources {

	private static final Duration SCAN_TIMEOUT = Duration.ofSeconds(5);

	private final Queue queue;

	/**
	 * Source offsets that may come from a reset. They are kept until no copy of an
	 * earlier record waits.
	 */
	private final Map<TopicPartition, Long> resets = new ConcurrentHashMap<>();

	/** Whether the current search has read all copies. */
	private boolean isComplete;

	ResetSources(Queue queue) {
		this.queue = queue;
	}

	/**
	 * Notes the commits of newly assigned partitions, before the queue changes them.
	 * Returns whether any of these partitions may have been reset.
	 */
	boolean startsFrom(Map<TopicPartition, OffsetAndMetadata> commits) {
		commits.forEach((partition, commit) -> {
			if (commit != null && commit.offset() > 0 && commit.metadata().isEmpty() && commit.leaderEpoch().isEmpty()
					&& this.queue.topics().isSource(partition.topic())) {
				this.resets.put(partition, commit.offset());
			}
		});
		return !Collections.disjoint(this.resets.keySet(), commits.keySet());
	}

	/** Returns a finding for each topic with such records. Waits for the broker. */
	List<Finding> find() {
		Map<TopicPartition, Long> known = new HashMap<>(this.resets);
		// Each instance counts only the copies of the partitions that it owns now.
		known.keySet()
			.retainAll(this.queue.partitions().stream().map(PartitionView::partition).collect(Collectors.toSet()));
		this.isComplete = true;
		List<Finding> findings = CopyScanner
			.filledTopics(this.queue, known.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet()))
			.stream()
			.flatMap((topic) -> examine(topic, known).stream())
			.toList();
		if (findings.isEmpty() && this.isComplete) {
			known.forEach(this.resets::remove);
		}
		return findings;
	}

	private Optional<Finding> examine(TopicState topic, Map<TopicPartition, Long> known) {
		KafkaCluster cluster = this.queue.cluster();
		String group = this.queue.group();
		LongAdder count = new LongAdder();
		try (CopyScanner scanner = new CopyScanner(cluster, SCAN_TIMEOUT)) {
			scanner.read(topic, group, cluster.groups().commits(group), (copy) -> {
				Origin origin = Origin.ofCopy(copy);
				// On a cluster without leader epochs, the queue's own commits look like
				// resets.
				if (copy.leaderEpoch().isPresent() && origin.offset() < known
					.getOrDefault(new TopicPartition(origin.topic(), origin.partition()), 0L)) {
					count.increment();
				}
			});
			this.isComplete &= scanner.isComplete();
			return (count.sum() > 0) ? Optional.of(finding(topic.name(), scanner.describe(count.sum())))
					: Optional.empty();
		}
	}

	private Finding finding(String topic, String count) {
		return Finding.of(Finding.Kind.SOURCE_RESET, topic, this.queue.time().now(), count
				+ " moved records still run, although the offsets of their source were reset. "
				+ "Each instance counts those of its own partitions. Act only if you meant to drop them: stop all instances, and run this command, which also drops newer records in this topic.\n"
				+ this.queue.cluster().scripts().resetToEnd(this.queue.group(), topic));
	}

}
