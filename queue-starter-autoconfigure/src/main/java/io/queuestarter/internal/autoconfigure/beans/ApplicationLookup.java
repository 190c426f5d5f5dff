package io.queuestarter.internal.autoconfigure.beans;

import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.env.Environment;
import org.springframework.format.support.FormattingConversionService;
import org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.kafka.transaction.KafkaAwareTransactionManager;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.engine.handler.AttemptObserver;
import io.queuestarter.internal.engine.handler.SendTransactionLimiter;
import io.queuestarter.internal.engine.handler.decode.ElementConverter;
import io.queuestarter.internal.engine.handler.decode.JsonPayloads;
import io.queuestarter.internal.engine.handler.decode.OnDemandMessageConverter;
import io.queuestarter.internal.engine.handler.decode.PayloadValidation;
import io.queuestarter.internal.engine.handler.decode.StrictJsonConverter;
import io.queuestarter.internal.engine.handler.decode.TypedHeaders;
import io.queuestarter.internal.spring.inbox.Inbox;
import io.queuestarter.internal.spring.listener.consumer.ApplicationBeans;

/**
 * Finds the application's beans that queues use, such as its consumer factory and message
 * converter. They are looked up only when a queue needs them. So an application without
 * queues may have any number of each, and a listener's own class may define them.
 * <em>Thread-safe.</em>
 */
public final class ApplicationLookup implements ApplicationBeans.Source {

	private final ListableBeanFactory beans;

	private final ObjectProvider<ConsumerFactory<?, ?>> consumerFactories;

	private final SingletonSupplier<ConsumerFactory<?, ?>> consumers;

	private final SingletonSupplier<Optional<ProducerFactory<?, ?>>> producers;

	/** The beans for queues that name no container factory of their own. */
	private final SingletonSupplier<ApplicationBeans> common;

	private final KafkaQueueProperties properties;

	private final Environment environment;

	private final ObjectProvider<RecordMessageConverter> messageConverters;

	/**
	 * Takes providers beside the bean factory, because only injected providers leave out
	 * beans with {@code defaultCandidate = false}.
	 * @param beans the application's beans
	 * @param consumers its consumer factories
	 * @param producers its producer factories
	 * @param messageConverters its converters of records
	 * @param properties the settings of all queues
	 * @param environment its other settings
	 */
	public ApplicationLookup(ListableBeanFactory beans, ObjectProvider<ConsumerFactory<?, ?>> consumers,
			ObjectProvider<ProducerFactory<?, ?>> producers, ObjectProvider<RecordMessageConverter> messageConverters,
			KafkaQueueProperties properties, Environment environment) {
		this.messageConverters = messageConverters;
		this.beans = beans;
		this.properties = properties;
		this.environment = environment;
		this.consumerFactories = consumers;
		this.consumers = SingletonSupplier.of(() -> required(consumers, "Queues need a ConsumerFactory bean"));
		this.producers = SingletonSupplier.of(() -> Optional.ofNullable(producers.getIfUnique()));
		this.common = SingletonSupplier.of(() -> with(this.consumers.obtain(), converterBean()));
	}

	public Map<String, Object> consumerProperties() {
		return this.consumers.obtain().getConfigurationProperties();
	}

	public Map<String, Object> producerProperties() {
		return this.producers.obtain().map(ProducerFactory::getConfigurationProperties).orElseGet(Map::of);
	}

	public @Nullable RecordMessageConverter converterBean() {
		return this.messageConverters.getIfUnique();
	}

	@Override
	public boolean isReactive(String qualifier) {
		if (!qualifier.isEmpty()) {
			return BeanFactoryAnnotationUtils.qualifiedBeansOfType(this.beans, TransactionManager.class, qualifier)
				.values()
				.stream()
				.anyMatch(ReactiveTransactionManager.class::isInstance);
		}
		TransactionManager usual = this.beans.getBeanProvider(TransactionManager.class).getIfUnique();
		// Among several managers, a configurer or a qualifier of the class chooses.
		return (usual != null) ? usual instanceof ReactiveTransactionManager
				: this.beans.getBeanNamesForType(ReactiveTransactionManager.class).length > 0;
	}

	@Override
	public ApplicationBeans common() {
		return this.common.obtain();
	}

	/**
	 * Collects the beans for a queue with this consumer factory and converter. If the
	 * application has a Kafka transaction manager, the sends of each handler call form
	 * one transaction, unless {@code compatibility.send-transaction} is false.
	 */
	@Override
	public ApplicationBeans with(ConsumerFactory<?, ?> factory, @Nullable RecordMessageConverter customConverter) {
		// Look up the producer factory now, because background threads must not create
		// beans.
		this.producers.obtain();
		boolean isCommon = this.consumerFactories.getIfUnique() != null && factory.equals(this.consumers.obtain());
		KafkaAwareTransactionManager<?, ?> manager = this.properties.compatibility().sendTransaction()
				? unique(KafkaAwareTransactionManager.class) : null;
		Supplier<ConversionService> converters = SingletonSupplier.of(this::converters)::obtain;
		RecordMessageConverter converter = (customConverter != null) ? customConverter
				: new OnDemandMessageConverter(unique(JsonPayloads.class), converters);
		boolean allowsTrailingText = JacksonSettings.allowsTrailingText(this.environment);
		return new ApplicationBeans(factory, !isCommon,
				QueueIsolation.of(factory.getConfigurationProperties(), this.environment), handlerMethods(converters),
				unique(PayloadValidation.class), StrictJsonConverter.around(converter, allowsTrailingText),
				new ElementConverter(converters),
				(manager != null) ? new SendTransactionLimiter(manager.getProducerFactory()) : null,
				unique(AttemptObserver.class), this.beans.getBeanProvider(Inbox.class)::getIfAvailable,
				this.properties.mdc().enabled(), this::producerProperties, allowsTrailingText);
	}

	private MessageHandlerMethodFactory handlerMethods(Supplier<ConversionService> converters) {
		MessageHandlerMethodFactory methods = this.beans.getBean(KafkaListenerAnnotationBeanPostProcessor.class)
			.getMessageHandlerMethodFactory();
		PayloadValidation validation = unique(PayloadValidation.class);
		return (bean, method) -> {
			InvocableHandlerMethod handler = TypedHeaders.addTo(methods.createInvocableHandlerMethod(bean, method),
					converters, () -> unique(JsonPayloads.class));
			return (validation != null) ? validation.addTo(handler) : handler;
		};
	}

	@Override
	public ConversionService converters() {
		FormattingConversionService converters = new FormattingConversionService();
		ApplicationConversionService.addBeans(converters, this.beans);
		return converters;
	}

	private <T> @Nullable T unique(Class<T> type) {
		return this.beans.getBeanProvider(type).getIfUnique();
	}

	/**
	 * Returns the only or the primary bean, or else fails startup.
	 * @param <T> the type of the bean
	 * @param candidates the beans of that type
	 * @param need beginning of the error message, such as "Queues need a ConsumerFactory
	 * bean"
	 * @return the chosen bean
	 */
	public static <T> T required(ObjectProvider<T> candidates, String need) {
		T bean = candidates.getIfUnique();
		if (bean == null) {
			long count = candidates.stream().count();
			throw (count == 0) ? new QueueConfigurationException(need + ", but there is none.", "Define one.")
					: new QueueConfigurationException(need + ", but there are several and none is @Primary.",
							"Mark one of the " + count + " as @Primary.");
		}
		return bean;
	}

}
