package io.queuestarter.internal.engine.handler;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.util.ClassUtils;

import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;

/**
 * Passes decoded records through the application's interceptors and filter. A record that
 * they drop is settled without a call of the handler. Once they have accepted a record,
 * they cannot drop its retries, copies or merges. Otherwise a filter for duplicates would
 * lose every record that fails once. <em>Thread-safe.</em>
 *
 * @param interceptors the consumer interceptors, or {@code null}
 * @param factoryInterceptor the interceptor of the container factory, for single records
 * @param filter the filter, or {@code null}
 * @param protectedHeaders the headers, besides lane and zone, that interceptors must not
 * set because the queue has already read them
 * @param isLast whether no filter of an adopted listener follows
 */
public record RecordFiltering(@Nullable Interception interceptors, RecordInterception factoryInterceptor,
		@Nullable RecordFilterStrategy<Object, Object> filter, List<String> protectedHeaders, EarlierPasses passes,
		boolean isLast) {

	private static final long WAIT_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

	private static final boolean HAS_NEXT_OFFSETS = ClassUtils.hasMethod(ConsumerRecords.class, "nextOffsets");

	/** Wraps a handler of single records, so that interceptors and filter run first. */
	public AcknowledgingConsumerAwareMessageListener<Object, Object> wrap(
			AcknowledgingConsumerAwareMessageListener<Object, Object> handler) {
		return isEmpty() ? handler : (record, acknowledgment, consumer) -> {
			Attempt attempt = (Attempt) Objects.requireNonNull(acknowledgment);
			ConsumerRecord<Object, Object> kept = intercept(record, attempt);
			if (kept == null) {
				drop(attempt);
				return;
			}
			@SuppressWarnings("unchecked")
			Consumer<Object, Object> typed = (Consumer<Object, Object>) Objects.requireNonNull(consumer);
			this.factoryInterceptor.withThreadState(kept, typed, () -> this.factoryInterceptor.callAndReport(kept,
					typed, () -> call(handler, kept, attempt, typed)));
		};
	}

	private void call(AcknowledgingConsumerAwareMessageListener<Object, Object> handler,
			ConsumerRecord<Object, Object> record, Attempt attempt, Consumer<Object, Object> consumer) {
		ConsumerRecord<Object, Object> kept = this.factoryInterceptor.intercept(record, consumer);
		if (!attempt.delivery().filters().hasPassedFilters()
				&& (kept == null || (this.filter != null && this.filter.filter(kept)))
				&& !this.passes.overruleDrop(attempt)) {
			drop(attempt);
		}
		else {
			markPassed(attempt.delivery());
			attempt.requireOpen();
			handler.onMessage(Objects.requireNonNullElse(kept, record), attempt, consumer);
		}
	}

	/** Wraps a handler of batches, so that interceptors and filter run first. */
	public BatchAcknowledgingConsumerAwareMessageListener<Object, Object> wrap(
			BatchAcknowledgingConsumerAwareMessageListener<Object, Object> handler) {
		return isEmpty() ? handler : (records, acknowledgment, consumer) -> {
			List<ConsumerRecord<Object, Object>> kept = filterBatch(records,
					(HandlerCall) Objects.requireNonNull(acknowledgment));
			if (!kept.isEmpty()) {
				handler.onMessage(kept, acknowledgment, consumer);
			}
		};
	}

	/**
	 * Settles a dropped record. But an attempt that has timed out may still wait for the
	 * filter, and will not call the handler. If a filter for duplicates has noted the
	 * record in that attempt, it drops this one. So the earlier answer decides.
	 */
	private static void drop(Attempt attempt) {
		Delivery delivery = attempt.delivery();
		while (delivery.filters().isInFiltersBeside(attempt) && !attempt.isDecided()) {
			LockSupport.parkNanos(WAIT_STEP_NANOS);
		}
		if (delivery.filters().hasPassedFilters()) {
			attempt.postpone();
		}
		else {
			attempt.filtered();
		}
	}

	private void markPassed(Delivery delivery) {
		delivery.filters().markPassedFilters();
		if (this.isLast) {
			delivery.filters().markReachedListener();
		}
	}

	private boolean isEmpty() {
		return this.interceptors == null && this.factoryInterceptor.interceptor() == null && this.filter == null;
	}

	/**
	 * Returns the accepted records of a batch, and removes the others from the call. So
	 * the records and the call's attempts keep the same indexes.
	 */
	private List<ConsumerRecord<Object, Object>> filterBatch(List<ConsumerRecord<Object, Object>> records,
			HandlerCall call) {
		List<Attempt> attempts = call.attempts();
		Map<Attempt, ConsumerRecord<Object, Object>> accepted = new LinkedHashMap<>();
		for (int index = 0; index < records.size(); index++) {
			ConsumerRecord<Object, Object> record = intercept(records.get(index), attempts.get(index));
			if (record != null) {
				accepted.put(attempts.get(index), record);
			}
		}
		if (this.filter != null) {
			filter(accepted, this.filter);
		}
		for (Attempt attempt : attempts) {
			if (accepted.containsKey(attempt)) {
				markPassed(attempt.delivery());
			}
			else {
				call.omit(attempt);
				drop(attempt);
			}
		}
		call.requireOpen();
		return new ArrayList<>(accepted.values());
	}

	private void filter(Map<Attempt, ConsumerRecord<Object, Object>> records,
			RecordFilterStrategy<Object, Object> filter) {
		Map<Attempt, ConsumerRecord<Object, Object>> notYetAccepted = new LinkedHashMap<>(records);
		notYetAccepted.keySet().removeIf((attempt) -> attempt.delivery().filters().hasPassedFilters());
		List<ConsumerRecord<Object, Object>> passed = notYetAccepted.isEmpty() ? List.of()
				: filter.filterBatch(new ArrayList<>(notYetAccepted.values()));
		// A filter may replace records with new objects, which are matched by position.
		// All others are matched by identity, because a merged record has the same
		// position as its original.
		Map<String, ConsumerRecord<Object, Object>> replacements = new HashMap<>();
		passed.stream()
			.filter((record) -> !notYetAccepted.containsValue(record))
			.forEach((record) -> replacements.put(Origin.positionOf(record), record));
		List<Attempt> dropped = new ArrayList<>();
		notYetAccepted.forEach((attempt, record) -> {
			ConsumerRecord<Object, Object> kept = passed.contains(record) ? record
					: replacements.get(Origin.positionOf(record));
			if (kept != null) {
				records.put(attempt, kept);
				markPassed(attempt.delivery());
			}
			else {
				dropped.add(attempt);
			}
		});
		// This comes last, because a timeout can interrupt it.
		dropped.stream().filter((attempt) -> !this.passes.overruleDrop(attempt)).forEach(records::remove);
	}

	private @Nullable ConsumerRecord<Object, Object> intercept(ConsumerRecord<Object, Object> record, Attempt attempt) {
		this.passes.restore(attempt);
		attempt.delivery().filters().enterFilters(attempt);
		if (this.interceptors == null) {
			return record;
		}
		List<ConsumerRecord<Object, Object>> result = new ArrayList<>();
		this.interceptors.apply(asPollResult(record), !attempt.delivery().filters().hasPassedFilters())
			.forEach(result::add);
		if (result.size() > 1) {
			throw new ConversionException(
					"An interceptor changed one record into several. A queue supports only one record for each offset",
					null);
		}
		result.forEach((changed) -> requireUnchangedHeaders(changed, attempt));
		// A retry is kept even if an interceptor has emptied the list that it was given.
		return !result.isEmpty() ? result.get(0)
				: (attempt.delivery().filters().hasPassedFilters() || this.passes.overruleDrop(attempt)) ? record
						: null;
	}

	/**
	 * Wraps a record as the result of a poll. The collections are mutable, because
	 * interceptors may change them. Kafka 3 has no constructor with next offsets.
	 */
	@SuppressWarnings({ "deprecation", "removal" })
	public static ConsumerRecords<Object, Object> asPollResult(ConsumerRecord<Object, Object> record) {
		TopicPartition partition = new TopicPartition(record.topic(), record.partition());
		Map<TopicPartition, List<ConsumerRecord<Object, Object>>> one = new HashMap<>(
				Map.of(partition, new ArrayList<>(List.of(record))));
		return HAS_NEXT_OFFSETS
				? new ConsumerRecords<>(one, Map.of(partition, new OffsetAndMetadata(record.offset() + 1)))
				: new ConsumerRecords<>(one);
	}

	/** Wraps a batch as the result of a poll, and keeps its order. */
	@SuppressWarnings({ "deprecation", "removal" })
	public static ConsumerRecords<Object, Object> asPollResult(List<ConsumerRecord<Object, Object>> records) {
		Map<TopicPartition, List<ConsumerRecord<Object, Object>>> partitions = new LinkedHashMap<>();
		records.forEach((record) -> partitions
			.computeIfAbsent(new TopicPartition(record.topic(), record.partition()), (same) -> new ArrayList<>())
			.add(record));
		return new ConsumerRecords<>(partitions);
	}

	/**
	 * Fails a record if an interceptor has changed a header that the queue has already
	 * used. Otherwise a record that the interceptor marks as a test would run in the
	 * production lane.
	 */
	private void requireUnchangedHeaders(ConsumerRecord<?, ?> changed, Attempt attempt) {
		Stream.concat(attempt.delivery().context().headers().stream(), this.protectedHeaders.stream())
			.forEach((name) -> {
				String value = LenientHeaders.text(changed.headers(), name);
				if (value != null
						&& !value.equals(LenientHeaders.text(RecordDecoder.asSent(attempt).headers(), name))) {
					throw new ConversionException(
							"An interceptor changed the header '" + name + "' after the queue had read it. "
									+ "Declare it as ConsumerInterceptor<byte[], byte[]>, which runs before",
							null);
				}
			});
	}

	/** The application's consumer interceptors. */
	public interface Interception {

		/**
		 * Passes a record through all interceptors.
		 * @param records exactly one record
		 * @param mayDrop whether an interceptor may drop the record; if not, its empty
		 * result is ignored
		 */
		ConsumerRecords<Object, Object> apply(ConsumerRecords<Object, Object> records, boolean mayDrop);

	}

}
