package io.queuestarter.search;

import java.time.Instant;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.delivery.Stage;
import io.queuestarter.queue.Queue;

/**
 * A record that was found.
 *
 * @param record the record, or the copy that stands for it now
 * @param position where the queue first read it, such as {@code trips-0@1042}
 * @param id its id as its handler sees it
 * @param timestamp its timestamp at that position
 * @param fate what has become of it
 */
public record Hit(ConsumerRecord<byte[], byte[]> record, String position, String id, Instant timestamp, Fate fate) {

	static Hit of(ConsumerRecord<byte[], byte[]> record, Stage stage, Queue queue, Fate fate) {
		ConsumerRecord<byte[], byte[]> original = stage.original(record);
		return new Hit(record, positionOf(original), idOf(record, stage, queue),
				Instant.ofEpochMilli(original.timestamp()), fate);
	}

	/**
	 * Where the record is now.
	 * @return topic, partition and offset
	 */
	public String place() {
		return positionOf(this.record);
	}

	static String positionOf(ConsumerRecord<?, ?> record) {
		return record.topic() + "-" + record.partition() + "@" + record.offset();
	}

	static String idOf(ConsumerRecord<byte[], byte[]> record, Stage stage, Queue queue) {
		return queue.identities(queue.settings().lanes().rules().of(record.headers()).lane()).of(record, stage);
	}

}
