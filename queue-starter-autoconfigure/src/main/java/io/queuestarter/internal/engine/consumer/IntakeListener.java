package io.queuestarter.internal.engine.consumer;

import java.util.List;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.support.Acknowledgment;

/**
 * Listener of the container: passes polled records to the queue and returns at once.
 * Ignores the container's acknowledgment. Consumer thread only.
 */
public final class IntakeListener implements BatchMessageListener<byte[], byte[]> {

	@Override
	public boolean wantsPollResult() {
		return true;
	}

	@Override
	public void onMessage(ConsumerRecords<byte[], byte[]> records, @Nullable Acknowledgment acknowledgment,
			Consumer<byte[], byte[]> consumer) {
		((ProxiedConsumer) consumer).queue().accept(records);
	}

	@Override
	public void onMessage(List<ConsumerRecord<byte[], byte[]>> records) {
		throw new IllegalStateException("The container must pass on whole poll results");
	}

}
