package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Method;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.convert.ConverterNotFoundException;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.util.ClassUtils;

import io.queuestarter.handler.UndecodableRecordException;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * Finds out whether an attempt has failed because a deserializer does not create what the
 * handler takes. Different types alone are no fault: Spring may convert them, or the
 * handler may never read the key. <em>Immutable.</em>
 */
public final class DeserializerCures {

	/** Thrown by {@code MessageHeaders.get(name, type)}. */
	private static final Pattern KEY_HEADER = Pattern.compile("Incorrect type specified for header '"
			+ KafkaHeaders.RECEIVED_KEY + "'\\. Expected \\[class ([\\w.$\\[]+)]");

	private static final Pattern CAST = Pattern
		.compile("(?:class )?([\\w.$\\[;]+) cannot be cast to (?:class )?([\\w.$\\[;]+)");

	private static final Pattern NO_PARAMETER = Pattern.compile("Cannot convert from \\[|No @KafkaHandler method");

	private final DeserializerAdvice keys;

	private final DeserializerAdvice values;

	private final List<Class<?>> keyTypes;

	private final List<ResolvableType> valueTypes;

	public DeserializerCures(RecordDecoder decoder, List<Method> methods, boolean takesBatch) {
		this.keys = new DeserializerAdvice("key", decoder.keys().readingClass());
		this.values = new DeserializerAdvice("value", decoder.values().readingClass());
		this.keyTypes = methods.stream()
			.flatMap((method) -> Stream.of(new AnnotatedMethod(method).getMethodParameters()))
			.<Class<?>>map((parameter) -> keyTypeOf(parameter, takesBatch))
			.toList();
		this.valueTypes = methods.stream()
			.map((method) -> new Signature(method, method.getDeclaringClass(), takesBatch))
			.flatMap((signature) -> Stream.concat(Stream.ofNullable(signature.payload()),
					Stream.ofNullable(signature.recordValue())))
			.map(ResolvableType::forType)
			.toList();
	}

	/** The type of the key in a parameter, or {@code Object} if it has none. */
	private static Class<?> keyTypeOf(MethodParameter parameter, boolean takesBatch) {
		ResolvableType type = ResolvableType.forMethodParameter(parameter);
		if ((takesBatch && type.toClass() == List.class) || type.toClass() == Optional.class) {
			type = type.getGeneric(0);
		}
		Header header = parameter.getParameterAnnotation(Header.class);
		boolean isKey = header != null && header.name().equals(KafkaHeaders.RECEIVED_KEY);
		return boxed((isKey ? type : type.as(ConsumerRecord.class).getGeneric(0)).toClass());
	}

	/**
	 * Names cause and cure of a failure, if a deserializer is its cause.
	 * @param errors the exception and its causes
	 */
	public Optional<String> find(Attempt attempt, List<Throwable> errors) {
		Throwable outermost = errors.get(0);
		if (outermost instanceof UndecodableRecordException && !attempt.isCalled()) {
			return (String.valueOf(outermost.getMessage()).endsWith("key") ? this.keys : this.values)
				.forFailure(errors);
		}
		return errors.stream()
			.flatMap((error) -> ofValue(attempt, error).or(() -> ofKey(attempt, error)).stream())
			.findFirst();
	}

	private Optional<String> ofKey(Attempt attempt, Throwable error) {
		Class<?> created = attempt.trace().keyClass();
		byte[] bytes = attempt.record().key();
		if (created == null || bytes == null) {
			return Optional.empty();
		}
		return this.keyTypes.stream()
			.filter((type) -> isFailedCast(error, created, type)
					|| (!attempt.isCalled() && isFailedConversion(error, created, type, bytes)))
			.findFirst()
			.map(Class::getTypeName)
			.or(() -> match(KEY_HEADER, error).map((header) -> header.group(1).replace("[B", "byte[]")))
			.map((type) -> this.keys.forType(type, created.getTypeName(), bytes));
	}

	private Optional<String> ofValue(Attempt attempt, Throwable error) {
		Class<?> created = attempt.trace().valueClass();
		byte[] bytes = attempt.record().value();
		if (created == null || bytes == null) {
			return Optional.empty();
		}
		// The queue converts text and bytes itself, and says why if that fails.
		boolean isObject = created != String.class && created != byte[].class;
		if (isObject && !attempt.isCalled() && match(NO_PARAMETER, error).isPresent()) {
			return Optional.of(this.values.forType(this.valueTypes.stream()
				.map(ResolvableType::toString)
				.distinct()
				.sorted()
				.collect(Collectors.joining(" or ")), created.getTypeName(), bytes));
		}
		for (ResolvableType declared : this.valueTypes) {
			Class<?> type = boxed(declared.toClass());
			if (isObject ? isFailedCast(error, created, type)
					: (!attempt.isCalled() && DeserializerAdvice.isBinaryNumber(type.getName(), bytes)
							&& isFailedConversion(error, created, type, bytes))) {
				return Optional.of(this.values.forType(type.getTypeName(), created.getTypeName(), bytes));
			}
			// A type header has no type arguments, so Jackson reads them as maps.
			if (isObject && Stream.of(declared.resolveGenerics(Object.class))
				.anyMatch((argument) -> isFailedCast(error, LinkedHashMap.class, argument))) {
				return Optional
					.of(this.values.forType(declared.toString(), LinkedHashMap.class.getName() + " inside it", bytes));
			}
		}
		return Optional.empty();
	}

	/** Kotlin casts to {@code Number} where it needs a primitive. */
	private static boolean isFailedCast(Throwable error, Class<?> created, Class<?> type) {
		return error instanceof ClassCastException
				&& match(CAST, error).filter((cast) -> cast.group(1).equals(created.getName()))
					.map((cast) -> cast.group(2))
					.filter((target) -> target.equals(type.getName())
							|| (target.equals(Number.class.getName()) && Number.class.isAssignableFrom(type)))
					.isPresent();
	}

	/**
	 * Text that is no valid number or UUID is the fault of its record, and does not
	 * count.
	 */
	private static boolean isFailedConversion(Throwable error, Class<?> created, Class<?> type, byte[] bytes) {
		if (type.isAssignableFrom(created)) {
			return false;
		}
		if (error instanceof ConversionFailedException failed) {
			Class<?> target = failed.getTargetType().getObjectType();
			return (type == byte[].class) ? (target == Byte.class || target == type)
					: (target == type && DeserializerAdvice.isBinaryNumber(type.getName(), bytes));
		}
		return error instanceof ConverterNotFoundException missing && missing.getTargetType().getObjectType() == type;
	}

	private static Class<?> boxed(Class<?> type) {
		return ClassUtils.resolvePrimitiveIfNecessary(type);
	}

	private static Optional<Matcher> match(Pattern start, Throwable error) {
		return Optional.ofNullable(Errors.messageOf(error)).map(start::matcher).filter(Matcher::lookingAt);
	}

}
