package io.queuestarter.internal.spring.registry;

import java.util.Collection;

import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.spring.listener.container.QueueListenerContainerFactory;
import io.queuestarter.internal.spring.listener.definition.DraftEndpoint;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;

/**
 * Says how to build a queue that has no annotated method. It is used again if a
 * replacement of that queue fails to start.
 */
public interface QueueRecipe {

	QueueDefinition definition();

	/**
	 * Builds and checks the queue, and affects no running one.
	 * @param others the queues that would run beside it
	 */
	DraftEndpoint draft(QueueListenerContainerFactory factory, Collection<Queue> others);

	/**
	 * Creates the object that has the method of the definition. If it is
	 * {@link AutoCloseable}, it is closed with the queue.
	 */
	Object newHandler(Queue queue);

}
