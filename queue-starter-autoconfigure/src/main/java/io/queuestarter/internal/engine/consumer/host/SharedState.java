package io.queuestarter.internal.engine.consumer.host;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.client.PollBudget;
import io.queuestarter.internal.engine.consumer.topicid.TopicIdTracker;
import io.queuestarter.internal.engine.crash.CrashHost;
import io.queuestarter.internal.engine.delivery.handover.Handovers;

/**
 * The state that all consumers of a queue share, and that outlives each of them.
 * <em>Thread-safe.</em>
 *
 * @param topicIds tracks whether topics were deleted and recreated
 * @param memory progress of partitions that this instance has given up or lost
 * @param handovers the calls that still run for revoked partitions, and how those of a
 * former owner have ended
 * @param metadataLimit the length of commit metadata that the brokers allow
 * @param pollBudget shared even with the consumers of other queues
 * @param crashHost what the search for a record that crashes the process needs, or
 * {@code null} if that search is off
 */
public record SharedState(TopicIdTracker topicIds, PartitionMemory memory, Handovers handovers,
		MetadataLimit metadataLimit, PollBudget pollBudget, @Nullable CrashHost crashHost) {
}
