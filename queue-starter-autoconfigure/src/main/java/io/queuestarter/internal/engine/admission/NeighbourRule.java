package io.queuestarter.internal.engine.admission;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.copies.WriterLabel;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * The admission rule that skips copies written by <em>neighbours</em>, the queues of
 * other consumer groups. A topic pattern such as {@code trips.*} also matches their side
 * and dead-letter topics, so this queue would process a record and then its copies.
 * <em>Thread-safe.</em>
 * <p>
 * The rule checks the headers of each record, because neither a topic's name nor an empty
 * topic shows who writes to it.
 */
public final class NeighbourRule implements Rule {

	private static final Logger LOGGER = LoggerFactory.getLogger(NeighbourRule.class);

	private final String group;

	private final Consumer<String> onFirstRecord;

	/** Topics from which a record has passed. */
	private final Set<String> passed = ConcurrentHashMap.newKeySet();

	/** Topics from which a record was skipped. */
	private final Set<String> skipped = ConcurrentHashMap.newKeySet();

	/**
	 * Whether the group reads a topic; null if the queue has no pattern. Volatile; set
	 * before the start.
	 */
	private volatile @Nullable Predicate<String> reads;

	/** Volatile; set before the start. */
	private volatile Predicate<ConsumerRecord<byte[], byte[]>> wanted = (record) -> true;

	/**
	 * Creates a rule that lets all records pass until it is enabled.
	 * @param group consumer group of the queue
	 * @param onFirstRecord called when the first record of a topic passes, so that the
	 * queue prepares that topic as a source; must not block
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
	 * Skips the records that fail a test, such as the dead letters of other queues in a
	 * shared topic. It applies only to a queue without a pattern.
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
			return AdmissionDecision.SKIP;
		}
		if (this.reads != null && !hasPassed(record.topic()) && this.passed.add(record.topic())) {
			this.onFirstRecord.accept(record.topic());
		}
		return null;
	}

	/**
	 * Whether a record of a source topic is not meant for the queue. A neighbour's dead
	 * letter or forwarded record is meant for the queue, unless the queue also reads the
	 * original. A neighbour's other copies, whose label names no source, are always
	 * skipped. Copies of the queue's own group are not skipped, because they may be all
	 * that is left of a record.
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
	 * Whether this instance has polled a record for the queue from a topic that matches
	 * the pattern.
	 */
	public boolean hasPassed(String topic) {
		return this.passed.contains(topic);
	}

}
