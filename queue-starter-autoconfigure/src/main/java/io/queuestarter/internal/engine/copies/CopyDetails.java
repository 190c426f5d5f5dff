package io.queuestarter.internal.engine.copies;

import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * The data from which the headers of a copy are built, when a record is written to a
 * dead-letter, side or schedule topic, or to another lane.
 *
 * @param isFromOwnTopic whether the record was read from a topic that the queue itself
 * writes
 * @param failure why it is moved
 * @param merges number of merges from a dead-letter topic
 * @param topicId short id of the topic from which it was polled; empty if it is unknown
 */
record CopyDetails(ConsumerRecord<byte[], byte[]> record, boolean isFromOwnTopic, Failure failure, int merges,
		String topicId) {

}
