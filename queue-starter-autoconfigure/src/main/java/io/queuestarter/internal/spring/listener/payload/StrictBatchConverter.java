package io.queuestarter.internal.spring.listener.payload;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.List;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.converter.BatchMessagingMessageConverter;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.kafka.support.converter.RecordMessageConverter;

import io.queuestarter.internal.engine.handler.decode.ElementConverter;
import io.queuestarter.internal.engine.handler.decode.PortableConverter;

/**
 * Fails if any record of a batch cannot be converted, so that each record is retried
 * alone. Spring Kafka would pass {@code null} for it instead.
 */
public final class StrictBatchConverter extends BatchMessagingMessageConverter {

	private final RecordMessageConverter records;

	private final Class<?> element;

	/** The built-in converter also gets text that fits, because of its type header. */
	private final boolean isBuiltIn;

	public StrictBatchConverter(RecordMessageConverter records, Class<?> element, boolean isBuiltIn) {
		super(records);
		this.isBuiltIn = isBuiltIn;
		this.records = records;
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

}
