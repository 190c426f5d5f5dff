package io.queuestarter.internal.spring.listener;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Supplier;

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
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.base.names.Spelling;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.handler.AnsweringHandlerMethodFactory;
import io.queuestarter.internal.engine.handler.decode.OnDemandMessageConverter;
import io.queuestarter.internal.engine.handler.decode.PayloadValidation;
import io.queuestarter.internal.engine.handler.decode.Signature;
import io.queuestarter.internal.engine.handler.decode.TypedRecords;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;

/**
 * Creates the containers of {@link QueueListener} methods. Spring Kafka builds the
 * adapter that resolves arguments and calls the method. The container only polls; worker
 * threads call the adapter.
 */
public final class QueueListenerContainerFactory extends ConcurrentKafkaListenerContainerFactory<byte[], byte[]>
		implements DisposableBean {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueueListenerContainerFactory.class);

	private final SingletonSupplier<ApplicationBeans> application;

	private final QueueDefinitions definitions;

	private final QueueSettingsSource settings;

	private final QueueRuntime runtime;

	private final Queues queues;

	/** Replaces the converter of the application. */
	private @Nullable RecordMessageConverter converter;

	/** What was set here in vain, and is not logged yet. */
	private final Set<String> ignored = new ConcurrentSkipListSet<>();

	/** The queue whose container is being created; Spring Kafka creates one at a time. */
	private @Nullable QueueConsumerFactory current;

	/** The lane handler whose container is being created. */
	private @Nullable LaneHandler currentLane;

	private final Map<String, QueueBinding> bound = new HashMap<>();

	private final Map<LaneHandler, Handler> laneAdapters = new HashMap<>();

	/**
	 * Creates a factory.
	 * @param application looks up the beans of the application
	 * @param definitions annotated methods
	 * @param settings resolves the settings of a queue
	 * @param runtime resources shared by all queues
	 * @param queues registry to which new queues are added
	 */
	public QueueListenerContainerFactory(Supplier<ApplicationBeans> application, QueueDefinitions definitions,
			QueueSettingsSource settings, QueueRuntime runtime, Queues queues) {
		this.application = SingletonSupplier.of(application);
		this.definitions = definitions;
		this.settings = settings;
		this.runtime = runtime;
		this.queues = queues;
		// Only for code that reads it from every container factory. Each queue has its
		// own.
		setConsumerFactory(new DefaultKafkaConsumerFactory<>(Map.of()));
	}

	@Override
	public void setRecordMessageConverter(RecordMessageConverter recordMessageConverter) {
		this.converter = recordMessageConverter;
	}

	private RecordMessageConverter converter() {
		return (this.converter != null) ? this.converter : this.application.obtain().converter();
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
		Queue queue = (endpoint instanceof DraftEndpoint draft) ? draft.queue()
				: newQueue(definition, methodEndpoint, this.settings.settingsOf(definition), List.of());
		QueueChecks checks = checksOf(definition, endpoint);
		checks.sharing(queue, this.queues.all());
		checks.tellSharing(queue, this.queues.all());
		warnOfIgnored();
		methodEndpoint.setGroupId(queue.group());
		methodEndpoint.setBatchListener(queue.settings().properties().batch() != null);
		PayloadTypes types = prepare(methodEndpoint, definition.methods(), definition.takesBatch());
		QueueConsumerFactory consumers = new QueueConsumerFactory(this.application.obtain(), queue, this.runtime,
				endpoint.getConsumerProperties());
		this.current = consumers;
		try {
			ConcurrentMessageListenerContainer<byte[], byte[]> container = super.createListenerContainer(endpoint);
			this.bound.put(queue.id(), new QueueBinding(consumers, Handler.of(container, definition.methods(), types),
					this.application.obtain(), converter() instanceof OnDemandMessageConverter));
			queue.bind(container, consumers.fetchMinBytes());
			this.queues.add(queue);
			this.laneAdapters.forEach(this::bindLane);
			return container;
		}
		finally {
			this.current = null;
		}
	}

	private Queue newQueue(QueueDefinition definition, MethodKafkaListenerEndpoint<?, ?> endpoint,
			QueueSettings queueSettings, Collection<Queue> others) {
		if (endpoint.getTopicPattern() == null && endpoint.getTopics() != null) {
			endpoint.setTopics(TopicNames.of(endpoint.getTopics(), definition));
		}
		QueueChecks checks = checksOf(definition, endpoint);
		String group = checks.group(queueSettings, this.application.obtain().compatibility())
				+ queueSettings.lanes().groupSuffix();
		checks.consumer(queueSettings);
		Queue queue = this.queues
			.prepare(new Queue(queueSettings, group, checks.subscription(), checks.listenerProperties(), this.runtime));
		try {
			definition.methods().forEach((method) -> MethodChecks.check(method, queueSettings));
			checks.priorities(queueSettings);
			checks.deadLetters(queueSettings, queue.topics().subscription());
			checks.sideTopics(queueSettings, queue.topics().subscription());
			checks.topicNames(queue);
			checks.sharing(queue, others);
			return queue;
		}
		catch (RuntimeException ex) {
			QueueControl.of(queue).discard();
			throw ex;
		}
	}

	private QueueChecks checksOf(QueueDefinition definition, KafkaListenerEndpoint endpoint) {
		return new QueueChecks(definition, endpoint,
				this.application.obtain().consumers().getConfigurationProperties());
	}

	/**
	 * Checks a queue that has no method of the application, without disturbing any other.
	 * @param definition the queue
	 * @param queueSettings its settings
	 * @param others the queues that would run beside it
	 * @return its endpoint; register it with a handler, or discard its queue
	 */
	public DraftEndpoint draft(QueueDefinition definition, QueueSettings queueSettings, Collection<Queue> others) {
		return new DraftEndpoint(definition, (endpoint) -> newQueue(definition, endpoint, queueSettings, others));
	}

	/**
	 * Removes a queue whose container has stopped.
	 * @param queue the queue
	 */
	public synchronized void remove(Queue queue) {
		QueueBinding binding = this.bound.remove(queue.id());
		if (binding != null) {
			binding.close();
		}
		this.queues.remove(queue);
	}

	private ConcurrentMessageListenerContainer<byte[], byte[]> createLaneHandler(LaneHandler handler,
			MethodKafkaListenerEndpoint<?, ?> endpoint) {
		refuseLate(handler);
		endpoint.setGroupId(handler.id());
		endpoint.setBatchListener(handler.takesBatch());
		PayloadTypes types = prepare(endpoint, List.of(handler.method()), handler.takesBatch());
		this.currentLane = handler;
		try {
			ConcurrentMessageListenerContainer<byte[], byte[]> container = super.createListenerContainer(endpoint);
			Handler adapter = Handler.of(container, List.of(handler.method()), types);
			this.laneAdapters.put(handler, adapter);
			bindLane(handler, adapter);
			return container;
		}
		finally {
			this.currentLane = null;
		}
	}

	/** Until now the queue's own method would have processed its records. */
	private void refuseLate(LaneHandler handler) {
		QueueBinding binding = this.bound.get(handler.queue());
		if (binding != null && binding.queue().isStarted()) {
			throw new QueueConfigurationException(
					handler.methodName() + " handles lane '" + handler.lane() + "' of queue '" + handler.queue()
							+ "', which already started without it and processes these records itself.",
					"Register its bean before the application starts.");
		}
	}

	private PayloadTypes prepare(MethodKafkaListenerEndpoint<?, ?> endpoint, List<Method> methods, boolean takesBatch) {
		ApplicationBeans beans = this.application.obtain();
		Class<?> bean = AopProxyUtils.ultimateTargetClass(endpoint.getBean());
		Signature first = new Signature(methods.get(0), bean, takesBatch);
		PayloadTypes types = (endpoint instanceof MultiMethodKafkaListenerEndpoint) ? new HandlerClass(methods, bean)
				: new HandlerMethod(first, converter() instanceof OnDemandMessageConverter, beans.values());
		endpoint.setMessageHandlerMethodFactory(new AnsweringHandlerMethodFactory(beans.handlerMethods(),
				beans.transactions(),
				(method) -> TypedRecords.of(new Signature(method, bean, takesBatch), converter(), beans.values())));
		PayloadValidation validation = beans.validation();
		if (validation != null && endpoint instanceof MultiMethodKafkaListenerEndpoint<?, ?> several) {
			validation.addTo(several);
		}
		RecordMessageConverter records = PayloadConverter.of(converter(), types);
		super.setRecordMessageConverter(records);
		setBatchMessageConverter(new StrictBatchConverter(records, Signature.classOf(first.payload())));
		return types;
	}

	/**
	 * Queue and lane handler may be created in any order, but before the queue starts.
	 */
	private void bindLane(LaneHandler handler, Handler adapter) {
		QueueBinding queue = this.bound.get(handler.queue());
		if (queue != null) {
			queue.bindLane(handler.lane(), adapter);
		}
	}

	private void check(LaneHandler handler) {
		Queue queue = this.queues.find(handler.queue()).orElse(null);
		if (queue == null) {
			throw new QueueConfigurationException(
					handler.methodName() + " handles a lane of queue '" + handler.queue() + "', which does not exist.",
					"Use the 'id' of a @QueueListener: " + this.definitions.ids() + "."
							+ Spelling.suggestion(handler.queue(), this.definitions.ids()));
		}
		Set<String> lanes = queue.settings().lanes().rules().lanes();
		if (!queue.settings().lanes().rules().knows(handler.lane())) {
			throw new QueueConfigurationException(
					handler.methodName() + " handles lane '" + handler.lane() + "', which queue '" + handler.queue()
							+ "' does not have; its lanes are " + lanes + ".",
					"Use another lane, or add it to kafka-queue.listeners." + handler.queue() + ".lanes.named"
							+ ((lanes.size() == 1) ? " and set lanes.header." : ".")
							+ Spelling.suggestion(handler.lane(), lanes));
		}
		MethodChecks.check(handler.method(), queue.settings());
		if (handler.takesBatch() != (queue.settings().properties().batch() != null)) {
			throw new QueueConfigurationException(
					handler.methodName() + " and the method of queue '" + handler.queue()
							+ "' must both take a List, or both take one record.",
					"Change one of them, or give both the same 'batch'.");
		}
	}

	@Override
	protected ConcurrentMessageListenerContainer<byte[], byte[]> createContainerInstance(
			KafkaListenerEndpoint endpoint) {
		LaneHandler handler = this.currentLane;
		if (handler != null) {
			return new LaneHandlerContainer(new ContainerProperties(handler.queue()), () -> check(handler));
		}
		QueueConsumerFactory consumers = Objects.requireNonNull(this.current,
				"Only createListenerContainer creates queues");
		Queue queue = consumers.queue();
		Collection<String> topics = endpoint.getTopics();
		ContainerProperties properties = (topics != null && !topics.isEmpty())
				? new ContainerProperties(queue.topics().subscription().toArray(new String[0]))
				: new ContainerProperties(queue.topics().sourcesOf(Objects.requireNonNull(endpoint.getTopicPattern())));
		return new QueueMessageListenerContainer(consumers, properties, queue, this.runtime.threads());
	}

	/** All containers have stopped by now. */
	@Override
	public synchronized void destroy() {
		this.bound.values().forEach(QueueBinding::close);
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

	/** Libraries for tracing set these on every container factory. */
	private void warnOfIgnored() {
		if (!this.ignored.isEmpty()) {
			LOGGER.warn("Queues ignore the {} of '{}'. Use an aspect around the method, or the settings retry and dlq",
					String.join(" and ", this.ignored), QueueListener.CONTAINER_FACTORY);
			this.ignored.clear();
		}
	}

}
