package io.queuestarter.internal.spring.compat;

import java.beans.PropertyDescriptor;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameters;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;
import reactor.core.publisher.Mono;

/**
 * Changes the response of the health endpoint, so that the queues appear under both
 * {@code components} and {@code details}. Each form has been released, so clients may
 * read either, but Spring Boot offers only one at a time. Responses without queues pass
 * unchanged. <em>Thread-safe.</em>
 */
/*
 * Responses are read as beans, because Spring Boot 3 and 4 have different classes for
 * them, with the same properties.
 */
public final class HealthDetails implements OperationInvokerAdvisor {

	private static final String QUEUES = "queues";

	private static final String COMPONENTS = "components";

	private static final boolean HAS_REACTOR = ClassUtils.isPresent("reactor.core.publisher.Mono",
			HealthDetails.class.getClassLoader());

	private final Supplier<Map<String, String>> ids;

	/**
	 * Creates an advisor.
	 * @param ids ids of the queues by the names of their components
	 */
	public HealthDetails(Supplier<Map<String, String>> ids) {
		this.ids = ids;
	}

	@Override
	public OperationInvoker apply(EndpointId endpoint, OperationType type, OperationParameters parameters,
			OperationInvoker invoker) {
		if (!endpoint.toLowerCaseString().equals("health")) {
			return invoker;
		}
		return (context) -> {
			Object answer = invoker.invoke(context);
			boolean isOfQueues = context.getArguments().get("path") instanceof String[] path && path.length > 0
					&& path[path.length - 1].equals(QUEUES);
			return (answer != null) ? addDetails(answer, isOfQueues) : null;
		};
	}

	private Object addDetails(Object answer, boolean isOfQueues) {
		if (HAS_REACTOR && answer instanceof Mono<?> later) {
			return later.map((done) -> addDetails(done, isOfQueues));
		}
		if (answer instanceof WebEndpointResponse<?> response) {
			Object body = response.getBody();
			return (body != null) ? new WebEndpointResponse<>(addDetails(body, isOfQueues), response.getStatus(),
					response.getContentType()) : response;
		}
		BeanWrapper health = new BeanWrapperImpl(answer);
		if (!health.isReadableProperty(COMPONENTS)
				|| !(health.getPropertyValue(COMPONENTS) instanceof Map<?, ?> components)) {
			return answer;
		}
		Map<String, Object> entries = new LinkedHashMap<>();
		if (isOfQueues) {
			Map<String, String> known = this.ids.get();
			components
				.forEach((name, queue) -> entries.put(known.getOrDefault(name.toString(), name.toString()), queue));
			return with(health, "details", entries);
		}
		components.forEach((name, component) -> entries.put(name.toString(),
				name.equals(QUEUES) ? addDetails(component, true) : component));
		return entries.containsKey(QUEUES) ? with(health, COMPONENTS, entries) : answer;
	}

	/**
	 * Copies the fields that Spring Boot would write into a map, and sets one of them.
	 */
	private static Object with(BeanWrapper health, String name, Object value) {
		Map<String, Object> fields = new LinkedHashMap<>();
		put(fields, "status", health.getPropertyValue("status.code"));
		put(fields, "description", health.getPropertyValue("status.description"));
		for (PropertyDescriptor property : health.getPropertyDescriptors()) {
			if (!Set.of("class", "status").contains(property.getName())) {
				put(fields, property.getName(), health.getPropertyValue(property.getName()));
			}
		}
		fields.put(name, value);
		return Objects.requireNonNull(OperationResponseBody.of(fields));
	}

	private static void put(Map<String, Object> fields, String name, @Nullable Object value) {
		if (value != null && !ObjectUtils.isEmpty(value)) {
			fields.put(name, value);
		}
	}

}
