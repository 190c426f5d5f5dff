package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.core.ResolvableType;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.convert.support.GenericConversionService;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaHeaderMapper;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.KafkaNull;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.kafka.support.converter.KafkaMessageHeaders;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.support.MessageBuilder;

import io.queuestarter.QueueContext;

/**
 * Converts records like Spring Kafka's {@link MessagingMessageConverter}, with two
 * differences.
 * <ul>
 * <li>If the handler takes an object, text and bytes are read as JSON or Protobuf. So
 * every queue can have its own payload type with the default deserializer.</li>
 * <li>Headers are mapped on first access, because most handlers only use the payload. A
 * header that cannot be mapped fails only handlers that read headers.</li>
 * </ul>
 * <em>Thread-safe.</em>
 */
public final class OnDemandMessageConverter extends MessagingMessageConverter implements PortableConverter {

	/** Header with the Java types of other headers, as JSON. */
	private static final String HEADER_TYPES = "spring_json_header_types";

	private final MessagingMessageConverter headerMapping = new MessagingMessageConverter();

	private final @Nullable JsonPayloads json;

	private final Supplier<ConversionService> converters;

	/**
	 * Creates a converter.
	 * @param json reads JSON; {@code null} if the application has no JSON mapper
	 */
	public OnDemandMessageConverter(@Nullable JsonPayloads json) {
		this(json, GenericConversionService::new);
	}

	/**
	 * Creates a converter that leaves values to other converters if they are not JSON.
	 * @param json reads JSON, or {@code null}
	 * @param converters the application's converters
	 */
	public OnDemandMessageConverter(@Nullable JsonPayloads json, Supplier<ConversionService> converters) {
		this.json = json;
		this.converters = converters;
	}

	@Override
	public void setHeaderMapper(KafkaHeaderMapper mapper) {
		super.setHeaderMapper(mapper);
		this.headerMapping.setHeaderMapper(mapper);
	}

	@Override
	public Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Object acknowledgment, @Nullable Object consumer,
			@Nullable Type type) {
		// Read both now: the group is known only on this thread, and a handler may change
		// the record's headers.
		String group = KafkaUtils.getConsumerGroupId();
		Header[] headers = record.headers().toArray();
		return MessageBuilder.createMessage(extractAndConvertValue(record, type),
				new OnDemandHeaders(() -> withGroup(group,
						PortableConverter
							.call(this.headerMapping, withHeaders(mappable(headers), record), acknowledgment, consumer,
									type)
							.getHeaders())));
	}

	@Override
	public Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Acknowledgment acknowledgment,
			@Nullable Consumer<?, ?> consumer, @Nullable Type type) {
		return toMessage(record, (Object) acknowledgment, (Object) consumer, type);
	}

	/**
	 * Drops a malformed list of header types. Spring Kafka would log it with a stack
	 * trace for each record, or fail the handler.
	 */
	private Header[] mappable(Header[] headers) {
		return Arrays.stream(headers)
			.filter((header) -> !header.key().equals(HEADER_TYPES) || isValidTypeMap(header.value()))
			.toArray(Header[]::new);
	}

	private boolean isValidTypeMap(byte @Nullable [] value) {
		if (value == null || this.json == null) {
			return value != null;
		}
		try {
			return this.json.read(value, Map.class) instanceof Map<?, ?> types
					&& types.values().stream().allMatch(String.class::isInstance);
		}
		catch (Exception ex) {
			return false;
		}
	}

	@Override
	protected Object extractAndConvertValue(ConsumerRecord<?, ?> record, @Nullable Type type) {
		Object value = record.value();
		if (value instanceof byte[] bytes && type instanceof Class<?> message && Protobufs.isGenerated(message)) {
			return fromProtobuf(bytes, message, record);
		}
		return (type != null && isJson(value, type)) ? fromJson(Objects.requireNonNull(value), type, record)
				: super.extractAndConvertValue(record, type);
	}

	/**
	 * Reads a Protobuf message. If the application has a converter for the class, the
	 * value is left to that converter. A value that looks like JSON is first tried with
	 * the JSON mapper, which may have a module for Protobuf.
	 */
	private Object fromProtobuf(byte[] bytes, Class<?> type, ConsumerRecord<?, ?> record) {
		if (this.converters.get().canConvert(byte[].class, type)) {
			return bytes;
		}
		if (this.converters.get().canConvert(String.class, type)) {
			return new String(bytes, StandardCharsets.UTF_8);
		}
		Object payload = (this.json != null && bytes.length > 0 && bytes[0] == '{') ? fromJson(bytes, type, record)
				: null;
		// Without such a module, Jackson ignores all fields and returns an empty
		// message.
		boolean isRead = payload != null && (bytes.length == "{}".length() || Protobufs.write(payload).length > 0);
		return (payload != null && isRead) ? payload : Protobufs.read(bytes, type);
	}

	private Object fromJson(Object value, Type type, ConsumerRecord<?, ?> record) {
		if (this.json == null) {
			return value;
		}
		JsonReader reader = new JsonReader(this.json);
		try {
			Object payload = reader.read(bytesOf(value, record), type);
			return (payload != null) ? payload : KafkaNull.INSTANCE;
		}
		catch (Exception ex) {
			if (this.converters.get().canConvert(value.getClass(), ResolvableType.forType(type).toClass())) {
				return value;
			}
			throw new ConversionException(reader.problem(ex, type, value), record, ex);
		}
	}

	private static byte[] bytesOf(Object value, ConsumerRecord<?, ?> record) throws CharacterCodingException {
		if (record instanceof TextRecord text) {
			return text.utf8();
		}
		return (value instanceof String text) ? text.getBytes(StandardCharsets.UTF_8) : (byte[]) value;
	}

	/**
	 * Whether to read a value as JSON: it is text or bytes, and the handler takes an
	 * object. Simple types such as numbers are left to Spring's conversion. The context
	 * and the headers are no payloads.
	 */
	private static boolean isJson(@Nullable Object value, Type type) {
		if (!(value instanceof String || value instanceof byte[])) {
			return false;
		}
		Class<?> raw = (type instanceof ParameterizedType parameterized) ? (Class<?>) parameterized.getRawType()
				: (type instanceof Class<?> plain) ? plain : Object.class;
		return !raw.isInstance(value) && !BeanUtils.isSimpleValueType(raw) && raw != byte[].class
				&& raw != QueueContext.class && raw != MessageHeaders.class;
	}

	private static <K, V> ConsumerRecord<K, V> withHeaders(Header[] headers, ConsumerRecord<K, V> record) {
		return new ConsumerRecord<>(record.topic(), record.partition(), record.offset(), record.timestamp(),
				record.timestampType(), record.serializedKeySize(), record.serializedValueSize(), record.key(),
				record.value(), new RecordHeaders(headers), record.leaderEpoch());
	}

	private static MessageHeaders withGroup(@Nullable String group, MessageHeaders headers) {
		if (group != null && headers instanceof KafkaMessageHeaders made) {
			made.getRawHeaders().put(KafkaHeaders.GROUP_ID, group);
		}
		return headers;
	}

}
