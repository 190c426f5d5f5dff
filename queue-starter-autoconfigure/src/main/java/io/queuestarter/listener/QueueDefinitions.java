package io.queuestarter.listener;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;

import org.apache.kafka.clients.consumer.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.kafka.annotation.DltHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor.AnnotationEnhancer;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.listener.ConsumerSeekAware;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.messaging.handler.annotation.ValueConstants;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueContext;
import io.queuestarter.QueueLaneListener;
import io.queuestarter.QueueListener;
import io.queuestarter.handler.AnsweringHandlerMethodFactory;

/**
 * Collects and validates the {@link QueueListener} and {@link QueueLaneListener} methods
 * that Spring Kafka finds, and assigns their ids. <em>Thread-safe.</em>
 */
public final class QueueDefinitions implements AnnotationEnhancer {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueueDefinitions.class);

	private final Map<String, QueueDefinition> definitions = new ConcurrentHashMap<>();

	private final Map<String, LaneHandler> laneHandlers = new ConcurrentHashMap<>();

	private final UnaryOperator<String> resolver;

	private final Function<Method, Optional<QueueLaneListener>> otherLanes;

	/**
	 * Creates an empty collection.
	 * @param resolver resolves placeholders and expressions
	 * @param otherLanes finds the lane of a method that names it in another way
	 */
	public QueueDefinitions(UnaryOperator<String> resolver, Function<Method, Optional<QueueLaneListener>> otherLanes) {
		this.otherLanes = otherLanes;
		this.resolver = resolver;
	}

	@Override
	public Map<String, Object> apply(Map<String, Object> attributes, AnnotatedElement element) {
		QueueLaneListener lane = AnnotatedElementUtils.findMergedAnnotation(element, QueueLaneListener.class);
		if (lane != null && element instanceof Method method) {
			attributes.put("id", addLaneHandler(lane, method));
			return attributes;
		}
		QueueListener annotation = AnnotatedElementUtils.findMergedAnnotation(element, QueueListener.class);
		if (annotation == null || !(element instanceof Method method)) {
			return attributes;
		}
		Optional<QueueLaneListener> other = this.otherLanes.apply(method);
		if (other.isPresent()) {
			attributes.put("id", addLaneHandler(other.get(), method));
			return attributes;
		}
		String id = idOf(annotation, method);
		check(method);
		add(new QueueDefinition(id, annotation, method));
		attributes.put("id", id);
		return attributes;
	}

	/**
	 * Adds a queue.
	 * @param definition the queue
	 */
	public void add(QueueDefinition definition) {
		QueueDefinition other = this.definitions.putIfAbsent(definition.id(), definition);
		if (other != null && !other.method().equals(definition.method())) {
			throw new QueueConfigurationException("Queue id '" + definition.id() + "' is used twice: by "
					+ other.methodName() + " and by " + definition.methodName() + ".", "Give each queue a unique id.");
		}
	}

	private String addLaneHandler(QueueLaneListener annotation, Method method) {
		LaneHandler handler = new LaneHandler(this.resolver.apply(annotation.queue()),
				this.resolver.apply(annotation.lane()), method);
		check(method);
		LaneHandler other = this.laneHandlers.putIfAbsent(handler.id(), handler);
		if (other != null && !other.method().equals(method)) {
			throw new QueueConfigurationException("Lane '" + handler.lane() + "' of queue '" + handler.queue()
					+ "' has two handlers: " + other.methodName() + " and " + handler.methodName() + ".",
					"Remove one.");
		}
		return handler.id();
	}

	private String idOf(QueueListener annotation, Method method) {
		String id = this.resolver.apply(annotation.id());
		return StringUtils.hasText(id) ? id
				: ClassUtils.getShortNameAsProperty(method.getDeclaringClass()) + "-" + method.getName();
	}

	private static void check(Method method) {
		String name = QueueDefinition.nameOf(method);
		boolean takesBatch = QueueDefinition.takesBatch(method);
		if (method.isAnnotationPresent(KafkaListener.class)) {
			throw new QueueConfigurationException(name + " has @QueueListener and @KafkaListener.", "Remove one.");
		}
		if (method.isAnnotationPresent(QueueListener.class) && method.isAnnotationPresent(QueueLaneListener.class)) {
			throw new QueueConfigurationException(name + " has @QueueListener and @QueueLaneListener.", "Remove one.");
		}
		if (AnnotatedElementUtils.hasAnnotation(method, RetryableTopic.class)) {
			throw new QueueConfigurationException(name + " has @QueueListener and @RetryableTopic.",
					"Remove @RetryableTopic and use 'maxAttempts' and 'dlq' of @QueueListener.");
		}
		reportUnsupported(name, method);
		if (!takesBatch && Arrays.stream(method.getParameterTypes()).anyMatch(QueueDefinitions::isMany)) {
			throw new QueueConfigurationException("Queue method " + name + " takes a batch that is not a List.",
					"Take a List of payloads, Messages or ConsumerRecords, or a single record.");
		}
		if (takesBatch && Arrays.asList(method.getParameterTypes()).contains(QueueContext.class)) {
			throw new QueueConfigurationException(
					"Queue method " + name
							+ " takes a List and a QueueContext, which is only available for single records.",
					"Remove the QueueContext. Throw a QueueBatchException to fail, reject or retry individual records.");
		}
		if (takesBatch) {
			Arrays.stream(method.getParameters()).forEach((parameter) -> checkHeader(name, parameter));
		}
		if (Arrays.stream(method.getParameterTypes()).anyMatch(Consumer.class::isAssignableFrom)) {
			throw new QueueConfigurationException(
					"Queue method " + name + " has a Kafka Consumer parameter, which is not supported.",
					"Remove the parameter, since handlers run outside the consumer thread. To settle the record, take a "
							+ "QueueContext or an Acknowledgment.");
		}
		try {
			AnsweringHandlerMethodFactory.check(method);
		}
		catch (IllegalArgumentException ex) {
			throw new QueueConfigurationException("Queue method " + name + " " + ex.getMessage() + ".",
					"Change its return type.");
		}
	}

	/**
	 * Reports what Spring Kafka would do for a {@code @KafkaListener} method only. Other
	 * methods of the class may need the interface or the {@code @DltHandler}.
	 */
	private static void reportUnsupported(String name, Method method) {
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
		// Our annotations contain @KafkaListener.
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

	/** Batches have no such header, so every record would be dead-lettered. */
	private static void checkHeader(String method, Parameter parameter) {
		Header header = AnnotatedElementUtils.findMergedAnnotation(parameter, Header.class);
		if (header != null && header.required() && header.defaultValue().equals(ValueConstants.DEFAULT_NONE)
				&& !header.name().isEmpty() && !header.name().startsWith(KafkaHeaders.PREFIX)) {
			throw new QueueConfigurationException(
					"Queue method " + method + " takes a List and the header '" + header.name()
							+ "', which is only available for single records.",
					"Take a List of Messages or ConsumerRecords, which include their headers.");
		}
	}

	private static boolean isMany(Class<?> type) {
		return List.class.equals(type) || Collection.class.equals(type) || Iterable.class.equals(type)
				|| type.getName().equals("org.apache.kafka.clients.consumer.ConsumerRecords");
	}

	@Nullable LaneHandler findLaneHandler(@Nullable String id) {
		return (id != null) ? this.laneHandlers.get(id) : null;
	}

	@Nullable QueueDefinition find(@Nullable String id) {
		return (id != null) ? this.definitions.get(id) : null;
	}

	/**
	 * Ids of all queues.
	 * @return the ids
	 */
	public Collection<String> ids() {
		return List.copyOf(Objects.requireNonNull(this.definitions.keySet()));
	}

}
