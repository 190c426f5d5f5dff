package io.queuestarter.internal.engine.delivery.range;

import java.util.List;

import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * A message from the former owner of partitions to their new owners, about handler calls
 * that continue after the partitions have moved (a handover, ADR 15). A record that is in
 * neither list has failed or was cancelled, so the new owner runs it. The names of the
 * components are stored, and must not change.
 *
 * @param id identifies the handover; a later notice with this id replaces this notice
 * @param running the {@linkplain #nameOf names} of the records whose calls still run
 * @param settled the names of the records that were processed, or written to another
 * topic
 */
public record HandoverNotice(String id, List<String> running, List<String> settled) {

	/**
	 * Creates a unique name for a record. The offset alone is not enough, because it
	 * holds another record after the topic was recreated or its log was truncated.
	 */
	public static String nameOf(String topicId, ConsumerRecord<?, ?> record) {
		return topicId + "/" + record.partition() + "/" + record.offset() + "/" + record.leaderEpoch().orElse(-1) + "/"
				+ record.timestamp();
	}

}
