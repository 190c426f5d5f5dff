package io.queuestarter.internal.spring.listener.definition;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.core.BridgeMethodResolver;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor.AnnotationEnhancer;
import org.springframework.util.ClassUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueLaneListener;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.engine.handler.AnsweringHandlerMethodFactory;

/**
 * Collects and validates the {@link QueueListener} and {@link QueueLaneListener} methods
 * that Spring Kafka finds, and assigns their ids. <em>Thread-safe.</em>
 */
public final class QueueDefinitions implements AnnotationEnhancer {

	private final Map<String, QueueDefinition> definitions = new ConcurrentHashMap<>();

	private final Map<String, LaneHandler> laneHandlers = new ConcurrentHashMap<>();

	/** Class of the bean, by queue id. */
	private final Map<String, Class<?>> beanClasses = new ConcurrentHashMap<>();

	private final Expressions resolver;

	/** Volatile; set once at startup. */
	private volatile Consumer<AnnotatedElement> plainListeners = (element) -> {
	};

	/** Volatile; set once at startup. */
	private volatile Consumer<String> beforeAnnotatedQueue = (id) -> {
	};

	public QueueDefinitions(Expressions resolver) {
		this.resolver = resolver;
	}

	/**
	 * Spring Kafka calls this for each {@code @KafkaListener}, which includes the queue
	 * annotations because they are meta-annotated with it. A queue gets its id and the
	 * queues' container factory, which later finds the definition by that id. The
	 * attributes of a plain listener stay unchanged.
	 */
	@Override
	public Map<String, Object> apply(Map<String, Object> attributes, AnnotatedElement found) {
		// Spring Kafka also asks about the bridge method of a generic interface.
		AnnotatedElement element = (found instanceof Method any) ? BridgeMethodResolver.findBridgedMethod(any) : found;
		QueueLaneListener lane = AnnotatedElementUtils.findMergedAnnotation(element, QueueLaneListener.class);
		if (lane != null && element instanceof Method method) {
			attributes.put("id", addLaneHandler(lane, method));
			return attributes;
		}
		QueueListener annotation = AnnotatedElementUtils.findMergedAnnotation(element, QueueListener.class);
		if (annotation == null) {
			this.plainListeners.accept(element);
			return attributes;
		}
		attributes.put("id", addQueue(annotation, element));
		attributes.put("containerFactory", QueueListener.CONTAINER_FACTORY);
		attributes.put("containerPostProcessor", "");
		return attributes;
	}

	/**
	 * Sets the callback for each method or class with a plain {@code @KafkaListener} that
	 * Spring Kafka finds from now on.
	 */
	public void onPlainListener(Consumer<AnnotatedElement> action) {
		this.plainListeners = action;
	}

	/** Sets the callback that gets the id of each annotated queue before it is added. */
	public void beforeAnnotatedQueue(Consumer<String> action) {
		this.beforeAnnotatedQueue = action;
	}

	/**
	 * Resolves {@code batch}, and the attributes that use {@code __listener} (the
	 * annotated bean). The other attributes are resolved later, when that bean is no
	 * longer known.
	 */
	private QueueListener resolveEarlyAttributes(QueueListener annotation, @Nullable ApplicationFactory factory) {
		Map<String, Object> attributes = new HashMap<>(AnnotationUtils.getAnnotationAttributes(annotation));
		attributes.replaceAll((name, value) -> (value instanceof String text && text.contains(Expressions.LISTENER))
				? this.resolver.apply(text) : value);
		if (factory == null) {
			attributes.put("containerFactory", this.resolver.apply(annotation.containerFactory()).strip());
		}
		String batch = this.resolver.apply(annotation.batch()).strip();
		attributes.put("batch", (batch.isEmpty() && factory != null) ? Boolean.toString(factory.isBatch()) : batch);
		return AnnotationUtils.synthesizeAnnotation(attributes, QueueListener.class, null);
	}

	private String addQueue(QueueListener declared, AnnotatedElement element) {
		ApplicationFactory factory = this.resolver.factory(declared.containerFactory(),
				(element instanceof Method named) ? QueueDefinition.nameOf(named) : element.toString());
		QueueListener annotation = resolveEarlyAttributes(declared, factory);
		String id = this.resolver.apply(annotation.id());
		QueueDefinition definition;
		if (element instanceof Method method) {
			MethodChecks.check(method, annotation.batch());
			definition = new QueueDefinition(id.isBlank()
					? ClassUtils.getShortNameAsProperty(method.getDeclaringClass()) + "-" + method.getName() : id,
					annotation, List.of(method), null, factory, null, null);
		}
		else {
			Class<?> type = ClassUtils.getUserClass((Class<?>) element);
			definition = new QueueDefinition(id.isBlank() ? ClassUtils.getShortNameAsProperty(type) : id, annotation,
					MethodChecks.handlersOf(type, annotation.batch()), type, factory, null, null);
		}
		String concurrency = this.resolver.apply(annotation.concurrency());
		// Spring Kafka would cut the result of an expression to a whole number.
		if (concurrency.matches(".*[.,]\\d*[1-9].*")) {
			throw new QueueConfigurationException("'concurrency' of @QueueListener on " + definition.methodName()
					+ " is '" + concurrency + "', which is not a whole number.",
					"Correct the attribute, or remove it.");
		}
		this.beforeAnnotatedQueue.accept(definition.id());
		add(definition);
		refuseInheritedDuplicate(definition);
		return definition.id();
	}

	/**
	 * Refuses two bean classes that inherit one annotated method and get the same queue
	 * id.
	 */
	private void refuseInheritedDuplicate(QueueDefinition definition) {
		Object bean = this.resolver.listener();
		Class<?> type = (bean != null) ? AopProxyUtils.ultimateTargetClass(bean) : Object.class;
		Class<?> other = this.beanClasses.putIfAbsent(definition.id(), type);
		if (other != null && other != type) {
			throw new QueueConfigurationException(
					"Queue id '" + definition.id() + "' is used twice: " + other.getSimpleName() + " and "
							+ type.getSimpleName() + " both inherit " + definition.methodName() + ".",
					"Let each bean provide its own, for example with id = \"#{__listener.id}\".");
		}
	}

	public void add(QueueDefinition definition) {
		QueueDefinition other = this.definitions.putIfAbsent(definition.id(), definition);
		if (other != null && !other.methods().equals(definition.methods())) {
			throw new QueueConfigurationException("Queue id '" + definition.id() + "' is used twice: by "
					+ other.methodName() + " and by " + definition.methodName() + ".", "Give each queue a unique id.");
		}
	}

	/** Removes the definition of a queue that is gone, so that its id is free again. */
	public void remove(String id) {
		this.definitions.remove(id);
		this.beanClasses.remove(id);
	}

	private String addLaneHandler(QueueLaneListener annotation, Method method) {
		String batch = this.resolver.apply(annotation.batch()).strip();
		LaneHandler handler = new LaneHandler(this.resolver.apply(annotation.queue()),
				this.resolver.apply(annotation.lane()), method, QueueDefinition.takesBatch(method, batch));
		MethodChecks.check(method, batch);
		LaneHandler other = this.laneHandlers.putIfAbsent(handler.id(), handler);
		if (other != null && !other.method().equals(method)) {
			throw new QueueConfigurationException("Lane '" + handler.lane() + "' of queue '" + handler.queue()
					+ "' has two handlers: " + other.methodName() + " and " + handler.methodName() + ".",
					"Remove one.");
		}
		return handler.id();
	}

	/**
	 * Rejects {@code @Async} handlers without a result. Call it if AspectJ weaves that
	 * annotation, because the queue can only bypass a proxy.
	 */
	public void refuseAsync() {
		Stream
			.concat(this.definitions.values()
				.stream()
				.filter((queue) -> queue.adopted() == null)
				.flatMap((queue) -> queue.methods().stream()),
					this.laneHandlers.values().stream().map(LaneHandler::method))
			.filter((method) -> AnsweringHandlerMethodFactory.isDoneOnReturn(method) && MethodChecks.isAsync(method))
			.findFirst()
			.ifPresent((method) -> {
				throw new QueueConfigurationException(
						"Queue method " + QueueDefinition.nameOf(method)
								+ " has @Async, so its records would be committed before they have run.",
						"Remove @Async. The queue already runs records in parallel.");
			});
	}

	public @Nullable LaneHandler findLaneHandler(@Nullable String id) {
		return (id != null) ? this.laneHandlers.get(id) : null;
	}

	public @Nullable QueueDefinition find(@Nullable String id) {
		return (id != null) ? this.definitions.get(id) : null;
	}

	public List<QueueDefinition> all() {
		return List.copyOf(this.definitions.values());
	}

	public Collection<String> ids() {
		return List.copyOf(Objects.requireNonNull(this.definitions.keySet()));
	}

}
