package io.queuestarter.internal.engine.handler.decode;

import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.kafka.support.KafkaNull;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Headers;
import org.springframework.messaging.handler.annotation.support.MethodArgumentNotValidException;
import org.springframework.validation.BeanPropertyBindingResult;
import org.springframework.validation.BindingResult;
import org.springframework.validation.ValidationUtils;
import org.springframework.validation.Validator;
import org.springframework.validation.annotation.ValidationAnnotationUtils;

/**
 * Validates the payloads inside one parameter of a handler, such as {@code @Valid
 * List<Trip>} or {@code Message<@Valid Trip>}. Spring validates only the container, which
 * has no constraints. <em>Thread-safe.</em>
 *
 * @param groups the groups that {@code @Validated} names
 * @param takesRecords whether the parameter gets {@code ConsumerRecord}s instead of the
 * payload of the message
 */
record ElementValidation(MethodParameter parameter, List<Object> groups, boolean takesRecords, Validator validator) {

	private static final List<Class<?>> CONTAINERS = List.of(Iterable.class, Object[].class, Map.class, Optional.class,
			Message.class, ConsumerRecord.class);

	/** Returns null unless the parameter is a container that asks for validation. */
	static @Nullable ElementValidation of(MethodParameter parameter, Supplier<Validator> validator) {
		if (!isContainer(parameter.getParameterType()) || parameter.hasParameterAnnotation(Header.class)
				|| parameter.hasParameterAnnotation(Headers.class)) {
			return null;
		}
		ResolvableType type = ResolvableType.forMethodParameter(parameter);
		boolean takesRecords = type.toClass() == ConsumerRecord.class
				|| type.asCollection().getGeneric(0).toClass() == ConsumerRecord.class;
		return Stream.concat(Stream.of(parameter.getParameterAnnotations()), TypeAnnotations.of(parameter))
			.map(ValidationAnnotationUtils::determineValidationHints)
			.filter(Objects::nonNull)
			// With @Valid beside it, @Validated still chooses the groups.
			.max(Comparator.comparingInt((groups) -> groups.length))
			.map((groups) -> new ElementValidation(parameter, List.of(groups), takesRecords, validator.get()))
			.orElse(null);
	}

	static boolean isContainer(Class<?> type) {
		return CONTAINERS.stream().anyMatch((container) -> container.isAssignableFrom(type));
	}

	/**
	 * Throws if a payload is invalid.
	 * @param provided the arguments that Spring Kafka provides beside the message
	 * @param isBatch whether a list has one element for each record of the call
	 */
	void check(Message<?> message, @Nullable Object[] provided, boolean isBatch) {
		Object argument = this.takesRecords
				? Arrays.stream(provided).filter(this.parameter.getParameterType()::isInstance).findFirst().orElse(null)
				: message.getPayload();
		if (!isBatch || !(argument instanceof List<?> batch)) {
			validate(argument, message);
			return;
		}
		Map<Integer, Throwable> failures = new TreeMap<>();
		for (int index = 0; index < batch.size(); index++) {
			try {
				validate(batch.get(index), message);
			}
			catch (MethodArgumentNotValidException ex) {
				failures.put(index, ex);
			}
		}
		if (!failures.isEmpty()) {
			throw new PreparedMethod.InvalidRecordsException(failures);
		}
	}

	private void validate(@Nullable Object value, Message<?> message) {
		if (value == null || value instanceof KafkaNull) {
			return;
		}
		Collection<?> contents = contentsOf(value);
		if (contents != null) {
			contents.forEach((each) -> validate(each, message));
		}
		else if (this.validator.supports(value.getClass())) {
			BindingResult errors = new BeanPropertyBindingResult(value, value.getClass().getSimpleName());
			ValidationUtils.invokeValidator(this.validator, value, errors, this.groups.toArray());
			if (errors.hasErrors()) {
				throw new MethodArgumentNotValidException(message, this.parameter, errors);
			}
		}
	}

	/** Returns null if the value is no container. */
	private static @Nullable Collection<?> contentsOf(Object value) {
		return switch (value) {
			case Message<?> message -> List.of(message.getPayload());
			case ConsumerRecord<?, ?> record -> Collections.singleton(record.value());
			case Optional<?> optional -> optional.stream().toList();
			case Map<?, ?> map -> map.values();
			case Object[] array -> Arrays.asList(array);
			case Collection<?> collection -> collection;
			case null, default -> null;
		};
	}

}
