package io.queuestarter.internal.spring.registry;

import java.util.Collection;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.spring.listener.container.QueueListenerContainerFactory;
import io.queuestarter.internal.spring.listener.definition.DraftEndpoint;

/**
 * A queue that was built from a recipe, with its handler and container.
 * <em>Thread-safe</em>; {@link RuntimeQueues} calls the methods that change it in turn.
 */
final class BuiltQueue {

	private static final Logger LOGGER = LoggerFactory.getLogger(BuiltQueue.class);

	private final QueueRecipe recipe;

	private final QueueListenerContainerFactory factory;

	private final DraftEndpoint endpoint;

	/** Volatile; null until it is created, and once it is closed. */
	private volatile @Nullable Object handler;

	BuiltQueue(QueueRecipe recipe, QueueListenerContainerFactory factory, Collection<Queue> others) {
		this.recipe = recipe;
		this.factory = factory;
		this.endpoint = recipe.draft(factory, others);
	}

	QueueRecipe recipe() {
		return this.recipe;
	}

	Queue queue() {
		return this.endpoint.queue();
	}

	String id() {
		return queue().id();
	}

	/** Null before the queue is registered, and after its removal. */
	@Nullable MessageListenerContainer container() {
		return this.factory.builder().containerOf(queue());
	}

	void createHandler(BeanFactory beans) {
		Object created = this.recipe.newHandler(queue());
		this.handler = created;
		this.endpoint.setBeanFactory(beans);
		this.endpoint.setBean(created);
	}

	/** Creates the container, but does not start it. */
	void register(KafkaListenerEndpointRegistry registry) {
		registry.registerListenerContainer(this.endpoint, this.factory, false);
	}

	/** Starts the container if it has auto-startup, or in any case if that is forced. */
	void start(boolean isForced) {
		MessageListenerContainer container = container();
		if (container != null && (isForced || container.isAutoStartup())) {
			container.start();
		}
	}

	boolean isRunning() {
		MessageListenerContainer container = container();
		return container != null && container.isRunning();
	}

	/** Removes a queue that has stopped. A second call does nothing. */
	void remove(KafkaListenerEndpointRegistry registry) {
		MessageListenerContainer container = container();
		if (container != null) {
			this.factory.remove(queue());
			registry.unregisterListenerContainer(id());
		}
		discard();
	}

	/** Closes a queue that has no container. */
	void discard() {
		if (!queue().isClosed()) {
			QueueControl.of(queue()).discard();
		}
		closeHandler();
	}

	void closeHandler() {
		Object own = this.handler;
		this.handler = null;
		try {
			if (own instanceof AutoCloseable closeable) {
				closeable.close();
			}
		}
		catch (Exception ex) {
			LOGGER.warn("The handler of queue '{}' could not be closed", id(), ex);
		}
	}

}
