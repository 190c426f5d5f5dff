package io.queuestarter.internal.control.browse.count;

import java.time.Instant;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * Summary of a queue's letters in a dead-letter topic.
 *
 * @param partitions number of partitions; 0 if the topic does not exist
 * @param depth number of unresolved dead letters
 * @param oldest timestamp of the oldest unresolved dead letter
 * @param newest timestamp of the newest unresolved dead letter
 * @param byException number of unresolved dead letters by exception class
 * @param byReason number of unresolved dead letters by reason
 * @param others number of records that other queues wrote
 * @param complete whether all records are counted; if not, the figures are too low
 * @param scanned number of offsets that are counted
 * @param toScan number of offsets to count in total
 */
public record TopicOverview(String topic, int partitions, long depth, @Nullable Instant oldest,
		@Nullable Instant newest, Map<String, Long> byException, Map<String, Long> byReason, long others,
		boolean complete, long scanned, long toScan) {

}
