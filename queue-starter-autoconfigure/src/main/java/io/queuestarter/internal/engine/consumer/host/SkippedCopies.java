package io.queuestarter.internal.engine.consumer.host;

import java.util.Map;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * The commits that skip old copies in the side and schedule topics of a source topic.
 * They are needed when the source has no commit.
 *
 * @param source the source topic
 * @param commits what to commit for the side and schedule partitions
 * @param skipped number of copies that these commits skip
 * @param kept number of records that wait for their time, and still run
 */
public record SkippedCopies(String source, Map<TopicPartition, OffsetAndMetadata> commits, long skipped, long kept) {
}
