package io.queuestarter.internal.spring.letters;

import java.nio.charset.StandardCharsets;
import java.util.Objects;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueDeadLetter;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The {@code QueueDeadLetter} that a dead-letter listener gets, read from the letter's
 * headers.
 *
 * @param key key of the record, as text
 * @param reason why it was dead-lettered
 * @param exception exception of the last attempt
 * @param attempts attempts since the record was sent or last merged
 * @param mergeCount how often the record was merged before it failed again
 * @param topic topic from which the queue read the record
 * @param id what {@link QueueContext#id()} returned to the handler
 */
record StoredLetter(@Nullable String key, String reason, @Nullable String exception, @Nullable String exceptionMessage,
		int attempts, int mergeCount, String topic, int partition, long offset, String lane,
		@Nullable String id) implements QueueDeadLetter {

	/**
	 * Reads a letter. The id is null if it depends on the record's value and the letter
	 * is a stub, which was written without that value.
	 */
	static StoredLetter of(DeadLetter letter, @Nullable Object decodedKey, String lane, Queue queue) {
		ConsumerRecord<byte[], byte[]> record = letter.record();
		Origin origin = Origin.ofCopy(record);
		Object key = (decodedKey != null) ? decodedKey : record.key();
		IdentityRule identities = queue.identities(lane);
		return new StoredLetter(
				(key instanceof byte[] bytes) ? new String(bytes, StandardCharsets.UTF_8)
						: (key != null) ? key.toString() : null,
				Objects.requireNonNullElse(letter.reason(), "unknown"), letter.exception(), letter.message(),
				letter.attempts(), letter.merges(), Objects.requireNonNullElse(letter.originTopic(), origin.topic()),
				Objects.requireNonNullElse(letter.originPartition(), origin.partition()),
				Objects.requireNonNullElse(letter.originOffset(), origin.offset()), lane,
				(DeadLetterHeaders.isStub(record) && identities.needsValue(record)) ? null
						: identities.of(record, TopicRole.merge(origin.topic())));
	}

	/** Leaves out key and message, which may end up in a log. */
	@Override
	public String toString() {
		return "Dead letter of " + this.topic + "-" + this.partition + "@" + this.offset + " (" + this.reason + ")";
	}

}
