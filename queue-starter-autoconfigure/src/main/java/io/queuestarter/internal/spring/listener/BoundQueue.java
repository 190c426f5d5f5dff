package io.queuestarter.internal.spring.listener;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Supplier;

import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.converter.RecordMessageConverter;

import io.queuestarter.internal.engine.handler.RecordFiltering;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;
import io.queuestarter.internal.engine.handler.decode.Signature;
import io.queuestarter.internal.engine.handler.decode.type.TypeSettings;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.spring.listener.consumer.ApplicationBeans;

/**
 * A queue that is connected to its handler, with everything that it uses to read records.
 * A dead-letter listener needs these parts to read a letter as the queue read the record.
 *
 * @param beans the application's beans that it uses
 * @param converter converts its records
 * @param types what is configured about the types of its records
 * @param decoders returns a decoder, given a name under which its deserializers are kept
 * apart from others, and whether the payload is binary
 * @param interceptors its interceptors for decoded records
 * @param ownLanes lanes that have a handler of their own
 * @param hasRecoverer whether the recoverer of the application's error handler gets the
 * failed records, which are then not dead-lettered
 * @param methods the methods of its handler
 */
public record BoundQueue(Queue queue, MessageListenerContainer container, ApplicationBeans beans,
		RecordMessageConverter converter, Supplier<TypeSettings> types,
		BiFunction<String, Boolean, RecordDecoder> decoders, RecordFiltering.Interception interceptors,
		Set<String> ownLanes, boolean hasRecoverer, List<Method> methods) {

	/**
	 * Whether a method of the queue declares this payload class, or a supertype or
	 * subtype of it.
	 */
	public boolean takes(Class<?> type) {
		boolean takesBatch = this.queue.settings().properties().batch() != null;
		return this.methods.stream()
			.map((method) -> Signature
				.classOf(new Signature(method, method.getDeclaringClass(), takesBatch).valueType()))
			.anyMatch((own) -> own.isAssignableFrom(type) || type.isAssignableFrom(own));
	}

}
