package io.queuestarter.internal.spring.listener.definition;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Payload;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.engine.handler.decode.Signature;

/**
 * Finds the parameters of a batch listener that do not get all records. For a single
 * object, Spring converts only the first element of the batch, and the others would be
 * committed unseen. For a {@code String}, it joins them with commas.
 *
 * @param methods the method, or the {@code @KafkaHandler} methods of a class
 * @param bean the class of their bean
 * @param isConvertible whether the application has a converter from a list to a class
 */
public record BatchParameters(List<Method> methods, Class<?> bean, Predicate<Class<?>> isConvertible) {

	private static final Set<String> RECORD_HEADERS = Set.of(KafkaHeaders.RECEIVED_KEY, KafkaHeaders.OFFSET);

	/**
	 * Refuses a listener that takes a single record. Beside a parameter for the whole
	 * batch, one without {@code @Payload} is allowed, because an argument resolver of the
	 * application may fill it.
	 * @param otherCure how to make the listener get single records
	 */
	public void refuseSingle(String otherCure) {
		boolean takesAll = parameters().filter(this::isPayload).anyMatch(this::takesAll);
		parameters().filter((parameter) -> isPayload(parameter) || isRecordHeader(parameter))
			.filter((parameter) -> !takesAll(parameter))
			.filter((parameter) -> !takesAll
					|| (this.methods.size() == 1 && parameter.hasParameterAnnotation(Payload.class)))
			.findFirst()
			.ifPresent((single) -> {
				throw new QueueConfigurationException(
						QueueDefinition.nameOf(Objects.requireNonNull(single.getMethod()))
								+ " gets batches, but takes a single " + contentOf(single).toClass().getSimpleName()
								+ ", so each batch would count as one record.",
						"Take a List of payloads, Messages or ConsumerRecords, or " + otherCure + ".");
			});
	}

	/** Whether the batch arrives as a set, which drops records with equal payloads. */
	public boolean takesSet() {
		return parameters().filter(this::isPayload)
			.anyMatch((parameter) -> Set.class.isAssignableFrom(contentOf(parameter).toClass()));
	}

	private Stream<MethodParameter> parameters() {
		return this.methods.stream().flatMap((method) -> Stream.of(new AnnotatedMethod(method).getMethodParameters()));
	}

	private boolean isPayload(MethodParameter parameter) {
		return new Signature(Objects.requireNonNull(parameter.getMethod()), this.bean, true).getsValue(parameter);
	}

	private static boolean isRecordHeader(MethodParameter parameter) {
		Header header = parameter.getParameterAnnotation(Header.class);
		return header != null && RECORD_HEADERS.contains(header.name());
	}

	/** A {@code Message<?>} gets the list, but an {@code Object} gets the consumer. */
	private boolean takesAll(MethodParameter parameter) {
		Class<?> type = contentOf(parameter).toClass();
		if (type == Object.class) {
			return parameter.getParameterType() != Object.class;
		}
		return Iterable.class.isAssignableFrom(type) || type == Stream.class || (type.isArray() && type != byte[].class)
				|| this.isConvertible.test(type);
	}

	private ResolvableType contentOf(MethodParameter parameter) {
		ResolvableType type = ResolvableType
			.forType(Signature.resolveVariables(parameter.getGenericParameterType(), this.bean));
		return (type.toClass() == Message.class || type.toClass() == Optional.class) ? type.getGeneric(0) : type;
	}

}
