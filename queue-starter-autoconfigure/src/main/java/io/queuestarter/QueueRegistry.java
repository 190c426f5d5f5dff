package io.queuestarter;

import java.io.Serializable;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Adds, replaces and removes queues while the application runs. Inject this bean if the
 * topics come from a database, for example. <em>Thread-safe.</em>
 *
 * <pre class="code">
 * queues.put("acme", Trip.class, billing::charge, (queue) -&gt; queue.topics("trips-acme").groupId("billing-acme"));
 * </pre>
 *
 * A call affects only this instance, and nothing is stored. So each instance must make
 * the same calls, again after each start.
 * <p>
 * A call that stops a queue waits until its running records have drained. If a handler
 * makes the call while its own consumer group is being stopped, the call returns at once
 * and the change follows, because the handler would otherwise wait for itself.
 *
 * @since 0.1.0
 */
public interface QueueRegistry {

	/**
	 * The queues that were put here and not removed.
	 * @return their ids, sorted
	 */
	Set<String> ids();

	/**
	 * Starts a queue, or replaces the one with this id. During startup, the queue starts
	 * with the application's other queues.
	 * @param <T> type of the payloads
	 * @param id id of the queue
	 * @param type class to which payloads are converted
	 * @param handler processes a record
	 * @param options sets the topics, and anything else that differs from the defaults
	 * @throws QueueConfigurationException if the queue is invalid; a former queue with
	 * this id keeps running
	 * @throws QueueException if the queue could not start; a former queue runs again
	 */
	<T> void put(String id, Class<T> type, Handler<? super T> handler, Consumer<Options> options);

	/**
	 * Like {@link #put}, for a handler that also takes the {@link QueueContext}.
	 * @param <T> type of the payloads
	 * @param id id of the queue
	 * @param type class to which payloads are converted
	 * @param handler processes a record
	 * @param options sets the topics, and anything else that differs from the defaults
	 */
	<T> void putWithContext(String id, Class<T> type, ContextHandler<? super T> handler, Consumer<Options> options);

	/**
	 * Stops and removes a queue. Its topics, offsets and dead letters stay, so a later
	 * queue with the same id and group continues where it stopped. A running merge or
	 * purge is cancelled.
	 * @param id id of the queue
	 * @return {@code false} if no such queue was put here
	 */
	boolean remove(String id);

	/**
	 * Processes a record, which is done when the handler returns. It is serializable only
	 * so that a reference to an asynchronous method can be recognized and refused.
	 *
	 * @param <T> type of the payloads
	 */
	@FunctionalInterface
	interface Handler<T> extends Serializable {

		/**
		 * Processes a record.
		 * @param payload its payload
		 * @throws Exception to fail the attempt
		 */
		void handle(T payload) throws Exception;

	}

	/**
	 * A {@link Handler} that also gets the context of the attempt.
	 *
	 * @param <T> type of the payloads
	 */
	@FunctionalInterface
	interface ContextHandler<T> extends Serializable {

		/**
		 * Processes a record.
		 * @param payload its payload
		 * @param context its id, attempt and deadline
		 * @throws Exception to fail the attempt
		 */
		void handle(T payload, QueueContext context) throws Exception;

	}

	/**
	 * What {@link QueueListener} would say about the queue. Texts are taken as they are,
	 * without placeholders or expressions.
	 */
	interface Options {

		/**
		 * Sets the topics to read.
		 * @param topics their names
		 * @return these options
		 */
		Options topics(String... topics);

		/**
		 * Sets the consumer group. By default, it is
		 * {@code spring.kafka.consumer.group-id}.
		 * @param groupId its name
		 * @return these options
		 */
		Options groupId(String groupId);

		/**
		 * Sets any key of {@code kafka-queue.defaults} for this queue.
		 * @param key a key such as {@code dispatch.max-in-flight}
		 * @param value a value such as {@code 20}, {@code "30s"} or a {@code Duration}
		 * @return these options
		 */
		Options set(String key, Object value);

		/**
		 * Sets a property of the queue's Kafka consumer.
		 * @param name a name such as {@code value.deserializer}
		 * @param value its value
		 * @return these options
		 */
		Options consumerProperty(String name, String value);

	}

}
