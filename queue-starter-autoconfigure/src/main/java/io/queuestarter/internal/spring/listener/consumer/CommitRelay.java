package io.queuestarter.internal.spring.listener.consumer;

import java.util.Map;

import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Passes the commits of a consumer on to the application's {@code ConsumerInterceptor}s.
 * Those run on the worker threads, where records are decoded, so Kafka does not call
 * their {@code onCommit}. Public because Kafka creates it. <em>Consumer thread only.</em>
 */
public final class CommitRelay implements ConsumerInterceptor<byte[], byte[]> {

	private @Nullable Interceptors interceptors;

	@Override
	public void configure(Map<String, ?> properties) {
		this.interceptors = (Interceptors) properties.get(Interceptors.PROPERTY);
	}

	@Override
	public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> records) {
		return records;
	}

	@Override
	public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {
		if (this.interceptors != null) {
			this.interceptors.committed(offsets);
		}
	}

	@Override
	public void close() {
		// The application's interceptors outlive the consumer; the queue closes them.
	}

}
