package io.queuestarter;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;

import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Schedules a record for later, by adding a header before you send it. Queues do not
 * process the record before that time.
 *
 * @since 0.1.0
 */
public final class QueueSchedule {

	/**
	 * Header with the time at which a queue processes the record. Its value is text: ISO
	 * 8601 such as {@code 2026-12-24T08:00:00Z}, or seconds or milliseconds since 1970.
	 */
	public static final String HEADER = "kafka_queue-deliver-at";

	/**
	 * Longest time that a record can be scheduled ahead.
	 */
	public static final Duration MAX_DELAY = Duration.ofDays(30);

	private QueueSchedule() {
	}

	/**
	 * Sets the time at which queues process a record.
	 * @param <K> type of the key
	 * @param <V> type of the value
	 * @param time earliest time of processing, at most 30 days ahead
	 * @param record a record to send
	 * @return the same record
	 * @throws IllegalArgumentException if the time is more than 30 days ahead
	 */
	public static <K, V> ProducerRecord<K, V> at(Instant time, ProducerRecord<K, V> record) {
		if (time.isAfter(Instant.now().plus(MAX_DELAY))) {
			throw new IllegalArgumentException("'time' must be at most 30 days ahead: " + time);
		}
		record.headers().remove(HEADER);
		record.headers().add(HEADER, time.toString().getBytes(StandardCharsets.UTF_8));
		return record;
	}

}
