package io.queuestarter.internal.spring.registry;

import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.spring.listener.container.QueueListenerContainerFactory;

/**
 * Removes the queues whose container the application has unregistered and stopped, as it
 * does with the listener of a prototype bean. Spring Kafka announces no such removal, so
 * this class looks for it. <em>Thread-safe.</em>
 */
public final class UnregisteredQueues {

	/** Keeps a queue from being defined while one with its id is half removed. */
	private final ReentrantLock lock = new ReentrantLock();

	/** Has Spring Kafka's registries. */
	private final ListableBeanFactory beans;

	private final Queues queues;

	public UnregisteredQueues(ListableBeanFactory beans, Queues queues) {
		this.beans = beans;
		this.queues = queues;
	}

	/** Removes those that have stopped. Never waits for a drain. */
	public void removeStopped() {
		if (!this.lock.tryLock()) {
			return;
		}
		try {
			for (Queue queue : this.queues.all()) {
				MessageListenerContainer container = isStopped(queue) ? containerIfUnregistered(queue) : null;
				if (container != null && !container.isRunning() && !container.isChildRunning()) {
					factory().remove(queue);
				}
			}
		}
		finally {
			this.lock.unlock();
		}
	}

	/**
	 * Makes room for a new queue, whose id, topics or group may be those of an
	 * unregistered one. It waits for those that drain, and also stops one with the same
	 * id.
	 */
	public void removeBefore(String id) {
		this.lock.lock();
		try {
			for (Queue queue : this.queues.all()) {
				MessageListenerContainer container = (queue.id().equals(id) || isStopped(queue))
						? containerIfUnregistered(queue) : null;
				if (container != null && (queue.id().equals(id) || !container.isRunning())) {
					Containers.stop(List.of(container));
					factory().remove(queue);
				}
			}
		}
		finally {
			this.lock.unlock();
		}
	}

	/** A queue that has never started may be about to be registered. */
	private static boolean isStopped(Queue queue) {
		return queue.isStarted()
				&& List.of(QueueState.STOPPED, QueueState.DRAINING, QueueState.FAILED).contains(queue.state());
	}

	/**
	 * A queue stays if it is adopted or has a dead-letter listener, because those are set
	 * up only at startup.
	 */
	private @Nullable MessageListenerContainer containerIfUnregistered(Queue queue) {
		if (queue.settings().adopted() != null || queue.settings().readsLetters()
				|| queue.copyWriter().listenerGroup() != null) {
			return null;
		}
		MessageListenerContainer container = factory().builder().containerOf(queue);
		boolean isRegistered = this.beans.getBeansOfType(KafkaListenerEndpointRegistry.class, false, false)
			.values()
			.stream()
			.anyMatch((registry) -> registry.getListenerContainer(queue.id()) != null);
		return isRegistered ? null : container;
	}

	private QueueListenerContainerFactory factory() {
		return this.beans.getBean(QueueListener.CONTAINER_FACTORY, QueueListenerContainerFactory.class);
	}

}
