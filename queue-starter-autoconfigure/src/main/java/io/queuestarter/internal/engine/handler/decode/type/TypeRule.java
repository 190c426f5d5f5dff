package io.queuestarter.internal.engine.handler.decode.type;

import java.io.Serializable;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.kafka.support.converter.ConversionException;

import io.queuestarter.internal.base.log.Text;

/**
 * Decides whether a record is read as the handler's parameter, as the type that it was
 * sent as, or not at all. <em>Thread-safe.</em>
 * <p>
 * A known subtype of the parameter is created, and any other type is refused, unless it
 * is unknown and has the simple name of the parameter.
 */
public final class TypeRule {

	/** The annotation with which the JSON itself names a subtype. */
	public static final String JSON_TYPE_INFO = "com.fasterxml.jackson.annotation.JsonTypeInfo";

	private final boolean isView;

	private final KnownTypes known;

	/**
	 * Creates the rule of one handler.
	 * @param parameters the payload types of its methods
	 * @param isView whether it reads records of any type as a class of its own
	 */
	public TypeRule(TypeSettings settings, List<Type> parameters, boolean isView) {
		this.isView = isView;
		this.known = new KnownTypes(settings, parameters.stream().<Class<?>>map(TypeRule::expectedBy).toList());
	}

	/**
	 * Returns null if nothing names the record's type, or if a deserializer has already
	 * created its object.
	 */
	public @Nullable SentType sentTypeOf(ConsumerRecord<?, ?> record) {
		Object value = record.value();
		SentType sent = (value instanceof String || value instanceof byte[]) ? this.known.of(record.headers()) : null;
		// Text without a header may be just text, or come from a JSON deserializer, which
		// removes the header.
		boolean mayBeText = sent != null && sent.isDefault() && value instanceof String text
				&& !text.stripLeading().startsWith("{") && !text.stripLeading().startsWith("[");
		return mayBeText ? null : sent;
	}

	/** The known class that the headers of a record name, or null. */
	public @Nullable Class<?> classNamedIn(Headers headers) {
		SentType sent = this.known.of(headers);
		return (sent != null) ? sent.known() : null;
	}

	/**
	 * Warns that a handler gets text for an unknown type, although it has a method that
	 * may be meant for the record.
	 */
	public void warnOfUnknown(SentType sent) {
		this.known.warnOfUnknown(sent);
	}

	/**
	 * Reads the value of a record.
	 * @param parameter the type that the handler takes
	 * @throws ConversionException if the record is of another type
	 */
	public Object read(ConsumerRecord<?, ?> record, Type parameter, Reader reader) {
		SentType sent = (parameter != byte[].class) ? sentTypeOf(record) : null;
		if (sent == null) {
			return reader.read(record, parameter, false);
		}
		Class<?> expected = expectedBy(parameter);
		Class<?> type = sent.known();
		// The header of an array also names the elements of a collection.
		Class<?> fitting = (sent.name().startsWith("[L") && Collection.class.isAssignableFrom(expected))
				? ResolvableType.forType(parameter).asCollection().getGeneric().toClass().arrayType() : expected;
		if (type == null) {
			if (expected == Object.class || expected == Serializable.class) {
				this.known.warnOfUnknown(sent);
			}
			else if (!this.isView && !sent.mayBe(fitting) && !takesAnyType(fitting)) {
				throw new ConversionException("The record's type is '" + Text.printable(sent.name())
						+ "', which the application does not know, and the handler takes " + expected.getTypeName()
						+ ". If both are the same, say so in the consumer property " + TypeMapping.PROPERTY + ", as in "
						+ Text.printable(sent.name()) + ":" + fitting.getName() + ". To read records of any type, set "
						+ TypeSettings.USE_HEADERS + "=false", null);
			}
		}
		else if (type == String.class && expected.isAssignableFrom(type)) {
			return readString(record, parameter, sent, reader);
		}
		else if (isSubtype(type, expected)) {
			return reader.read(record, withArgumentsOf(parameter, type), true);
		}
		else if (!this.isView && isOther(type, fitting) && sent.isSpecific()) {
			throw new ConversionException(
					"The record's type is " + type.getTypeName() + ", but the handler takes " + expected.getTypeName()
							+ ". Take a common supertype, add a @KafkaHandler method, or skip it with a filter. "
							+ "To read it anyway, set the consumer property " + TypeSettings.USE_HEADERS + "=false",
					null);
		}
		return reader.read(record, parameter, type == expected && type != Object.class);
	}

	/** With {@code @JsonTypeInfo}, the JSON names the class. */
	private static boolean takesAnyType(Class<?> expected) {
		return expected.isArray() ? takesAnyType(expected.componentType())
				: KnownTypes.isGeneral(expected) || Map.class.isAssignableFrom(expected) || hasTypeInfo(expected);
	}

	private static boolean hasTypeInfo(Class<?> type) {
		return MergedAnnotations.from(type, SearchStrategy.TYPE_HIERARCHY).isPresent(JSON_TYPE_INFO);
	}

	private static Class<?> expectedBy(Type parameter) {
		if (parameter instanceof Class<?> plain) {
			return plain;
		}
		ResolvableType type = ResolvableType.forType(parameter);
		return ((type.toClass() == Optional.class) ? type.getGeneric() : type).toClass();
	}

	/**
	 * A parameter such as {@code Collection<Trip>} says more than the header of a list.
	 */
	private static boolean isSubtype(Class<?> type, Class<?> expected) {
		return type != expected && expected.isAssignableFrom(type)
				&& (expected.isAssignableFrom(String.class) || !KnownTypes.isGeneral(type));
	}

	/**
	 * A map or a JSON tree takes any type. If an alias names a polymorphic supertype, the
	 * JSON names the class.
	 */
	private static boolean isOther(Class<?> type, Class<?> expected) {
		return !expected.isAssignableFrom(type) && !KnownTypes.isGeneral(expected) && !(type.isAssignableFrom(expected)
				&& (Modifier.isAbstract(type.getModifiers()) || hasTypeInfo(type)));
	}

	/**
	 * A JSON serializer writes a string in quotes. Other text has only inherited the
	 * header.
	 */
	private static Object readString(ConsumerRecord<?, ?> record, Type parameter, SentType sent, Reader reader) {
		boolean isJson = record.value() instanceof String text && text.startsWith("\"") && !sent.isDefault();
		return reader.read(record, isJson ? String.class : parameter, isJson);
	}

	/**
	 * For the parameter {@code Change<Trip>}, turns the subtype {@code Added} into
	 * {@code Added<Trip>}.
	 */
	private static Type withArgumentsOf(Type parameter, Class<?> subtype) {
		if (!(parameter instanceof ParameterizedType) || subtype.getTypeParameters().length == 0) {
			return subtype;
		}
		ResolvableType declared = ResolvableType.forType(parameter);
		List<Type> inherited = Stream.of(ResolvableType.forClass(subtype).as(declared.toClass()).getGenerics())
			.map(ResolvableType::getType)
			.toList();
		if (!inherited.containsAll(List.of(subtype.getTypeParameters()))) {
			// Only the mapper can relate the arguments.
			return parameter;
		}
		return ResolvableType
			.forClassWithGenerics(subtype,
					Stream.of(subtype.getTypeParameters())
						.map((variable) -> declared.getGeneric(inherited.indexOf(variable)))
						.toArray(ResolvableType[]::new))
			.getType();
	}

	/** Reads the value of a record as one type. */
	public interface Reader {

		/**
		 * Returns the payload.
		 * @param isSentType whether the record was sent as this type, so that even a
		 * string or a number is JSON
		 */
		Object read(ConsumerRecord<?, ?> record, Type type, boolean isSentType);

	}

}
