package io.queuestarter.autoconfigure;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.spring.listener.DraftEndpoint;
import io.queuestarter.internal.spring.listener.QueueDefinition;
import io.queuestarter.internal.spring.push.PushHandler;

/**
 * One push queue, which delivers its records to an HTTP or gRPC service, with its
 * handler. If its configuration changes, it is stopped and replaced by a new instance of
 * this class. <em>Not thread-safe.</em>
 */
final class PushQueue {

	private static final Logger LOGGER = LoggerFactory.getLogger(PushQueue.class);

	private final QueueDefinition definition;

	/**
	 * The Spring Kafka listener endpoint, from which the queue's container is created.
	 */
	private final DraftEndpoint endpoint;

	/** The effective settings as text, by which a reload detects a change. */
	private final String fingerprint;

	private @Nullable PushHandler handler;

	PushQueue(QueueDefinition definition, DraftEndpoint endpoint, String fingerprint) {
		this.definition = definition;
		this.endpoint = endpoint;
		this.fingerprint = fingerprint;
	}

	String id() {
		return this.definition.id();
	}

	QueueDefinition definition() {
		return this.definition;
	}

	DraftEndpoint endpoint() {
		return this.endpoint;
	}

	Queue queue() {
		return this.endpoint.queue();
	}

	String fingerprint() {
		return this.fingerprint;
	}

	void attachHandler(PushHandler created, BeanFactory beans) {
		this.handler = created;
		this.endpoint.setBeanFactory(beans);
		this.endpoint.setBean(created);
	}

	/**
	 * Stops the queue. The future completes when it has drained and committed, or when
	 * the shutdown timeout has passed.
	 */
	CompletableFuture<Void> stop(KafkaListenerEndpointRegistry registry) {
		MessageListenerContainer container = registry.getListenerContainer(id());
		CompletableFuture<Void> stopped = new CompletableFuture<>();
		if (container == null || !container.isRunning()) {
			return CompletableFuture.completedFuture(null);
		}
		container.stop(() -> stopped.complete(null));
		long millis = container.getContainerProperties().getShutdownTimeout();
		return stopped.orTimeout(millis, TimeUnit.MILLISECONDS).exceptionally((late) -> {
			LOGGER.warn("Queue '{}' did not stop within {} ms; records since its last commit will be delivered again",
					id(), millis);
			return null;
		});
	}

	void close() {
		if (this.handler != null) {
			this.handler.close();
		}
	}

}
