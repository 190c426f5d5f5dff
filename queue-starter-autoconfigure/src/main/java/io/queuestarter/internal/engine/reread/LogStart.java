package io.queuestarter.internal.engine.reread;

import java.util.Map;
import java.util.OptionalLong;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Finds the log start offset of a partition without a request to the broker. It uses the
 * consumer's metric {@code records-lead}, which is the position minus the log start at
 * the last fetch.
 */
public final class LogStart {

	private LogStart() {
	}

	/**
	 * The log start offset, or empty if the client does not provide the metric. The last
	 * poll must have returned records of the partition.
	 */
	public static OptionalLong of(Consumer<?, ?> consumer, TopicPartition partition, long position) {
		Metric metric = metric(consumer, partition, partition.topic());
		// Clients before 4.1 replace dots in the topic tag.
		metric = (metric != null) ? metric : metric(consumer, partition, partition.topic().replace('.', '_'));
		return (metric != null && metric.metricValue() instanceof Double lead && !lead.isNaN())
				? OptionalLong.of(position - lead.longValue()) : OptionalLong.empty();
	}

	private static @Nullable Metric metric(Consumer<?, ?> consumer, TopicPartition partition, String topic) {
		Map<MetricName, ? extends Metric> metrics = consumer.metrics();
		for (MetricName name : metrics.keySet()) {
			String clientId = name.tags().get("client-id");
			if (clientId != null) {
				return metrics.get(new MetricName("records-lead", "consumer-fetch-manager-metrics", "", Map
					.of("client-id", clientId, "topic", topic, "partition", Integer.toString(partition.partition()))));
			}
		}
		return null;
	}

}
