package io.queuestarter.test;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.handler.AttemptObserver;

/**
 * Records the outcome of each attempt in a test, by the record's source partition and
 * offset, so that a {@link TestRecord} can wait for it. <em>Thread-safe.</em>
 */
final class AttemptJournal implements AttemptObserver {

	/** Read and written under this object's lock. */
	private final Map<String, List<AttemptOutcome>> outcomes = new HashMap<>();

	private final Set<String> superseded = ConcurrentHashMap.newKeySet();

	private volatile @Nullable Attempt entered;

	private volatile String latest = "a batch";

	@Override
	public Observed begin(String queue, String group, Attempt attempt) {
		// A scheduled or moved record runs as a copy in another topic.
		ConsumerRecord<?, ?> record = attempt.delivery().range().role().original(attempt.record());
		String key = key(new TopicPartition(record.topic(), record.partition()), record.offset());
		this.latest = key + " in queue '" + queue + "'";
		return new Observed() {

			@Override
			public void enter() {
				AttemptJournal.this.entered = attempt;
			}

			@Override
			public void leave() {
				AttemptJournal.this.entered = null;
			}

			@Override
			public void end(AttemptOutcome outcome, @Nullable Throwable error) {
				synchronized (AttemptJournal.this) {
					AttemptJournal.this.outcomes.computeIfAbsent(key, (name) -> new ArrayList<>()).add(outcome);
				}
			}

		};
	}

	void superseded(Delivery delivery) {
		this.superseded.add(key(delivery.source(), delivery.polled().sourceOffset()));
	}

	boolean isSuperseded(TopicPartition partition, long offset) {
		return this.superseded.contains(key(partition, offset));
	}

	synchronized List<AttemptOutcome> of(TopicPartition partition, long offset) {
		return List.copyOf(this.outcomes.getOrDefault(key(partition, offset), List.of()));
	}

	/** Names the record of the latest attempt. Batches are not observed. */
	String latest() {
		return this.latest;
	}

	private static String key(TopicPartition partition, long offset) {
		return partition + "@" + offset;
	}

	/**
	 * The attempt whose handler is running, or null. It is reliable only if one thread
	 * runs all handlers, as in the simulator. Batches are not observed.
	 */
	@Nullable Attempt running() {
		return this.entered;
	}

}
