package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.convert.support.GenericConversionService;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaHeaderMapper;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.kafka.support.converter.KafkaMessageHeaders;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.support.MessageBuilder;

import io.queuestarter.internal.base.context.Clones;
import io.queuestarter.internal.engine.handler.decode.type.TypeRule;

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

	private final ValueReader values;

	private final @Nullable Supplier<TypeRule> rule;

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
		this(new ValueReader(json, converters), null);
	}

	private OnDemandMessageConverter(ValueReader values, @Nullable Supplier<TypeRule> rule) {
		this.values = values;
		this.rule = rule;
	}

	/**
	 * Returns the converter for one handler. A converter of the application stays as it
	 * is, because it has its own rules for type headers.
	 */
	public static RecordMessageConverter withRule(RecordMessageConverter converter, Supplier<TypeRule> rule) {
		return (converter instanceof OnDemandMessageConverter builtIn)
				? new OnDemandMessageConverter(builtIn.values, rule) : converter;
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
		JsonPayloads json = this.values.json();
		if (value == null || json == null) {
			return value != null;
		}
		try {
			return json.read(value, Map.class) instanceof Map<?, ?> types
					&& types.values().stream().allMatch(String.class::isInstance);
		}
		catch (Exception ex) {
			return false;
		}
	}

	@Override
	protected Object extractAndConvertValue(ConsumerRecord<?, ?> record, @Nullable Type type) {
		if (type == null || !(record.value() instanceof String || record.value() instanceof byte[])) {
			return super.extractAndConvertValue(record, type);
		}
		return (this.rule != null) ? this.rule.get().read(record, type, this.values)
				: this.values.read(record, type, false);
	}

	private static <K, V> ConsumerRecord<K, V> withHeaders(Header[] headers, ConsumerRecord<K, V> record) {
		return Clones.with(record, record.key(), record.value(), new RecordHeaders(headers));
	}

	private static MessageHeaders withGroup(@Nullable String group, MessageHeaders headers) {
		if (group != null && headers instanceof KafkaMessageHeaders made) {
			made.getRawHeaders().put(KafkaHeaders.GROUP_ID, group);
		}
		return headers;
	}

}
