package io.queuestarter.internal.spring.letters;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.MethodParameter;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.ValueConstants;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueContext;
import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.internal.engine.handler.AnsweringHandlerMethodFactory;
import io.queuestarter.internal.engine.handler.decode.NullablePayloads;
import io.queuestarter.internal.engine.handler.decode.Signature;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;

/**
 * A method with {@link QueueDeadLetterListener}, and the startup checks of its signature.
 *
 * @param method the method of the bean's own class
 * @param queue resolved id of the queue
 * @param lane resolved name of the lane, or empty
 * @param includesOld whether it wants the letters from before its first deployment
 */
record LetterMethod(Object bean, Method method, String queue, String lane, boolean includesOld) {

	String name() {
		return QueueDefinition.nameOf(this.method);
	}

	Signature signature() {
		return new Signature(this.method, AopProxyUtils.ultimateTargetClass(this.bean), false);
	}

	/** The method as the bean's proxy offers it. */
	Method invocable() {
		return AopUtils.selectInvocableMethod(this.method, this.bean.getClass());
	}

	/** Refuses a method that could not be called for every letter. */
	void check() {
		List<MethodParameter> parameters = List.of(new AnnotatedMethod(this.method).getMethodParameters());
		if (parameters.stream().noneMatch((parameter) -> parameter.getParameterType() == QueueDeadLetter.class)) {
			throw refusal("takes no QueueDeadLetter.", "Add it as the first parameter.");
		}
		parameters.forEach(this::check);
		try {
			AnsweringHandlerMethodFactory.check(this.method);
		}
		catch (IllegalArgumentException ex) {
			throw refusal(ex.getMessage() + ".", "Change its return type.");
		}
	}

	private void check(MethodParameter parameter) {
		Class<?> type = parameter.getParameterType();
		Header header = parameter.getParameterAnnotation(Header.class);
		if (type == QueueDeadLetter.class || type == QueueContext.class
				|| type.getName().equals("kotlin.coroutines.Continuation")) {
			return;
		}
		if (header != null) {
			if (header.required() && header.defaultValue().equals(ValueConstants.DEFAULT_NONE)
					&& type != Optional.class) {
				throw refusal("requires a header, but a record may have failed because it lacks that.",
						"Set required = false.");
			}
			Class<?> value = parameter.nestedIfOptional().getNestedParameterType();
			if (value != String.class && value != byte[].class
					&& !(header.name() + header.value()).startsWith(KafkaHeaders.PREFIX)) {
				throw refusal(
						"converts a header to " + value.getSimpleName()
								+ ", but a record may have failed because it does not convert.",
						"Take it as a String or byte[].");
			}
			return;
		}
		if (type == Object.class || Throwable.class.isAssignableFrom(type) || type.getName()
			.matches("org\\.(apache\\.kafka\\.clients|springframework\\.(kafka|messaging))\\..*")) {
			throw refusal("has a parameter of type " + type.getSimpleName() + ".",
					"Take the QueueDeadLetter, the payload in its own type, and any @Header. The letter has exception() and exceptionMessage().");
		}
		if (type.isPrimitive() || !NullablePayloads.takesTombstones(parameter)) {
			throw refusal(
					"has a parameter of type " + type.getSimpleName()
							+ " that is not nullable, but the payload of a dead letter may be unreadable.",
					"Annotate the parameter with @Nullable, or take only the QueueDeadLetter.");
		}
	}

	QueueConfigurationException refusal(String problem, String action) {
		return new QueueConfigurationException("Dead-letter listener " + name() + " " + problem, action);
	}

	/**
	 * The error for two listeners that share group and topic, because each would skip the
	 * letters of the other.
	 */
	QueueConfigurationException sharesGroupWith(String other) {
		return refusal("shares its group and topic with '" + other + "'.",
				"Set kafka-queue.listeners." + this.queue + "-letters.group to a name of its own.");
	}

}
