package io.queuestarter.internal.control.jobs.run;

import java.util.Map;

import org.apache.kafka.clients.consumer.Consumer;

import io.queuestarter.internal.base.cluster.KafkaCluster;

/**
 * Creates the consumers of jobs. <em>Thread-safe.</em>
 */
@FunctionalInterface
public interface JobClients {

	/**
	 * Creates a consumer without auto-commit.
	 * @param cluster cluster of the dead letters
	 * @param overrides properties that override the application's
	 * @return the consumer; the caller must close it
	 */
	Consumer<byte[], byte[]> consumer(KafkaCluster cluster, Map<String, Object> overrides);

}
