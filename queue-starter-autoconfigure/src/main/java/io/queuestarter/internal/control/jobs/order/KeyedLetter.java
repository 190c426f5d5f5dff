package io.queuestarter.internal.control.jobs.order;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.ledger.Digests;

/**
 * What decides whether a letter is superseded.
 *
 * @param version the place of its record in the order of its key
 * @param digest stands for its key
 * @param lane each lane has its own order; empty if lanes make no difference
 * @param isTombstone whether it has no value
 */
public record KeyedLetter(Origin version, long digest, String lane, boolean isTombstone) {

	/**
	 * Describes a record.
	 * @param isCopy whether it is from a side or dead-letter topic
	 * @return {@code null} if it has no key
	 */
	static @Nullable KeyedLetter of(ConsumerRecord<byte[], byte[]> record, boolean isCopy, String lane) {
		byte[] key = record.key();
		return (key != null)
				? new KeyedLetter(versionOf(record, isCopy), Digests.ofKey(key), lane, record.value() == null) : null;
	}

	Key key() {
		return new Key(this.version.topic(), this.digest, this.lane);
	}

	boolean isBefore(KeyedLetter other) {
		return isBefore(other.version);
	}

	/** After partitions were added, only the time orders the records of a key. */
	boolean isBefore(Origin other) {
		return (other.partition() == this.version.partition()) ? other.offset() > this.version.offset()
				: other.timestamp() > this.version.timestamp();
	}

	/**
	 * A record that was merged to its source is as old as its original. One that was
	 * forwarded from another topic has no earlier place in this one.
	 */
	static Origin versionOf(ConsumerRecord<?, ?> record, boolean isCopy) {
		Origin inSource = isCopy ? Origin.ofCopy(record) : Origin.at(record);
		Origin first = Origin.of(record, isCopy);
		return first.topic().equals(inSource.topic()) ? first.withTopicId(inSource.topicId()) : inSource;
	}

	/** What the letters share that have an order. */
	record Key(String topic, long digest, String lane) {
	}

}
