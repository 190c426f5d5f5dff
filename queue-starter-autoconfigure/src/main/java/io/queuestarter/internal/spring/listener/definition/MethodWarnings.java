package io.queuestarter.internal.spring.listener.definition;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.Arrays;
import java.util.List;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.kafka.annotation.DltHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.KafkaListeners;
import org.springframework.kafka.listener.ConsumerSeekAware;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueLaneListener;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.engine.handler.decode.Signature;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.queue.settings.QueueSettings.Origin;

/**
 * Reports the annotations and parameters of a handler that a queue does not honour.
 */
final class MethodWarnings {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueueDefinitions.class);

	private MethodWarnings() {
	}

	/**
	 * Refuses features that work only for a {@code @KafkaListener}. If the class also has
	 * such a listener, {@code ConsumerSeekAware} and {@code @DltHandler} are allowed,
	 * because that listener may need them.
	 */
	static void reportUnsupported(String name, Method method) {
		Class<?> type = method.getDeclaringClass();
		if (AnnotatedElementUtils.hasAnnotation(method, SendTo.class)
				|| AnnotatedElementUtils.hasAnnotation(type, SendTo.class)) {
			if (method.getReturnType() != void.class) {
				throw new QueueConfigurationException(
						"Queue method " + name + " has @SendTo, but queues do not send what a method returns.",
						"Remove it, and send the result with a KafkaTemplate.");
			}
			LOGGER.warn("Queue method {} has @SendTo, which queues ignore. Remove it.", name);
		}
		List<Method> methods = List.of(ReflectionUtils.getAllDeclaredMethods(type));
		if (hasPlainListener(type) || methods.stream().anyMatch(MethodWarnings::hasPlainListener)) {
			return;
		}
		if (ConsumerSeekAware.class.isAssignableFrom(type)) {
			throw new QueueConfigurationException(
					"The class of queue method " + name + " is a ConsumerSeekAware, but queues do not seek.",
					"Remove the interface, or keep the @KafkaListener. To process records again, merge their dead "
							+ "letters, or stop the queue and reset the group's offsets with kafka-consumer-groups.sh.");
		}
		if (Arrays.stream(type.getDeclaredMethods())
			.anyMatch((other) -> AnnotatedElementUtils.hasAnnotation(other, DltHandler.class))) {
			throw new QueueConfigurationException(
					"The class of queue method " + name + " has a @DltHandler, which queues do not call.",
					"Replace it by @QueueDeadLetterListener, or remove it.");
		}
	}

	private static boolean hasPlainListener(AnnotatedElement element) {
		// The queue annotations are meta-annotated with @KafkaListener.
		return AnnotatedElementUtils.hasAnnotation(element, KafkaListeners.class)
				|| (AnnotatedElementUtils.hasAnnotation(element, KafkaListener.class)
						&& !AnnotatedElementUtils.hasAnnotation(element, QueueListener.class)
						&& !AnnotatedElementUtils.hasAnnotation(element, QueueLaneListener.class));
	}

	/**
	 * Warns of parameters that are probably mistakes. They are not rejected, because a
	 * resolver or converter of the application may handle them.
	 */
	static void reportParameters(String name, Method method) {
		boolean hasPayload = false;
		for (Parameter parameter : method.getParameters()) {
			Class<?> type = parameter.getType();
			if (hasPayload && parameter.getAnnotations().length == 0 && BeanUtils.isSimpleValueType(type)) {
				LOGGER.warn(
						"Queue method {} takes its payload twice, the second time as {}. For a key or header, add @Header",
						name, type.getSimpleName());
			}
			hasPayload |= type == Signature.classOf(new Signature(method, method.getDeclaringClass(), false).payload());
		}
	}

	/**
	 * Warns of a {@code void} method with {@code @Async}. The queue bypasses its
	 * executor, whose size may have limited the concurrent calls. There is no warning if
	 * {@code max-in-flight} is set for this particular queue.
	 */
	static void reportAsync(Method method, QueueSettings settings) {
		Origin limit = settings.origins().get("dispatch.max-in-flight");
		boolean hasExplicitLimit = limit != null
				&& (limit.source().startsWith("kafka-queue.listeners") || limit.source().contains("'maxInFlight'"));
		if (MethodChecks.isAsync(method) && method.getReturnType() == void.class && !hasExplicitLimit) {
			LOGGER.warn("Queue method {} has @Async, but runs on the threads of queue '{}', up to {} at once. "
					+ "To keep the limit of its executor, set maxInFlight to that number of threads. To keep the executor, return a CompletableFuture",
					QueueDefinition.nameOf(method), settings.id(), settings.properties().dispatch().maxInFlight());
		}
	}

}
