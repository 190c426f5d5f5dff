package io.queuestarter.internal.engine.consumer.snapshot;

import java.time.Duration;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Snapshot of the unfinished records of one key, for operators.
 *
 * @param source the source partition of the key
 * @param partition where its first record is; a side partition for a merged or scheduled
 * record
 * @param first the record for which the others wait
 * @param firstOffset the lowest offset of its records in the source partition, or -1
 * @param lastOffset the highest offset of its records in memory in the source partition,
 * or -1
 * @param records number of its unfinished records, including the first
 * @param copies how many of them are in a side partition
 * @param isEstimate whether that number is rough, or leaves out records that are not read
 * yet
 * @param failingFor time for which the first record has failed on this instance, or
 * {@code null}
 * @param perSecond number of its records that have finished per second, lately
 */
public record KeyView(TopicPartition source, TopicPartition partition, OpenRecord first, long firstOffset,
		long lastOffset, long records, int copies, boolean isEstimate, @Nullable Duration failingFor,
		double perSecond) {

}
