package io.queuestarter.internal.engine.admission;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.deadletter.WriterLabel;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Skips what the queues of other groups write to topics that match the topic pattern.
 * <em>Thread-safe.</em>
 * <p>
 * Each record decides for itself. A topic's name does not say who writes it, and neither
 * does an empty topic.
 */
public final class NeighbourRule implements Rule {

	private static final Logger LOGGER = LoggerFactory.getLogger(NeighbourRule.class);

	private final String group;

	private final Consumer<String> onFirstRecord;

	/** Topics from which a record has passed. */
	private final Set<String> passed = ConcurrentHashMap.newKeySet();

	/** Topics from which a record was skipped. */
	private final Set<String> skipped = ConcurrentHashMap.newKeySet();

	/** Volatile; set before the start. Null if the queue names its topics. */
	private volatile @Nullable Predicate<String> reads;

	/** Volatile; set before the start. */
	private volatile Predicate<ConsumerRecord<byte[], byte[]>> wanted = (record) -> true;

	/**
	 * Creates a rule that lets all records pass until it is enabled.
	 * @param group consumer group of the queue
	 * @param onFirstRecord called when the first record of a topic passes; must not block
	 */
	public NeighbourRule(String group, Consumer<String> onFirstRecord) {
		this.group = group;
		this.onFirstRecord = onFirstRecord;
	}

	/**
	 * Applies the rule, because the queue has a pattern.
	 * @param topics whether the group gets the records of a topic
	 */
	public void enable(Predicate<String> topics) {
		this.reads = topics;
	}

	/**
	 * Also skips the records that fail a test, such as the dead letters of others in a
	 * shared topic.
	 */
	public void keepOnly(Predicate<ConsumerRecord<byte[], byte[]>> test) {
		this.wanted = test;
	}

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		if (skips(record)) {
			if (this.reads != null && this.skipped.add(record.topic())) {
				LOGGER.info(
						"'{}' matches the topic pattern of group '{}', but a queue of another group writes to it; its records are skipped",
						record.topic(), this.group);
			}
			return new AdmissionDecision.Skip();
		}
		if (this.reads != null && !hasPassed(record.topic()) && this.passed.add(record.topic())) {
			this.onFirstRecord.accept(record.topic());
		}
		return null;
	}

	/**
	 * Whether a record is not meant for the queue. A dead letter or a forwarded record is
	 * meant for it, unless the queue also gets the original.
	 * @param record a record of a source topic
	 * @return {@code false} for all copies of the queue's own group, which may be the
	 * only ones
	 */
	public boolean skips(ConsumerRecord<byte[], byte[]> record) {
		Predicate<String> topics = this.reads;
		if (topics == null) {
			return !this.wanted.test(record);
		}
		WriterLabel label = WriterLabel.of(record.topic(), record.headers());
		return label != null && !label.group().equals(this.group)
				&& (label.source().isEmpty() || topics.test(label.source()));
	}

	/**
	 * Whether a topic is known to hold records for the queue.
	 * @param topic a topic that matches the pattern
	 * @return {@code true} once this instance has polled one
	 */
	public boolean hasPassed(String topic) {
		return this.passed.contains(topic);
	}

}
