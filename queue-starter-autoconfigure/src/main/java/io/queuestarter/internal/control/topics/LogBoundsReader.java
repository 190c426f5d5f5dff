package io.queuestarter.internal.control.topics;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicRetention;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.consumer.host.LogBounds;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Asks the broker for the start offset, end offset and retention of each assigned
 * partition. A consumer knows the offsets only of partitions it fetches, not of paused
 * ones. <em>Thread-safe.</em>
 */
public final class LogBoundsReader {

	private static final Logger LOGGER = LoggerFactory.getLogger(LogBoundsReader.class);

	private static final LogSpan UNKNOWN = new LogSpan(-1, -1);

	private LogBoundsReader() {
	}

	/**
	 * Updates the log bounds of all partitions assigned to this instance. Values that the
	 * broker does not return stay unknown until the next call.
	 */
	public static void refresh(Collection<Queue> queues) {
		queues.stream().collect(Collectors.groupingBy(Queue::cluster)).forEach(LogBoundsReader::refresh);
	}

	/**
	 * Reads the ends of the partitions that are not fetched, so that their lag still
	 * grows. Waits for the broker.
	 */
	public static void refreshPausedEnds(KafkaCluster cluster, Collection<Queue> queues) {
		for (IsolationLevel isolation : IsolationLevel.values()) {
			refreshPausedEnds(cluster, isolation,
					queues.stream().filter((queue) -> queue.isolation() == isolation).toList());
		}
	}

	private static void refreshPausedEnds(KafkaCluster cluster, IsolationLevel isolation, List<Queue> queues) {
		List<TopicPartition> paused = queues.stream()
			.flatMap((queue) -> queue.partitions().stream())
			.filter((view) -> view.paused() || view.held() || view.delayedUntil() != null)
			.map(PartitionView::partition)
			.distinct()
			.toList();
		Map<TopicPartition, Long> ends = paused.isEmpty() ? Map.of()
				: cluster.topics()
					.withTimeout(Duration.ofSeconds(2))
					.knownOffsets(paused, OffsetSpec.latest(), isolation);
		queues.forEach((queue) -> queue.consumers().ends(ends));
	}

	private static void refresh(KafkaCluster cluster, List<Queue> queues) {
		Set<TopicPartition> partitions = new HashSet<>();
		queues.forEach((queue) -> queue.partitions().forEach((view) -> partitions.add(view.partition())));
		if (partitions.isEmpty()) {
			return;
		}
		try {
			Map<TopicPartition, LogBounds> bounds = readBounds(cluster.topics().withDenialBackoff(), partitions);
			queues.forEach((queue) -> queue.consumers().logs(bounds));
		}
		catch (ClusterException ex) {
			LOGGER.debug("Could not read offsets or retention from the broker", ex);
			queues.forEach((queue) -> queue.consumers().logs(Map.of()));
		}
	}

	private static Map<TopicPartition, LogBounds> readBounds(TopicAdmin topics, Set<TopicPartition> assigned) {
		Collection<TopicState> states = topics.states(assigned.stream().map(TopicPartition::topic).toList()).values();
		Map<String, Config> configs = topics.configs(states);
		List<TopicPartition> partitions = TopicState.visiblePartitionsOf(states)
			.stream()
			.filter(assigned::contains)
			.toList();
		Map<TopicPartition, LogSpan> spans = topics.knownSpans(partitions, IsolationLevel.READ_UNCOMMITTED);
		// The last stable offsets are read after the ends, so a value below the end
		// proves that a transaction is open.
		Map<TopicPartition, Long> readable = topics.knownOffsets(spans.keySet(), OffsetSpec.latest(),
				IsolationLevel.READ_COMMITTED);
		Map<TopicPartition, LogBounds> bounds = new HashMap<>();
		for (TopicPartition partition : partitions) {
			LogSpan span = spans.getOrDefault(partition, UNKNOWN);
			long visible = readable.getOrDefault(partition, -1L);
			Config config = configs.get(partition.topic());
			long millis = retention(config, TopicConfig.RETENTION_MS_CONFIG);
			bounds.put(partition,
					new LogBounds(span.start(), span.end(), (visible >= 0 && visible < span.end()) ? visible : -1,
							(millis >= 0) ? Duration.ofMillis(millis) : null,
							retention(config, TopicConfig.RETENTION_BYTES_CONFIG)));
		}
		return OrderedCopy.of(bounds);
	}

	/** Returns -1 if there is no limit, or if it is unknown. */
	private static long retention(@Nullable Config config, String name) {
		return (config != null && TopicRetention.value(config, TopicConfig.CLEANUP_POLICY_CONFIG, "")
			.contains(TopicConfig.CLEANUP_POLICY_DELETE)) ? TopicRetention.number(config, name) : -1;
	}

}
