package io.queuestarter.internal.spring.listener;

import java.time.Duration;

/**
 * What the settings of an adopted {@code @KafkaListener} follow from.
 *
 * @param group its consumer group
 * @param hasPattern whether it has a topic pattern
 * @param concurrency its number of consumers
 * @param takesBatch whether it gets all records of a poll in one call
 * @param maxPollRecords the most records of a poll
 * @param maxPollInterval the longest time between two polls
 */
public record AdoptedListener(String group, boolean hasPattern, int concurrency, boolean takesBatch, int maxPollRecords,
		Duration maxPollInterval) {

}
