package io.queuestarter.internal.control.jobs.model;

import java.time.Instant;
import java.util.Map;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * End offsets when a plan was made.
 *
 * @param offsets end offsets by partition
 * @param topics topic ids by name; the offsets are invalid if a topic is created again
 * @param made when the plan was made, if known; letters that were not due then stay
 */
public record PlanEnds(Map<TopicPartition, Long> offsets, Map<String, Uuid> topics, @Nullable Instant made) {

	/**
	 * Creates ends without a time.
	 * @param offsets end offsets by partition
	 * @param topics topic ids by name
	 */
	public PlanEnds(Map<TopicPartition, Long> offsets, Map<String, Uuid> topics) {
		this(offsets, topics, null);
	}

}
