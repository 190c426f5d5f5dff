package io.queuestarter.internal.spring.listener.container;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpoint;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;
import org.springframework.kafka.config.MultiMethodKafkaListenerEndpoint;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.BatchInterceptor;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.kafka.support.converter.BatchMessageConverter;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.topics.FirstStartCheck;
import io.queuestarter.internal.engine.handler.AnsweringHandlerMethodFactory;
import io.queuestarter.internal.engine.handler.decode.OnDemandMessageConverter;
import io.queuestarter.internal.engine.handler.decode.PayloadValidation;
import io.queuestarter.internal.engine.handler.decode.PreparedMethod;
import io.queuestarter.internal.engine.handler.decode.Signature;
import io.queuestarter.internal.engine.handler.decode.SinglePayload;
import io.queuestarter.internal.engine.handler.decode.StrictJsonConverter;
import io.queuestarter.internal.engine.handler.decode.TypedRecords;
import io.queuestarter.internal.engine.handler.decode.type.TypeRule;
import io.queuestarter.internal.engine.handler.decode.type.TypeSettings;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.spring.listener.AnnotatedHandler;
import io.queuestarter.internal.spring.listener.BoundQueue;
import io.queuestarter.internal.spring.listener.Handler;
import io.queuestarter.internal.spring.listener.QueueBinding;
import io.queuestarter.internal.spring.listener.consumer.ApplicationBeans;
import io.queuestarter.internal.spring.listener.consumer.QueueConsumerFactory;
import io.queuestarter.internal.spring.listener.definition.ApplicationFactory;
import io.queuestarter.internal.spring.listener.definition.DraftEndpoint;
import io.queuestarter.internal.spring.listener.definition.LaneHandler;
import io.queuestarter.internal.spring.listener.definition.QueueChecks;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;
import io.queuestarter.internal.spring.listener.definition.QueueDefinitions;
import io.queuestarter.internal.spring.listener.definition.QueueSettingsSource;
import io.queuestarter.internal.spring.listener.payload.ClassPayloadTypes;
import io.queuestarter.internal.spring.listener.payload.MethodPayloadTypes;
import io.queuestarter.internal.spring.listener.payload.PayloadConverter;
import io.queuestarter.internal.spring.listener.payload.PayloadTypes;
import io.queuestarter.internal.spring.listener.payload.StrictBatchConverter;
import io.queuestarter.internal.spring.listener.payload.TombstoneRouter;

/**
 * Creates the containers of {@link QueueListener} methods. Spring Kafka builds the
 * adapter that resolves arguments and calls the method. The container only polls; worker
 * threads call the adapter.
 */
public final class QueueListenerContainerFactory extends ConcurrentKafkaListenerContainerFactory<byte[], byte[]>
		implements DisposableBean {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueueListenerContainerFactory.class);

	private final QueueBuilder builder;

	private final QueueDefinitions definitions;

	/** The value of {@code spring.kafka.listener.auto-startup}. */
	private final boolean listenersStart;

	private final FirstStartCheck firstStarts = new FirstStartCheck();

	/**
	 * The converter that was set on this factory, or null. It replaces the application's
	 * converter for the annotated queues that name no container factory.
	 */
	private @Nullable RecordMessageConverter converter;

	/**
	 * The interceptors and error handlers that were set on this factory, which queues
	 * ignore. Cleared after the warning.
	 */
	private final Set<String> ignored = new ConcurrentSkipListSet<>();

	/** The container that is being configured; Spring Kafka creates one at a time. */
	private @Nullable ConcurrentMessageListenerContainer<byte[], byte[]> current;

	public QueueListenerContainerFactory(ApplicationBeans.Source application, QueueDefinitions definitions,
			QueueSettingsSource settings, QueueRuntime runtime, Queues queues, boolean listenersStart) {
		this.builder = new QueueBuilder(application, definitions, settings, runtime, queues);
		this.definitions = definitions;
		this.listenersStart = listenersStart;
		// A placeholder for code that reads the consumer factory of every container
		// factory. Each queue has its own consumer factory.
		setConsumerFactory(new DefaultKafkaConsumerFactory<>(Map.of()));
	}

	@Override
	public void setRecordMessageConverter(RecordMessageConverter recordMessageConverter) {
		this.converter = recordMessageConverter;
	}

	public QueueBuilder builder() {
		return this.builder;
	}

	/** Finds a queue whose container was created. */
	public synchronized Optional<BoundQueue> find(String id) {
		QueueDefinition definition = this.definitions.find(id);
		boolean hasOwnFactory = definition != null && (definition.factory() != null || definition.adopted() != null);
		return this.builder.find(id, hasOwnFactory ? null : this.converter);
	}

	@Override
	public synchronized ConcurrentMessageListenerContainer<byte[], byte[]> createListenerContainer(
			KafkaListenerEndpoint endpoint) {
		LaneHandler laneHandler = this.definitions.findLaneHandler(endpoint.getId());
		if (laneHandler != null && endpoint instanceof MethodKafkaListenerEndpoint<?, ?> methodEndpoint) {
			return createLaneHandler(laneHandler, methodEndpoint);
		}
		QueueDefinition definition = this.definitions.find(endpoint.getId());
		if (definition == null || !(endpoint instanceof MethodKafkaListenerEndpoint<?, ?> methodEndpoint)) {
			throw new QueueConfigurationException(
					"Listener '" + endpoint.getId() + "' uses container factory '" + QueueListener.CONTAINER_FACTORY
							+ "' but is not a @QueueListener.",
					"Annotate the method with @QueueListener, or use another container factory. "
							+ "If a RetryTopicConfiguration has added this listener, exclude the topics of queues from it.");
		}
		Queue queue = (endpoint instanceof DraftEndpoint draft) ? draft.queue() : null;
		try {
			ApplicationBeans beans = this.builder.beansOf(definition);
			queue = (queue != null) ? queue : this.builder.newQueue(definition, methodEndpoint,
					this.builder.settingsOf(definition), beans, List.of());
			return createContainer(queue, definition, methodEndpoint, beans);
		}
		catch (RuntimeException | LinkageError ex) {
			// The application may go on, if it has added the queue while it runs.
			if (queue != null) {
				remove(queue);
			}
			this.builder.freeId(definition.id());
			throw ex;
		}
	}

	private ConcurrentMessageListenerContainer<byte[], byte[]> createContainer(Queue queue, QueueDefinition definition,
			MethodKafkaListenerEndpoint<?, ?> methodEndpoint, ApplicationBeans beans) {
		QueueConsumerFactory consumers = this.builder.consumersOf(queue, definition, methodEndpoint, beans);
		warnOfIgnored();
		boolean namesGroup = StringUtils.hasText(methodEndpoint.getGroupId())
				|| QueueChecks.hasGroupUnderId(queue.settings());
		methodEndpoint.setGroupId(queue.group());
		methodEndpoint.setBatchListener(queue.settings().properties().batch() != null);
		ApplicationFactory factory = definition.factory();
		if (factory != null) {
			copyFilter(factory, definition.annotation(), methodEndpoint);
		}
		if (methodEndpoint.getAutoStartup() == null) {
			methodEndpoint.setAutoStartup(startsAutomatically(factory));
		}
		boolean needsBytes = prepareConversion(methodEndpoint, definition.methods(), beans, factory,
				consumers::typeSettings);
		QueueMessageListenerContainer container = new QueueMessageListenerContainer(consumers,
				QueueBuilder.propertiesOf(queue, methodEndpoint));
		configure(container, methodEndpoint);
		Handler handler = AnnotatedHandler.of(container, definition.methods(), needsBytes);
		this.builder.add(new QueueBinding(consumers, container, handler, beans,
				(factory != null) ? factory.interceptor() : null));
		container.checkBeforeFirstStart(() -> this.firstStarts.check(queue, namesGroup));
		return container;
	}

	/** Lets Spring Kafka give a new container its adapter and this factory's settings. */
	private void configure(ConcurrentMessageListenerContainer<byte[], byte[]> container,
			KafkaListenerEndpoint endpoint) {
		this.current = container;
		try {
			super.createListenerContainer(endpoint);
		}
		finally {
			this.current = null;
		}
	}

	/**
	 * Creates and checks a queue that is defined by configuration or by code. Running
	 * queues are not affected.
	 * @param others the queues that would run beside it
	 * @return its endpoint; register it with a handler, or discard its queue
	 */
	public DraftEndpoint draft(QueueDefinition definition, QueueSettings queueSettings,
			Map<String, String> consumerProperties, Collection<Queue> others) {
		return new DraftEndpoint(definition, consumerProperties, (endpoint) -> this.builder.newQueue(definition,
				endpoint, queueSettings, this.builder.beansOf(definition), others));
	}

	/**
	 * Removes a queue whose container has stopped, or discards one that has none. Does
	 * nothing for a queue that is gone.
	 */
	public synchronized void remove(Queue queue) {
		this.builder.remove(queue);
	}

	private ConcurrentMessageListenerContainer<byte[], byte[]> createLaneHandler(LaneHandler handler,
			MethodKafkaListenerEndpoint<?, ?> endpoint) {
		endpoint.setGroupId(handler.id());
		endpoint.setBatchListener(handler.takesBatch());
		QueueDefinition queue = this.definitions.find(handler.queue());
		boolean needsBytes = prepareConversion(endpoint, List.of(handler.method()), this.builder.beansOf(queue),
				(queue != null) ? queue.factory() : null,
				() -> this.builder.bindingOf(handler.queue()).consumers().typeSettings());
		LaneHandlerContainer container = new LaneHandlerContainer(new ContainerProperties(handler.queue()),
				() -> this.builder.check(handler));
		configure(container, endpoint);
		this.builder.addLane(handler, AnnotatedHandler.of(container, List.of(handler.method()), needsBytes));
		return container;
	}

	private static void copyFilter(ApplicationFactory factory, QueueListener annotation,
			MethodKafkaListenerEndpoint<?, ?> endpoint) {
		RecordFilterStrategy<Object, Object> filter = factory.filter();
		if (filter != null && annotation.filter().isBlank()) {
			endpoint.setRecordFilterStrategy(filter);
		}
	}

	/**
	 * Whether a queue starts with the application, unless its annotation decides that.
	 * What is set on a factory comes before the property, and either factory can stop it.
	 * @param named the container factory that the queue names, or {@code null}
	 */
	public boolean startsAutomatically(@Nullable ApplicationFactory named) {
		return Stream
			.concat(Stream.ofNullable(named), Stream.of(new ApplicationFactory(QueueListener.CONTAINER_FACTORY, this)))
			.flatMap((factory) -> factory.autoStartup().stream())
			.reduce(Boolean::logicalAnd)
			.orElse(this.listenersStart);
	}

	/**
	 * Sets up the conversion of arguments.
	 * @param settings is not called before the first record, because a lane handler may
	 * be created before its queue
	 * @return whether the built-in converter needs the bytes of the payloads
	 */
	private boolean prepareConversion(MethodKafkaListenerEndpoint<?, ?> endpoint, List<Method> methods,
			ApplicationBeans beans, @Nullable ApplicationFactory factory, Supplier<TypeSettings> settings) {
		boolean takesBatch = endpoint.isBatchListener();
		Class<?> bean = AopProxyUtils.ultimateTargetClass(endpoint.getBean());
		Supplier<TypeRule> rule = SingletonSupplier.of(() -> new TypeRule(settings.get(),
				methods.stream().map((method) -> new Signature(method, bean, takesBatch).valueType()).toList(),
				false))::obtain;
		RecordMessageConverter chosen = OnDemandMessageConverter.withRule(
				(this.converter != null && factory == null)
						? StrictJsonConverter.around(this.converter, beans.allowsTrailingText()) : beans.converter(),
				rule);
		boolean isBuiltIn = chosen instanceof OnDemandMessageConverter;
		Signature first = new Signature(methods.get(0), bean, takesBatch);
		PayloadTypes types = (endpoint instanceof MultiMethodKafkaListenerEndpoint)
				? new ClassPayloadTypes(methods, bean, rule, beans.values())
				: new MethodPayloadTypes(first, isBuiltIn, beans.values());
		BatchMessageConverter custom = (factory != null) ? factory.customBatchConverter() : null;
		MessageHandlerMethodFactory answering = new AnsweringHandlerMethodFactory(beans.handlerMethods(),
				beans.transactions());
		// The application's own batch converter may drop or reorder records.
		MessageHandlerMethodFactory invokers = (target, method) -> {
			Signature signature = new Signature(method, bean, takesBatch);
			return new PreparedMethod(answering.createInvocableHandlerMethod(target, method),
					TypedRecords.of(signature, chosen, beans.values()), SinglePayload.of(signature, beans.values()),
					beans.validation(), takesBatch && custom == null);
		};
		if (types instanceof ClassPayloadTypes ofClass && ofClass.routesTombstones()) {
			invokers = TombstoneRouter.addTo((MultiMethodKafkaListenerEndpoint<?, ?>) endpoint, ofClass, invokers);
		}
		endpoint.setMessageHandlerMethodFactory(invokers);
		PayloadValidation validation = beans.validation();
		if (validation != null && endpoint instanceof MultiMethodKafkaListenerEndpoint<?, ?> several) {
			validation.addTo(several);
		}
		RecordMessageConverter records = PayloadConverter.of(chosen, types);
		super.setRecordMessageConverter(records);
		setBatchMessageConverter((custom != null) ? custom
				: new StrictBatchConverter(records, Signature.classOf(first.payload()), isBuiltIn));
		return types.areBinary() && isBuiltIn;
	}

	@Override
	protected ConcurrentMessageListenerContainer<byte[], byte[]> createContainerInstance(
			KafkaListenerEndpoint endpoint) {
		return Objects.requireNonNull(this.current, "Only createListenerContainer creates queues");
	}

	/** Closes the deserializers and interceptors. All containers have stopped by now. */
	@Override
	public synchronized void destroy() {
		this.builder.close();
	}

	@Override
	public void setRecordInterceptor(RecordInterceptor<byte[], byte[]> recordInterceptor) {
		this.ignored.add("RecordInterceptor");
	}

	@Override
	public void setBatchInterceptor(BatchInterceptor<byte[], byte[]> batchInterceptor) {
		this.ignored.add("BatchInterceptor");
	}

	@Override
	public void setCommonErrorHandler(CommonErrorHandler commonErrorHandler) {
		this.ignored.add("CommonErrorHandler");
	}

	/**
	 * Only warns, because tracing libraries set interceptors on every container factory.
	 */
	private void warnOfIgnored() {
		if (!this.ignored.isEmpty()) {
			LOGGER.warn("Queues ignore the {} of '{}'. Use an aspect around the method, or the settings retry and dlq",
					String.join(" and ", this.ignored), QueueListener.CONTAINER_FACTORY);
			this.ignored.clear();
		}
	}

}
