package io.queuestarter.internal.engine.delivery;

import java.time.Duration;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.headers.Schedule;

/**
 * Tells for how long a record has been due, by the brokers' clock. It is due from its
 * original timestamp plus the queue's delay, or from its scheduled time if that is later.
 * Retries and moves do not change that. <em>Thread-safe.</em>
 *
 * @param delay the queue's {@code delay}
 * @param followsSchedules whether records wait for the time in their header
 */
public record RecordAge(Duration delay, boolean followsSchedules, TimeSource time) {

	/** The age of a record without a timestamp, and of a merged dead letter. */
	public static final long NONE = -1;

	/** The age in milliseconds, which is 0 until the record is due; or {@link #NONE}. */
	public long millisOf(Delivery delivery, ConsumerRecord<byte[], byte[]> record) {
		long timestamp = delivery.polled().sourceTimestamp();
		if (timestamp <= 0 || delivery.polled().history().merges() > 0) {
			return NONE;
		}
		long scheduled = !this.followsSchedules ? 0 : (delivery.polled().copiedFrom() != null)
				? Schedule.originalDueMillis(record, this.time) : Schedule.dueMillis(record, this.time);
		long age = this.time.brokerNow().toEpochMilli() - timestamp;
		return Math.max(0, age - Math.max(this.delay.toMillis(), scheduled - timestamp));
	}

}
