package io.queuestarter.internal.engine.consumer;

/**
 * Marks a consumer wrapped by a {@link ConsumerGate}.
 */
interface GatedConsumer {

	/**
	 * The queue's side of the consumer.
	 * @return the queue consumer
	 */
	QueueConsumer queue();

}
