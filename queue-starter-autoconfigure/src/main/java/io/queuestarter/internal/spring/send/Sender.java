package io.queuestarter.internal.spring.send;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.support.SendResult;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.QueueTemplate;
import io.queuestarter.QueueTemplate.Draft;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.delivery.attempt.CallSends;

/**
 * A {@link QueueTemplate} with a producer of its own, created with the first record. The
 * application's producers keep their serializers and transactions. <em>Thread-safe.</em>
 */
public final class Sender implements QueueTemplate, AutoCloseable {

	private final SingletonSupplier<TemplateProducers> kafka;

	private final LaneHeaders lanes;

	private final QueueThreads threads;

	/** Volatile; null before the first record. */
	private volatile @Nullable TemplateProducers producers;

	/**
	 * Creates a sender.
	 * @param application returns the application's producer factory
	 * @param preparation sets up the observation of sends
	 * @param threads has the class loader for the producer
	 */
	public Sender(Supplier<ProducerFactory<?, ?>> application,
			Function<ProducerFactory<?, ?>, RecordSerializers> serializers, LaneHeaders lanes,
			Consumer<KafkaTemplate<?, ?>> preparation, QueueThreads threads) {
		this.threads = threads;
		this.lanes = lanes;
		this.kafka = SingletonSupplier.of(() -> {
			RecordSerializers created = serializers.apply(application.get());
			TemplateProducers own = new TemplateProducers(application.get(), created, preparation, threads);
			this.producers = own;
			return own;
		});
	}

	@Override
	public Draft to(String topic) {
		return new RecordDraft(this, topic, null, null, List.of());
	}

	LaneHeaders lanes() {
		return this.lanes;
	}

	CompletableFuture<RecordMetadata> send(ProducerRecord<String, Object> record) {
		return CallSends.track("The send to '" + record.topic() + "'",
				() -> this.threads.withClassLoader(() -> this.kafka.obtain().send(record))
					.thenApply(SendResult::getRecordMetadata));
	}

	/** Waits for the records that are not acknowledged yet. */
	@Override
	public void close() {
		TemplateProducers own = this.producers;
		if (own != null) {
			own.close();
		}
	}

}
