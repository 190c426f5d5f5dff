package io.queuestarter.internal.spring.listener.payload;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.List;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.converter.BatchMessagingMessageConverter;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.Message;

import io.queuestarter.internal.engine.handler.decode.ElementConverter;
import io.queuestarter.internal.engine.handler.decode.PortableConverter;
import io.queuestarter.internal.engine.handler.decode.UnreadableElementException;

/**
 * Fails if a record of a batch cannot be converted, and names that record. Spring Kafka
 * would pass {@code null} for it instead.
 */
public final class StrictBatchConverter extends BatchMessagingMessageConverter {

	private final RecordMessageConverter records;

	private final Class<?> element;

	/** The built-in converter also gets text that fits, because of its type header. */
	private final boolean isBuiltIn;

	public StrictBatchConverter(RecordMessageConverter records, Class<?> element, boolean isBuiltIn) {
		super(new Naming(records));
		this.isBuiltIn = isBuiltIn;
		this.records = new Naming(records);
		this.element = element;
	}

	/** Called if Spring Kafka has inferred no type, as for a {@code @Valid} list. */
	@Override
	protected Object extractAndConvertValue(ConsumerRecord<?, ?> record, Type type) {
		return (this.isBuiltIn || ElementConverter.isNeeded(record.value(), this.element))
				? PortableConverter.call(this.records, record, null, null, this.element).getPayload()
				: super.extractAndConvertValue(record, type);
	}

	/**
	 * The superclass would catch a failure, and log a stack trace that may quote the
	 * value. A converted record has a null in {@code conversionFailures}.
	 */
	@Override
	protected @Nullable Object convert(ConsumerRecord<?, ?> record, Type type,
			List<ConversionException> conversionFailures) {
		Type inferred = ((ParameterizedType) type).getActualTypeArguments()[0];
		Object payload = PortableConverter.call(this.records, record, null, null, inferred).getPayload();
		conversionFailures.add(null);
		return payload;
	}

	/** Spring Kafka also uses it directly, for a list of messages. */
	private record Naming(RecordMessageConverter converter) implements PortableConverter {

		@Override
		public Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Object acknowledgment,
				@Nullable Object consumer, @Nullable Type type) {
			return UnreadableElementException.naming(record,
					() -> PortableConverter.call(this.converter, record, acknowledgment, consumer, type));
		}

		@Override
		public Message<?> toMessage(ConsumerRecord<?, ?> record, @Nullable Acknowledgment acknowledgment,
				@Nullable Consumer<?, ?> consumer, @Nullable Type type) {
			return toMessage(record, (Object) acknowledgment, (Object) consumer, type);
		}

		@Override
		public ProducerRecord<?, ?> fromMessage(Message<?> message, @Nullable String topic) {
			return this.converter.fromMessage(message, topic);
		}

	}

}
