package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Type;
import java.nio.charset.CharacterCodingException;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Bytes;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.Message;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.internal.base.context.Clones;

/**
 * Corrects or refuses values that one of Spring Kafka's JSON converters would silently
 * misread. A {@code StringDeserializer} replaces bytes that are not valid UTF-8, and the
 * converter's mapper may drop a misnamed field, or ignore what follows the first JSON
 * value.
 *
 * @since 0.1.0
 */
public final class StrictJsonConverter implements PortableConverter {

	private final RecordMessageConverter converter;

	private final boolean allowsTrailingText;

	/** Null if a subclass of the application reads the value. */
	private final @Nullable SpringJson json;

	private StrictJsonConverter(RecordMessageConverter converter, boolean allowsTrailingText) {
		this.converter = converter;
		this.allowsTrailingText = allowsTrailingText;
		this.json = SpringJson.of(ReflectionUtils.findMethod(converter.getClass(), "extractAndConvertValue",
				ConsumerRecord.class, Type.class));
	}

	/** Adds the check to a JSON converter, and returns any other converter unchanged. */
	public static RecordMessageConverter around(RecordMessageConverter converter, boolean allowsTrailingText) {
		for (Class<?> type = converter.getClass(); type != null; type = type.getSuperclass()) {
			// Compared by name, because each version of Jackson has its own converter
			// class.
			if (type.getName().endsWith("JsonMessageConverter")) {
				return new StrictJsonConverter(converter, allowsTrailingText);
			}
		}
		return converter;
	}

	@Override
	public Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Object acknowledgment, @Nullable Object consumer,
			@Nullable Type type) {
		return PortableConverter.call(this.converter, corrected(record, type), acknowledgment, consumer, type);
	}

	private ConsumerRecord<?, ?> corrected(ConsumerRecord<?, ?> record, @Nullable Type type) {
		byte[] sent;
		try {
			sent = bytesOf(record);
		}
		catch (CharacterCodingException ex) {
			throw new ConversionException(JsonReader.NOT_UTF8, record, ex);
		}
		if (sent == null || this.json == null) {
			return record;
		}
		if (!this.allowsTrailingText) {
			TrailingText.refuse("value", sent);
		}
		byte[] value = this.json.forConverter(this.converter, record, sent, type);
		return (value == sent) ? record : Clones.with(record, record.key(), value, record.headers());
	}

	@Override
	public Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Acknowledgment acknowledgment,
			@Nullable Consumer<?, ?> consumer, @Nullable Type type) {
		return toMessage(record, (Object) acknowledgment, (Object) consumer, type);
	}

	/** Returns null for a tombstone, or an object that a deserializer has created. */
	private static byte @Nullable [] bytesOf(ConsumerRecord<?, ?> record) throws CharacterCodingException {
		Object value = record.value();
		if (value instanceof Bytes bytes) {
			return bytes.get();
		}
		return (value instanceof String || value instanceof byte[]) ? ValueReader.bytesOf(value, record) : null;
	}

	@Override
	public ProducerRecord<?, ?> fromMessage(Message<?> message, @Nullable String topic) {
		return this.converter.fromMessage(message, topic);
	}

}
