package io.queuestarter.internal.spring.listener.definition;

import java.time.Duration;

/**
 * The facts about an adopted listener from which its queue's settings are derived. An
 * adopted listener is a plain {@code @KafkaListener} that runs as a queue, because {@code
 * kafka-queue.adopt} selects it.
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
