package io.queuestarter.internal.spring.listener;

import java.util.Set;
import java.util.function.BiFunction;

import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.converter.RecordMessageConverter;

import io.queuestarter.internal.engine.handler.RecordFiltering;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * A queue, and how it reads its records.
 *
 * @param queue the queue
 * @param container its container
 * @param beans what it takes from the application
 * @param converter converts its records
 * @param decoders returns deserializers for the sole use of a name, and for a method that
 * needs bytes or not
 * @param interceptors its interceptors for decoded records
 * @param ownLanes lanes that have a handler of their own
 * @param hasRecoverer whether the application takes its failed records
 */
public record BoundQueue(Queue queue, MessageListenerContainer container, ApplicationBeans beans,
		RecordMessageConverter converter, BiFunction<String, Boolean, RecordDecoder> decoders,
		RecordFiltering.Interception interceptors, Set<String> ownLanes, boolean hasRecoverer) {

}
