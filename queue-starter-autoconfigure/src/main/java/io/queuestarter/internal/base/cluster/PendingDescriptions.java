package io.queuestarter.internal.base.cluster;

import java.util.Map;

import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;

/**
 * The futures of a request that describes topics and their cluster, for a caller that
 * must not block. The ids in the answers distinguish a topic from a recreated or mirrored
 * topic with the same name. The futures complete on the thread of the admin client.
 *
 * @param cluster id of the cluster
 * @param topics descriptions by name
 */
public record PendingDescriptions(KafkaFuture<String> cluster, Map<String, KafkaFuture<TopicDescription>> topics) {
}
