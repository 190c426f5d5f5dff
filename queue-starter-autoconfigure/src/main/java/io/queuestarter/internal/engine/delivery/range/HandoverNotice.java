package io.queuestarter.internal.engine.delivery.range;

import java.util.List;

import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * What a former owner says about the calls that it has kept. A record that is in neither
 * list has failed or was cancelled, so the new owner runs it. The names of the components
 * are stored.
 *
 * @param id tells this handover from all others; a later notice with this id replaces
 * this one
 * @param running the {@linkplain #nameOf names} of the records whose calls still run
 * @param settled the names of those that were processed, or written to another topic
 */
public record HandoverNotice(String id, List<String> running, List<String> settled) {

	/**
	 * Names a record exactly. An offset holds another record after the topic was
	 * recreated or its log was truncated.
	 */
	public static String nameOf(String topicId, ConsumerRecord<?, ?> record) {
		return topicId + "/" + record.partition() + "/" + record.offset() + "/" + record.leaderEpoch().orElse(-1) + "/"
				+ record.timestamp();
	}

}
