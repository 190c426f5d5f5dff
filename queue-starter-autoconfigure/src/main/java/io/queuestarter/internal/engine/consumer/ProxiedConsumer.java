package io.queuestarter.internal.engine.consumer;

/**
 * Implemented by the consumer proxy that {@link ConsumerProxyHandler} gives to Spring
 * Kafka's container. The container passes that proxy to its listener, which uses this
 * interface to reach the queue.
 */
interface ProxiedConsumer {

	/** The poll loop behind the proxy. The proxy recognizes this method by its name. */
	QueueConsumer queue();

}
