package io.queuestarter.internal.base.cluster;

import java.util.Map;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.repeatable.Randomness;
import io.queuestarter.internal.base.thread.QueueThreads;

/**
 * Creates Kafka clients with the application's class loader, so that they find its
 * plug-ins. It also provides threads, time and randomness, so that a test can replace all
 * of them with a simulation by overriding this class. <em>Thread-safe.</em>
 */
public class ClientFactory {

	private final QueueThreads threads;

	private final TimeSource time;

	public ClientFactory(QueueThreads threads, TimeSource time) {
		this.threads = threads;
		this.time = time;
	}

	public QueueThreads threads() {
		return this.threads;
	}

	public TimeSource time() {
		return this.time;
	}

	public Randomness randomness() {
		return Randomness.SYSTEM;
	}

	protected Admin admin(Map<String, Object> properties) {
		return this.threads.withClassLoader(() -> Admin.create(properties));
	}

	protected Consumer<byte[], byte[]> consumer(Map<String, Object> properties) {
		return this.threads.withClassLoader(
				() -> new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
	}

	protected Producer<byte[], byte[]> producer(Map<String, Object> properties) {
		return this.threads.withClassLoader(
				() -> new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer()));
	}

}
