package io.queuestarter.internal.spring.adopt;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.config.ConfigDef;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.kafka.config.AbstractKafkaListenerContainerFactory;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.ListenerExecutionFailedException;
import org.springframework.kafka.listener.adapter.BatchMessagingMessageListenerAdapter;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.spring.listener.consumer.ConsumerSettings;
import io.queuestarter.internal.spring.listener.definition.AdoptedListener;
import io.queuestarter.internal.spring.listener.definition.ApplicationFactory;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;

/**
 * Reads the settings of a {@code @KafkaListener} that is to run as a queue, from the
 * container that its own factory has built and customized. That container starts only if
 * the listener turns out to be unable to run as a queue.
 *
 * @param registration its endpoint
 * @param factoryProperties the properties that the code of its consumer factory adds
 */
record PlainListener(String id, Registration registration, ConcurrentMessageListenerContainer<?, ?> container,
		FactoryProperties factoryProperties) {

	PlainListener withFactoryProperties() {
		return new PlainListener(this.id, this.registration, this.container, FactoryProperties.of(this));
	}

	/** The consumer group; empty if the listener has none. */
	String group() {
		return Objects.toString(this.container.getGroupId(), "");
	}

	/**
	 * Reads a flag of the container's properties that older versions of Spring Kafka
	 * lack.
	 */
	boolean isOn(String flag) {
		BeanWrapper all = new BeanWrapperImpl(properties());
		return all.isReadableProperty(flag) && Boolean.TRUE.equals(all.getPropertyValue(flag));
	}

	ContainerProperties properties() {
		return this.container.getContainerProperties();
	}

	ConsumerFactory<?, ?> consumers() {
		return (ConsumerFactory<?, ?>) PrivateField.CONTAINER_CONSUMERS.required(this.container);
	}

	/**
	 * A value to compare with a later result. It changes when the consumer factory is
	 * refreshed, or gets other deserializer instances.
	 */
	List<Object> deserializerSources() {
		Object factory = PrivateField.targetOf(consumers());
		return (factory instanceof DefaultKafkaConsumerFactory)
				? List.of(factory, Optional.ofNullable(PrivateField.KEY_DESERIALIZERS.of(factory)),
						Optional.ofNullable(PrivateField.VALUE_DESERIALIZERS.of(factory)))
				: List.of(factory);
	}

	Object adapter() {
		return Objects.requireNonNull(properties().getMessageListener());
	}

	boolean hasUsableAdapter() {
		return adapter() instanceof AcknowledgingConsumerAwareMessageListener
				|| adapter() instanceof BatchAcknowledgingConsumerAwareMessageListener;
	}

	boolean takesBatch() {
		return adapter() instanceof BatchMessageListener;
	}

	/**
	 * Whether Spring Kafka passes each batch to the method as a list. It does not with a
	 * {@code BatchToRecordAdapter}, and a batch converter of the application may create
	 * any object.
	 */
	boolean getsLists() {
		Object inner = PrivateField.targetOf(adapter());
		while (inner instanceof DelegatingMessageListener<?> outer) {
			inner = outer.getDelegate();
		}
		return inner instanceof BatchMessagingMessageListenerAdapter && PrivateField.BATCH_TO_RECORD.of(inner) == null
				&& this.registration.ownFactory() instanceof AbstractKafkaListenerContainerFactory<?, ?, ?> factory
				&& new ApplicationFactory(this.id, factory).customBatchConverter() == null;
	}

	CommonErrorHandler errorHandler() {
		return Objects.requireNonNullElseGet(this.container.getCommonErrorHandler(), DefaultErrorHandler::new);
	}

	/** Its record or batch interceptor. */
	@Nullable Object interceptor() {
		return (takesBatch() ? PrivateField.CONTAINER_BATCH_INTERCEPTOR : PrivateField.CONTAINER_INTERCEPTOR)
			.of(this.container);
	}

	/** Whether the listener gets an acknowledgement. */
	boolean isManual() {
		return hasManualMode() || acknowledgesEach();
	}

	boolean hasManualMode() {
		return properties().getAckMode() == AckMode.MANUAL || properties().getAckMode() == AckMode.MANUAL_IMMEDIATE;
	}

	/** Whether its work may go on after its method has returned. */
	boolean mayFinishLater() {
		return acknowledgesEach() || this.registration.hasAsyncAnnotation();
	}

	/** Whether an acknowledgement covers its own record alone. */
	boolean acknowledgesEach() {
		return properties().isAsyncAcks() || this.registration.isAsync();
	}

	List<String> topics() {
		return Stream.ofNullable(properties().getTopics()).flatMap(Stream::of).map(String::valueOf).toList();
	}

	/**
	 * The consumer properties of the container, without auto-commit and without those
	 * that Spring Kafka ignores: the group, and the servers if the consumer factory
	 * supplies them.
	 */
	Properties overrides() {
		Properties given = properties().getKafkaConsumerProperties();
		Properties texts = new Properties();
		given.stringPropertyNames().forEach((name) -> texts.put(name, given.getProperty(name)));
		given.forEach((name, value) -> texts.put(name, text(value)));
		texts.remove(ConsumerConfig.GROUP_ID_CONFIG);
		texts.remove(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG);
		if (PrivateField.targetOf(consumers()) instanceof DefaultKafkaConsumerFactory
				&& PrivateField.SERVERS_SUPPLIER.of(consumers()) instanceof Supplier<?> servers
				&& servers.get() != null) {
			texts.remove(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG);
		}
		return texts;
	}

	/** The overrides, and what the code of its consumer factory adds. */
	private Properties allOverrides() {
		Properties all = overrides();
		all.putAll(this.factoryProperties.added());
		return all;
	}

	/** The effective value of a consumer property. */
	String property(String name) {
		return text(new ConsumerSettings(consumers().getConfigurationProperties(), allOverrides()).getOrDefault(name))
			.strip();
	}

	static String text(@Nullable Object value) {
		if (value instanceof Collection<?> list) {
			return list.stream().map(PlainListener::text).collect(Collectors.joining(","));
		}
		return (value instanceof Class<?> type) ? type.getName() : String.valueOf(value);
	}

	int intProperty(String name) {
		return (Integer) ConfigDef.parseType(name, property(name), ConfigDef.Type.INT);
	}

	QueueDefinition definition() {
		return new QueueDefinition(this.id, AnnotationUtils.synthesizeAnnotation(QueueListener.class),
				this.registration.methods(), this.registration.isClass() ? this.registration.type() : null, null,
				new AdoptedListener(group(), properties().getTopicPattern() != null, this.container.getConcurrency(),
						takesBatch(), intProperty(ConsumerConfig.MAX_POLL_RECORDS_CONFIG),
						Duration.ofMillis(intProperty(ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG))),
				null);
	}

	MethodKafkaListenerEndpoint<?, ?> subscription() {
		MethodKafkaListenerEndpoint<?, ?> subscription = new MethodKafkaListenerEndpoint<>();
		subscription.setTopics(topics().toArray(String[]::new));
		subscription.setTopicPattern(properties().getTopicPattern());
		subscription.setConsumerProperties(allOverrides());
		return subscription;
	}

	/** Adds the {@code listenerInfo} header, as Spring Kafka's container would. */
	void addInfo(ConsumerRecord<?, ?> record) {
		byte[] info = this.container.getListenerInfo();
		if (info != null) {
			record.headers().remove(KafkaHeaders.LISTENER_INFO).add(KafkaHeaders.LISTENER_INFO, info);
		}
	}

	/** Wraps an exception as Spring Kafka's container does for its error handler. */
	RuntimeException decorate(Exception error) {
		boolean isWrapped = error instanceof ListenerExecutionFailedException;
		return new ListenerExecutionFailedException(isWrapped ? String.valueOf(error.getMessage()) : "Listener failed",
				this.container.getGroupId(), isWrapped ? error.getCause() : error);
	}

}
