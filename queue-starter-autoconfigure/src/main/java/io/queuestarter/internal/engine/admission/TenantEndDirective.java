package io.queuestarter.internal.engine.admission;

import java.util.Map;
import java.util.Objects;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.Provenance;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.journal.OperatorAction;
import io.queuestarter.internal.engine.ledger.Digests;

/**
 * An operator's order to skip or dead-letter the records that one tenant had at the time
 * of a plan. A record is judged by its position in the source topic, so it stays covered
 * in the side and schedule topics. A letter that a job has merged since it left the
 * source topic is never covered, so a dead letter can be merged at once.
 *
 * @param tenant its name, as {@link Delivery#tenant()} has it
 * @param headers the header that names tenants, for each lane that is covered
 * @param ends the end offsets of the source partitions
 * @param topicIds the short ids of their topics, which spare the records of a recreated
 * topic
 * @param latestMillis the latest timestamp of a covered record. It spares new records
 * that get the same offsets after a truncation
 */
public record TenantEndDirective(String tenant, Map<String, String> headers, Map<TopicPartition, Long> ends,
		Map<String, String> topicIds, long latestMillis, KeyOutcome outcome, OperatorAction action, String why,
		EndedRecords ended) implements EndDirective {

	/**
	 * Whether it covers a record in memory. Without the content, the answer may be a
	 * false yes.
	 */
	public boolean covers(Delivery delivery) {
		TopicRole role = delivery.range().role();
		if (!this.tenant.equals(delivery.tenantOrNull()) || !isCovered(delivery.context()) || role.isMerge()) {
			return false;
		}
		Origin copiedFrom = delivery.polled().copiedFrom();
		String topicId = (copiedFrom != null) ? copiedFrom.topicId() : delivery.range().ranges().topicId();
		ConsumerRecord<byte[], byte[]> record = delivery.record();
		return isInPlan(new Origin(role.source(), delivery.source().partition(), delivery.polled().sourceOffset(),
				delivery.polled().sourceTimestamp(), topicId)) && (record == null || isAsSent(role, record));
	}

	/** Whether it covers a record that was read from a source, side or schedule topic. */
	public boolean covers(TopicRole role, ConsumerRecord<byte[], byte[]> record, RecordContext context) {
		if (!isCovered(context)) {
			return false;
		}
		String name = LenientHeaders.text(record.headers(), Objects.requireNonNull(this.headers.get(context.lane())));
		if (!this.tenant.equals(Digests.ifLong(Objects.toString(name, "")))) {
			return false;
		}
		Origin origin = role.holdsCopies() ? Origin.ofCopy(record) : Origin.at(record);
		return isInPlan(
				new Origin(role.source(), origin.partition(), origin.offset(), origin.timestamp(), origin.topicId()))
				&& isAsSent(role, record);
	}

	private boolean isCovered(RecordContext context) {
		return context.isServed() && this.headers.containsKey(context.lane());
	}

	private boolean isInPlan(Origin origin) {
		return origin.offset() < this.ends.getOrDefault(origin.topicPartition(), 0L)
				&& origin.timestamp() <= this.latestMillis
				&& !origin.isFromOtherTopicThan(this.topicIds.getOrDefault(origin.topic(), ""));
	}

	/** Whether a record is readable, and has not been merged since it left its source. */
	private static boolean isAsSent(TopicRole role, ConsumerRecord<byte[], byte[]> record) {
		int merges = role.history(record).merges();
		return role.canRead(record) && (merges == 0 || merges <= Provenance.of(record, true).merges());
	}

}
