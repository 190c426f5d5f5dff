package io.queuestarter.internal.engine.admission;

import java.util.Map;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.MergeTicket;
import io.queuestarter.internal.engine.delivery.range.Progress;

/**
 * A merged letter whose turn has come, so that no later record of its key can run before
 * it.
 *
 * @param record its content
 * @param progress what had finished by then in its source and side partition, as far as
 * this instance owns them
 * @param holder gets the result of the check
 */
public record LetterTurn(Delivery delivery, ConsumerRecord<byte[], byte[]> record, MergeTicket ticket,
		Map<TopicPartition, Progress> progress, LetterTurns holder) {
}
