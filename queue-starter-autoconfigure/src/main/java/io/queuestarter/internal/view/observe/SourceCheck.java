package io.queuestarter.internal.view.observe;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.finding.Finding.Kind;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueState;

/**
 * Asks the broker whether each running queue has something to read: its topics must
 * exist, and its group must have partitions. Otherwise a queue with a wrong topic name
 * would look like a queue that has processed everything. <em>Confined to the periodic
 * task of {@link Doctor}.</em>
 */
final class SourceCheck {

	private Map<String, List<Finding>> last = Map.of();

	/**
	 * Queues whose group had no partitions at the last check. That is reported only the
	 * second time in a row, because it may be due to a rebalance.
	 */
	private Set<String> idle = Set.of();

	/** Returns the findings by queue id. */
	Map<String, List<Finding>> check(Collection<Queue> queues) {
		Set<String> idleNow = new HashSet<>();
		Map<String, List<Finding>> found = new HashMap<>();
		Map<KafkaCluster, String> unreachable = new HashMap<>();
		for (Queue queue : queues) {
			if (queue.state() != QueueState.STOPPED && queue.state() != QueueState.FAILED
					&& !queue.consumers().awaitsApplication()) {
				KafkaCluster cluster = queue.cluster();
				String knownProblem = unreachable.get(cluster);
				try {
					// An unreachable cluster is asked only once, because each queue
					// would wait for a timeout.
					found.put(queue.id(),
							(knownProblem != null) ? List.of(finding(queue, Kind.BROKER, null, knownProblem))
									: examine(queue, cluster, idleNow));
				}
				catch (ClusterException ex) {
					String problem = String.valueOf(ex.getMessage());
					if (ex.isUnanswered()) {
						unreachable.put(cluster, problem);
					}
					found.put(queue.id(), List.of(finding(queue, Kind.BROKER, null, problem)));
				}
			}
		}
		this.idle = idleNow;
		this.last = OrderedCopy.of(found);
		return this.last;
	}

	private List<Finding> examine(Queue queue, KafkaCluster cluster, Set<String> idleNow) {
		List<Finding> findings = new ArrayList<>();
		for (String topic : missing(queue, cluster)) {
			findings.add(finding(queue, Kind.TOPIC_MISSING, topic, "there is no such topic"));
		}
		if (findings.isEmpty() && queue.partitions().isEmpty() && isUnread(queue.group(), cluster)) {
			idleNow.add(queue.id());
			if (this.idle.contains(queue.id())) {
				findings.add(finding(queue, Kind.NO_PARTITIONS, null,
						"no consumer of group '" + queue.group() + "' has partitions"));
			}
		}
		return findings;
	}

	/** Subscribed topics that do not exist, or the pattern if it matches none. */
	private static List<String> missing(Queue queue, KafkaCluster cluster) {
		if (!queue.topics().hasPattern()) {
			return queue.topics()
				.subscription()
				.stream()
				.filter((topic) -> !cluster.topics().withDenialBackoff().state(topic).exists())
				.toList();
		}
		return (queue.partitions().isEmpty() && cluster.topics().names().stream().noneMatch(queue.topics()::consumes))
				? queue.topics().subscription() : List.of();
	}

	/**
	 * Whether no member of the group has partitions. This instance alone may have none
	 * because it is a spare.
	 */
	private static boolean isUnread(String group, KafkaCluster cluster) {
		return cluster.groups().withDenialBackoff().assigned(group).isEmpty();
	}

	/**
	 * Creates a finding. If the last check had the same finding, its start time is kept.
	 */
	private Finding finding(Queue queue, Kind kind, @Nullable String topic, String text) {
		Instant since = this.last.getOrDefault(queue.id(), List.of())
			.stream()
			.filter((known) -> known.kind() == kind && Objects.equals(known.topic(), topic))
			.map(Finding::since)
			.findAny()
			.orElseGet(queue.time()::now);
		return new Finding(kind, topic, null, null, since, text);
	}

}
