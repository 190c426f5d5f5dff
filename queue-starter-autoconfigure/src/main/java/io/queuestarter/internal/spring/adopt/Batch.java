package io.queuestarter.internal.spring.adopt;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.Acknowledgment;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;
import io.queuestarter.internal.engine.handler.RecordFiltering;
import io.queuestarter.internal.engine.settle.ListenerDecisions;

/**
 * The unfinished records of a batch for a {@code @KafkaListener} that runs as a queue. It
 * links the decoded records, which the listener sees, to the queue's attempts. The batch
 * shrinks when its first records are finished and the rest is retried. <em>Worker thread
 * only.</em>
 */
final class Batch {

	private final HandlerCall call;

	private final Map<Attempt, ConsumerRecord<Object, Object>> records = new HashMap<>();

	/**
	 * Volatile; the attempts by topic, partition and offset, created on first use. There
	 * can be several, because a merged dead letter has the position of its original.
	 */
	private volatile @Nullable Map<List<Object>, List<Attempt>> byPosition;

	Batch(List<ConsumerRecord<Object, Object>> all, @Nullable Acknowledgment acknowledgment) {
		this.call = (HandlerCall) Objects.requireNonNull(acknowledgment);
		for (int index = 0; index < all.size(); index++) {
			this.records.put(this.call.attempts().get(index), all.get(index));
		}
	}

	HandlerCall call() {
		return this.call;
	}

	List<Attempt> attempts() {
		return this.call.attempts();
	}

	/** The unfinished records in a new list, which filters may change. */
	List<ConsumerRecord<Object, Object>> list() {
		return this.call.attempts().stream().map(this.records::get).collect(Collectors.toCollection(ArrayList::new));
	}

	/** The unfinished records as the result of a poll. */
	ConsumerRecords<Object, Object> polled() {
		return RecordFiltering.asPollResult(list());
	}

	/** Settles and acknowledges the first records. */
	void settleFirst(int count) {
		for (Attempt attempt : this.call.attempts().subList(0, count)) {
			this.call.omit(attempt);
			attempt.delivery().range().ranges().unacknowledged().acknowledge(attempt.delivery().offset());
			attempt.handled();
		}
	}

	/** The index of the record with the same partition and offset, or -1. */
	int indexOf(ConsumerRecord<?, ?> wanted) {
		List<Attempt> attempts = this.call.attempts();
		return attemptsOf(wanted).stream().mapToInt(attempts::indexOf).filter((index) -> index >= 0).min().orElse(-1);
	}

	/**
	 * Marks all records as filtered that an interceptor or filter has not kept. They are
	 * compared by position, because it may have replaced the record objects.
	 */
	void markKept(List<ConsumerRecord<Object, Object>> kept) {
		List<Attempt> attempts = this.call.attempts();
		boolean areAll = kept.size() >= attempts.size();
		Set<List<Object>> positions = areAll ? Set.of()
				: kept.stream().map(Batch::positionOf).collect(Collectors.toSet());
		attempts.forEach((attempt) -> attempt.notes()
			.filtered(!areAll && !positions.contains(positionOf(Objects.requireNonNull(this.records.get(attempt))))));
	}

	/**
	 * Like {@link #markKept}, and also notes that the given records have reached the
	 * listener.
	 */
	void markPassed(List<ConsumerRecord<Object, Object>> passed) {
		markKept(passed);
		for (Attempt attempt : this.call.attempts()) {
			if (!attempt.notes().isFiltered()) {
				attempt.delivery().filters().markReachedListener();
			}
		}
	}

	/**
	 * Clears what the previous call has noted about filtered records and swallowed
	 * failures, because only the last call of a retried batch counts.
	 */
	void forgetLastCall() {
		for (Attempt attempt : this.call.attempts()) {
			attempt.notes().filtered(false);
			attempt.notes().swallowed(null);
		}
	}

	/**
	 * Notes in the journal that the failure may be that of another record, because a
	 * listener that got several records may have processed any of them.
	 */
	void noteSharedFailure(ListenerDecisions decisions) {
		List<Attempt> reached = attempts().stream()
			.filter((attempt) -> attempt.delivery().filters().hasReachedListener())
			.toList();
		if (reached.size() > 1) {
			reached.forEach(decisions::failedInBatch);
		}
	}

	/**
	 * Whether the listener has seen the record at another index, because earlier records
	 * were filtered out. A failure that the listener reports with this index may then
	 * belong to another record.
	 */
	boolean hasFilteredBefore(int index) {
		List<Attempt> attempts = this.call.attempts();
		return attempts.get(index).delivery().filters().hasReachedListener()
				&& attempts.subList(0, index).stream().anyMatch((attempt) -> attempt.notes().isFiltered());
	}

	/**
	 * The attempts with the topic, partition and offset of a record. Any thread may call
	 * it.
	 */
	List<Attempt> attemptsOf(ConsumerRecord<?, ?> record) {
		Map<List<Object>, List<Attempt>> known = this.byPosition;
		if (known == null) {
			known = this.records.keySet()
				.stream()
				.collect(Collectors
					.groupingBy((attempt) -> positionOf(Objects.requireNonNull(this.records.get(attempt)))));
			this.byPosition = known;
		}
		return known.getOrDefault(positionOf(record), List.of());
	}

	/**
	 * Puts the dropped records that must stay back into their places.
	 * @param kept what a filter or interceptor has left of all records
	 */
	static List<ConsumerRecord<Object, Object>> restore(List<ConsumerRecord<Object, Object>> all,
			List<ConsumerRecord<Object, Object>> kept, Predicate<ConsumerRecord<Object, Object>> mustStay) {
		Set<List<Object>> positions = kept.stream().map(Batch::positionOf).collect(Collectors.toSet());
		List<ConsumerRecord<Object, Object>> restored = all.stream()
			.filter((record) -> !positions.contains(positionOf(record)) && mustStay.test(record))
			.collect(Collectors.toCollection(ArrayList::new));
		if (restored.isEmpty()) {
			return kept;
		}
		Map<List<Object>, Integer> places = new HashMap<>();
		all.forEach((record) -> places.putIfAbsent(positionOf(record), places.size()));
		restored.addAll(kept);
		restored.sort(Comparator.comparingInt((record) -> places.getOrDefault(positionOf(record), places.size())));
		return restored;
	}

	private static List<Object> positionOf(ConsumerRecord<?, ?> record) {
		return List.of(record.topic(), record.partition(), record.offset());
	}

}
