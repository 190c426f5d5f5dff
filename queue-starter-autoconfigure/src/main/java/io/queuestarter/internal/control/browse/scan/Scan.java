package io.queuestarter.internal.control.browse.scan;

import java.util.Map;

import org.apache.kafka.common.TopicPartition;

/**
 * Result of a scan.
 *
 * @param scanned number of records read
 * @param next next offset by partition
 * @param stoppedBy why the scan ended
 */
public record Scan(long scanned, Map<TopicPartition, Long> next, StoppedBy stoppedBy) {

}
