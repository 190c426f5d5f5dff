package io.queuestarter.internal.control.jobs.model;

import java.time.Instant;
import java.util.Map;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The end offsets of a plan, which is the dry run of a job. The job stops there, so that
 * it affects only the dead letters that the plan has counted.
 *
 * @param offsets end offsets by partition
 * @param topics topic ids by name; the offsets are invalid if a topic is created again
 * @param made when the plan was made, if known; letters that were not due then stay
 * @param letters how many letters the plan has counted to move, if known
 */
public record PlanEnds(Map<TopicPartition, Long> offsets, Map<String, Uuid> topics, @Nullable Instant made,
		@Nullable Long letters) {

	public PlanEnds(Map<TopicPartition, Long> offsets, Map<String, Uuid> topics) {
		this(offsets, topics, null);
	}

	public PlanEnds(Map<TopicPartition, Long> offsets, Map<String, Uuid> topics, @Nullable Instant made) {
		this(offsets, topics, made, null);
	}

}
