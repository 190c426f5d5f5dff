package io.queuestarter.browse;

import java.util.Set;

import io.queuestarter.cluster.KafkaCluster;

/**
 * Dead-letter topics of a queue.
 *
 * @param cluster their cluster
 * @param topics the dead-letter topics
 * @param group consumer group of the queue
 */
public record LetterSource(KafkaCluster cluster, Set<String> topics, String group) {

}
