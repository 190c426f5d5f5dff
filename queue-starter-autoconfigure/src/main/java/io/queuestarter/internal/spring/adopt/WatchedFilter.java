package io.queuestarter.internal.spring.adopt;

import java.util.ArrayList;
import java.util.List;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.adapter.AbstractFilteringMessageListener;
import org.springframework.kafka.listener.adapter.FilteringBatchMessageListenerAdapter;
import org.springframework.kafka.listener.adapter.FilteringMessageListenerAdapter;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;

import io.queuestarter.internal.base.reflect.PrivateField;

/**
 * Wraps the filter of a {@code @KafkaListener} that runs as a queue, and reports the
 * records that pass to the current call. The queue could not see that otherwise, because
 * the filter runs inside Spring Kafka's adapter. A record that has passed is not filtered
 * again.
 *
 * @param delegate the application's filter
 */
record WatchedFilter(RecordFilterStrategy<Object, Object> delegate) implements RecordFilterStrategy<Object, Object> {

	/**
	 * Returns a copy of the adapter with its filter wrapped, or the adapter itself if it
	 * has no filter.
	 */
	@SuppressWarnings("unchecked")
	static Object wrapFilterOf(Object adapter) {
		if (!(adapter instanceof AbstractFilteringMessageListener<?, ?, ?> filtering)) {
			return adapter;
		}
		WatchedFilter filter = new WatchedFilter(
				(RecordFilterStrategy<Object, Object>) PrivateField.LISTENER_FILTER.required(adapter));
		return (adapter instanceof FilteringBatchMessageListenerAdapter)
				? new FilteringBatchMessageListenerAdapter<>(
						(BatchMessageListener<Object, Object>) filtering.getDelegate(), filter,
						(boolean) PrivateField.BATCH_ACKS_DISCARDED.required(adapter))
				: new FilteringMessageListenerAdapter<>((MessageListener<Object, Object>) filtering.getDelegate(),
						filter, (boolean) PrivateField.ACKS_DISCARDED.required(adapter));
	}

	@Override
	public boolean filter(ConsumerRecord<Object, Object> record) {
		WatchedCall call = WatchedCall.current().orElse(null);
		if (call == null) {
			return this.delegate.filter(record);
		}
		boolean drops = !call.hasPassed(record) && this.delegate.filter(record) && !call.overrulesDrop(record);
		call.passed(drops ? List.of() : List.of(record));
		return drops;
	}

	@Override
	public List<ConsumerRecord<Object, Object>> filterBatch(List<ConsumerRecord<Object, Object>> records) {
		WatchedCall call = WatchedCall.current().orElse(null);
		if (call == null) {
			return this.delegate.filterBatch(records);
		}
		List<ConsumerRecord<Object, Object>> fresh = new ArrayList<>(records);
		boolean haveAllPassed = fresh.removeIf(call::hasPassed) && fresh.isEmpty();
		List<ConsumerRecord<Object, Object>> kept = haveAllPassed ? fresh : this.delegate.filterBatch(fresh);
		// A timeout can interrupt the look-up of the dropped records.
		call.passed(kept);
		List<ConsumerRecord<Object, Object>> passed = Batch.restore(records, kept, call::overrulesDrop);
		call.passed(passed);
		return passed;
	}

	@Override
	public boolean ignoreEmptyBatch() {
		return this.delegate.ignoreEmptyBatch();
	}

}
