package io.queuestarter.internal.engine.admission;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.journal.OperatorAction;

/**
 * An operator's order to skip or dead-letter the records of one key, in a range of
 * offsets of a source partition. Copies in other topics are never covered, so a dead
 * letter can be merged at once.
 *
 * @param topicId the short id of its topic. It spares the records of a recreated topic,
 * which may be copies with the old timestamps
 * @param orderKey the key by which the queue orders the records
 * @param lane the lane, because the same key has its own order in each
 * @param latestMillis the latest timestamp of a covered record. It spares new records
 * that get the same offsets after a truncation
 * @param dueMillis the latest time for which a covered record may be scheduled
 * @param action who has ordered it, and why
 * @param why the text for dead letters and cancelled attempts
 */
public record KeyDirective(TopicPartition partition, String topicId, Object orderKey, String lane, long firstOffset,
		long lastOffset, long latestMillis, long dueMillis, KeyOutcome outcome, OperatorAction action, String why,
		EndedRecords ended) implements EndDirective {

	/** Whether it applies to a record that has its order key. */
	boolean covers(Delivery delivery, ConsumerRecord<byte[], byte[]> record, TimeSource time) {
		String polledFrom = delivery.range().ranges().topicId();
		return isInReach(delivery) && (polledFrom.isEmpty() || polledFrom.equals(this.topicId))
				&& delivery.offset() >= this.firstOffset && DeliveryOrder.isExactly(this.orderKey, record.key())
				&& record.timestamp() <= this.latestMillis && Schedule.dueMillis(record, time) <= this.dueMillis;
	}

	/** Whether a record is in its partition and lane, and not beyond its last offset. */
	public boolean isInReach(Delivery delivery) {
		return delivery.offset() <= this.lastOffset && delivery.range().partition().equals(this.partition)
				&& delivery.context().lane().equals(this.lane);
	}

}
