package io.queuestarter.internal.spring.adopt;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.KotlinDetector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpoint;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;
import org.springframework.kafka.config.MultiMethodKafkaListenerEndpoint;
import org.springframework.kafka.listener.adapter.AdapterUtils;
import org.springframework.kafka.retrytopic.RetryTopicConfiguration;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ClassUtils;

import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.spring.listener.container.QueueListenerContainerFactory;

/**
 * A listener endpoint that Spring Kafka is about to register. Its methods inspect the
 * listener, to decide whether and under which id it can run as a queue.
 *
 * @param endpoint the endpoint, with all attributes resolved
 * @param factory the factory of its container
 */
record Registration(KafkaListenerEndpoint endpoint, KafkaListenerContainerFactory<?> factory) {

	private static final String GENERATED_ID = "org.springframework.kafka.KafkaListenerEndpointContainer#";

	/**
	 * Whether this is a {@code @KafkaListener}, and neither a queue nor the listener of a
	 * retry topic.
	 */
	boolean isPlainListener() {
		return !(this.factory instanceof QueueListenerContainerFactory)
				&& this.endpoint instanceof MethodKafkaListenerEndpoint && this.endpoint.getMainListenerId() == null
				&& MergedAnnotations
					.from(isClass() ? type() : methods().get(0), MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
					.isPresent(KafkaListener.class);
	}

	MethodKafkaListenerEndpoint<?, ?> methodEndpoint() {
		return (MethodKafkaListenerEndpoint<?, ?>) this.endpoint;
	}

	boolean hasRetryTopics() {
		return this.factory.getClass().getPackageName().equals(RetryTopicConfiguration.class.getPackageName());
	}

	/** The application's factory, which Spring Kafka wraps for retry topics. */
	Object ownFactory() {
		return hasRetryTopics() ? PrivateField.DECORATED_FACTORY.required(this.factory) : this.factory;
	}

	boolean hasSendTo() {
		return Stream.<AnnotatedElement>concat(Stream.of(type()), methods().stream())
			.anyMatch((element) -> AnnotatedElementUtils.hasAnnotation(element, SendTo.class));
	}

	/** A method that returns a message needs no {@code @SendTo}. */
	boolean mayReply() {
		return hasSendTo() || methods().stream().anyMatch((method) -> method.getReturnType() != void.class);
	}

	boolean isClass() {
		return this.endpoint instanceof MultiMethodKafkaListenerEndpoint;
	}

	Class<?> type() {
		return ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(methodEndpoint().getBean()));
	}

	List<Method> methods() {
		return ((this.endpoint instanceof MultiMethodKafkaListenerEndpoint<?, ?> several)
				? several.getMethods().stream() : Stream.of(methodEndpoint().getMethod()))
			.map((method) -> AopUtils.getMostSpecificMethod(method, type()))
			.toList();
	}

	boolean consumes(String topic) {
		Collection<String> topics = this.endpoint.getTopics();
		Pattern pattern = this.endpoint.getTopicPattern();
		return (topics != null && topics.contains(topic)) || (pattern != null && pattern.matcher(topic).matches());
	}

	boolean takes(Class<?> parameter) {
		return methods().stream()
			.flatMap((method) -> Stream.of(method.getParameterTypes()))
			.anyMatch(parameter::isAssignableFrom);
	}

	/**
	 * Whether a method may return a future or a {@code Mono}, whatever type it declares.
	 */
	boolean isAsync() {
		return methods().stream().anyMatch(Registration::isAsync);
	}

	static boolean isAsync(Method method) {
		Class<?> type = method.getReturnType();
		return declaresAsync(method) || type.isAssignableFrom(CompletableFuture.class)
				|| type.getName().matches("org.reactivestreams.Publisher|reactor.core.CorePublisher");
	}

	/**
	 * Whether a method is declared as asynchronous, so that Spring Kafka acknowledges a
	 * record when its result completes.
	 */
	boolean declaresAsync() {
		return methods().stream().anyMatch(Registration::declaresAsync);
	}

	private static boolean declaresAsync(Method method) {
		return AdapterUtils.isAsyncReply(method.getReturnType()) || KotlinDetector.isSuspendingFunction(method);
	}

	boolean hasAsyncAnnotation() {
		return methods().stream().anyMatch(this::hasAsyncAnnotation);
	}

	boolean hasAsyncAnnotation(Method method) {
		return AnnotatedElementUtils.hasAnnotation(method, Async.class)
				|| AnnotatedElementUtils.hasAnnotation(type(), Async.class);
	}

	String methodName() {
		return type().getSimpleName() + (isClass() ? "" : "." + methods().get(0).getName());
	}

	/**
	 * The id of the listener's queue: its own id, or else a name such as {@code
	 * billing-charge} for {@code Billing.charge}. If another listener could get that
	 * name, the topic or group is appended. Unlike Spring Kafka's generated id, the
	 * result does not depend on the order of the listeners.
	 */
	String idAmong(List<Registration> listeners, Collection<String> queues) {
		Set<String> taken = new HashSet<>(queues);
		listeners.stream().filter((other) -> !other.equals(this)).forEach((other) -> taken.addAll(other.possibleIds()));
		return possibleIds().stream().filter((id) -> !taken.contains(id)).findFirst().orElse(possibleIds().get(0));
	}

	private List<String> possibleIds() {
		String given = Objects.requireNonNull(this.endpoint.getId());
		if (!given.startsWith(GENERATED_ID)) {
			return List.of(given);
		}
		String id = ClassUtils.getShortNameAsProperty(type()) + (isClass() ? "" : "-" + methods().get(0).getName());
		return Stream
			.concat(Stream.of(id),
					Stream
						.concat(methodEndpoint().getTopics().stream().limit(1),
								Stream.ofNullable(this.endpoint.getGroupId()))
						.map((part) -> id + "-" + part.replaceAll("[^a-zA-Z0-9]+", "-")))
			.toList();
	}

}
