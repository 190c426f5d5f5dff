package io.queuestarter.internal.spring.listener.payload;

import java.lang.reflect.Parameter;
import java.lang.reflect.Type;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;
import org.springframework.messaging.support.MessageBuilder;

import io.queuestarter.internal.engine.handler.decode.ElementConverter;
import io.queuestarter.internal.engine.handler.decode.Signature;

/**
 * Chooses the type to which records are converted for a queue with one handler method.
 * The type comes from the method's signature. Spring Kafka's own inference is relied on
 * only for a single parameter without annotations or generics.
 */
public final class MethodPayloadTypes implements PayloadTypes {

	private final Signature signature;

	private final @Nullable Type payload;

	private final Class<?> payloadClass;

	private final boolean isBuiltInConverter;

	private final ElementConverter elements;

	/**
	 * Spring does not see the type of a batch's elements, or that of a
	 * {@code Message<T>}.
	 */
	private final boolean isHiddenFromSpring;

	public MethodPayloadTypes(Signature signature, boolean isBuiltInConverter, ElementConverter elements) {
		this.signature = signature;
		boolean takesAny = isBuiltInConverter && signature.takesAnyValue();
		this.payload = takesAny ? Object.class : signature.payload();
		this.payloadClass = Signature.classOf(this.payload);
		this.isBuiltInConverter = isBuiltInConverter;
		this.elements = elements;
		this.isHiddenFromSpring = signature.takesBatch() || (isBuiltInConverter && signature.takesMessageOfVariable());
	}

	@Override
	public boolean areInferred() {
		Parameter[] parameters = this.signature.method().getParameters();
		return parameters.length == 1 && parameters[0].getAnnotations().length == 0
				&& parameters[0].getParameterizedType() == this.payloadClass;
	}

	/**
	 * If Spring Kafka has inferred no type, a converter of the application gets none
	 * either, so that it follows the type headers.
	 */
	@Override
	public @Nullable Type of(ConsumerRecord<?, ?> record, @Nullable Type inferred) {
		if (this.isBuiltInConverter) {
			return this.payload;
		}
		return (this.payload != null && inferred != null) ? this.payload : inferred;
	}

	@Override
	public boolean areBinary() {
		return this.signature.isBinary();
	}

	/**
	 * Converts a payload that is still text or bytes, where Spring would not.
	 */
	@Override
	public Message<?> fitToHandler(Message<?> message, ConsumerRecord<?, ?> record) {
		return (this.isHiddenFromSpring && ElementConverter.isNeeded(message.getPayload(), this.payloadClass))
				? MessageBuilder.createMessage(this.elements.convert(message.getPayload(), this.payloadClass),
						message.getHeaders())
				: message;
	}

}
