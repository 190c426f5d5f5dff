package io.queuestarter.listener;

import java.lang.reflect.Type;
import java.util.List;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.converter.BatchMessagingMessageConverter;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.kafka.support.converter.RecordMessageConverter;

import io.queuestarter.handler.PortableConverter;

/**
 * Fails if any record of a batch cannot be converted, so that each record is retried
 * alone. Spring Kafka would pass {@code null} for it instead.
 */
final class StrictBatchConverter extends BatchMessagingMessageConverter {

	/** Null unless it knows the type of the elements by itself. */
	private final @Nullable RecordMessageConverter typed;

	StrictBatchConverter(RecordMessageConverter recordConverter, boolean knowsType) {
		super(recordConverter);
		this.typed = knowsType ? recordConverter : null;
	}

	/** Called if Spring Kafka has inferred no type, as for a {@code @Valid} list. */
	@Override
	protected Object extractAndConvertValue(ConsumerRecord<?, ?> record, Type type) {
		return (this.typed != null) ? PortableConverter.call(this.typed, record, null, null, null).getPayload()
				: super.extractAndConvertValue(record, type);
	}

	@Override
	protected @Nullable Object convert(ConsumerRecord<?, ?> record, Type type,
			List<ConversionException> conversionFailures) {
		Object payload = super.convert(record, type, conversionFailures);
		ConversionException failure = conversionFailures.get(conversionFailures.size() - 1);
		if (failure != null) {
			throw failure;
		}
		return payload;
	}

}
