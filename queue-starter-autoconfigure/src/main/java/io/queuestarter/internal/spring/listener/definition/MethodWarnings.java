package io.queuestarter.internal.spring.listener.definition;

import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.List;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.kafka.annotation.DltHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.listener.ConsumerSeekAware;
import org.springframework.messaging.handler.annotation.SendTo;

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
	 * Reports features that work only for a {@code @KafkaListener} method. If the class
	 * also has such a method, {@code ConsumerSeekAware} and {@code @DltHandler} are not
	 * reported, because that method may need them.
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
		List<Method> methods = List.of(type.getDeclaredMethods());
		// The queue annotations are meta-annotated with @KafkaListener, so exclude them.
		if (methods.stream()
			.anyMatch((other) -> AnnotatedElementUtils.hasAnnotation(other, KafkaListener.class)
					&& !AnnotatedElementUtils.hasAnnotation(other, QueueListener.class)
					&& !AnnotatedElementUtils.hasAnnotation(other, QueueLaneListener.class))) {
			return;
		}
		if (ConsumerSeekAware.class.isAssignableFrom(type)) {
			LOGGER.warn("The class of queue method {} is a ConsumerSeekAware, but queues do not seek. Remove the "
					+ "interface. To process records again, merge their dead letters, or stop the queue and reset "
					+ "the group's offsets with kafka-consumer-groups.sh.", name);
		}
		if (methods.stream().anyMatch((other) -> AnnotatedElementUtils.hasAnnotation(other, DltHandler.class))) {
			LOGGER.warn(
					"The class of queue method {} has a @DltHandler, which queues do not call. "
							+ "Remove it. To process dead letters, add a @KafkaListener for the dead-letter topic.",
					name);
		}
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
