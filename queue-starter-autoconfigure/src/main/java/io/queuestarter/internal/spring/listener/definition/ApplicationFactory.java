package io.queuestarter.internal.spring.listener.definition;

import java.util.Optional;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.config.AbstractKafkaListenerContainerFactory;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.kafka.support.converter.BatchMessageConverter;
import org.springframework.kafka.support.converter.BatchMessagingMessageConverter;
import org.springframework.kafka.support.converter.RecordMessageConverter;

import io.queuestarter.internal.base.reflect.PrivateField;

/**
 * A listener container factory of the application, from which a queue takes its consumer
 * factory, converter, filter and interceptor. Most of these have no getter, so they are
 * read from private fields.
 *
 * @param name its name, for messages
 */
public record ApplicationFactory(String name, AbstractKafkaListenerContainerFactory<?, ?, ?> factory) {

	public @Nullable ConsumerFactory<?, ?> consumers() {
		return this.factory.getConsumerFactory();
	}

	public boolean isBatch() {
		return Boolean.TRUE.equals(this.factory.isBatchListener());
	}

	public boolean isAutoStartup() {
		return autoStartup().orElse(true);
	}

	/** Empty unless it is set on the factory. */
	public Optional<Boolean> autoStartup() {
		return Optional.ofNullable((Boolean) PrivateField.FACTORY_AUTO_STARTUP.of(this.factory));
	}

	/** The converter of a single record, or of each record in a batch. */
	public @Nullable RecordMessageConverter converter(boolean takesBatch) {
		RecordMessageConverter ofBatch = (takesBatch
				&& PrivateField.FACTORY_BATCH_CONVERTER.of(this.factory) instanceof BatchMessageConverter batches)
						? batches.getRecordMessageConverter() : null;
		return (ofBatch != null) ? ofBatch : (RecordMessageConverter) PrivateField.FACTORY_CONVERTER.of(this.factory);
	}

	/** A converter of whole batches that the application has written. */
	public @Nullable BatchMessageConverter customBatchConverter() {
		return (PrivateField.FACTORY_BATCH_CONVERTER.of(this.factory) instanceof BatchMessageConverter batches
				&& batches.getClass() != BatchMessagingMessageConverter.class) ? batches : null;
	}

	@SuppressWarnings("unchecked")
	public @Nullable RecordFilterStrategy<Object, Object> filter() {
		return (RecordFilterStrategy<Object, Object>) PrivateField.FACTORY_FILTER.of(this.factory);
	}

	@SuppressWarnings("unchecked")
	public @Nullable RecordInterceptor<Object, Object> interceptor() {
		return (RecordInterceptor<Object, Object>) PrivateField.FACTORY_INTERCEPTOR.of(this.factory);
	}

}
