package io.queuestarter.listener;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

import org.apache.kafka.common.IsolationLevel;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpoint;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;
import org.springframework.kafka.config.MultiMethodKafkaListenerEndpoint;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.listener.BatchInterceptor;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueListener;
import io.queuestarter.browse.Spelling;
import io.queuestarter.handler.AnsweringHandlerMethodFactory;
import io.queuestarter.handler.AttemptObserver;
import io.queuestarter.handler.OnDemandMessageConverter;
import io.queuestarter.handler.SendTransactions;
import io.queuestarter.inbox.Inbox;
import io.queuestarter.queue.Queue;
import io.queuestarter.queue.QueueRuntime;
import io.queuestarter.queue.QueueSettings;
import io.queuestarter.queue.Queues;

/**
 * Creates the containers of {@link QueueListener} methods. Spring Kafka builds the
 * adapter that resolves arguments and calls the method. The container only polls; worker
 * threads call the adapter.
 */
public final class QueueListenerContainerFactory extends ConcurrentKafkaListenerContainerFactory<byte[], byte[]>
		implements DisposableBean {

	private final ConsumerFactory<?, ?> consumerFactory;

	private final QueueDefinitions definitions;

	private final QueueSettingsSource settings;

	private final QueueRuntime runtime;

	private final Queues queues;

	private final MessageHandlerMethodFactory handlerMethods;

	private RecordMessageConverter converter = new OnDemandMessageConverter(null);

	private boolean mdc = true;

	private String isolationLevel = IsolationLevel.READ_COMMITTED.toString();

	private @Nullable AttemptObserver observer;

	private Supplier<@Nullable Inbox> inbox = () -> null;

	private Supplier<@Nullable SendTransactions> transactions = () -> null;

	/** The queue whose container is being created; Spring Kafka creates one at a time. */
	private @Nullable QueueConsumerFactory current;

	/** The lane handler whose container is being created. */
	private @Nullable LaneHandler currentLane;

	private final Map<String, QueueBinding> bound = new HashMap<>();

	private final Map<LaneHandler, Handler> laneAdapters = new HashMap<>();

	/**
	 * Creates a factory.
	 * @param consumerFactory the application's consumer factory
	 * @param definitions annotated methods
	 * @param settings resolves the settings of a queue
	 * @param runtime resources shared by all queues
	 * @param queues registry to which new queues are added
	 * @param handlerMethods creates methods that resolve their arguments as Spring Kafka
	 * does
	 */
	public QueueListenerContainerFactory(ConsumerFactory<?, ?> consumerFactory, QueueDefinitions definitions,
			QueueSettingsSource settings, QueueRuntime runtime, Queues queues,
			MessageHandlerMethodFactory handlerMethods) {
		this.consumerFactory = consumerFactory;
		this.definitions = definitions;
		this.settings = settings;
		this.runtime = runtime;
		this.queues = queues;
		this.handlerMethods = handlerMethods;
	}

	@Override
	public void setRecordMessageConverter(RecordMessageConverter recordMessageConverter) {
		this.converter = recordMessageConverter;
	}

	/**
	 * Whether the MDC identifies the record being processed.
	 * @param enabled {@code false} to leave the MDC unchanged; default {@code true}
	 */
	public void setMdc(boolean enabled) {
		this.mdc = enabled;
	}

	/**
	 * Sets the {@code isolation.level} of queues whose annotation has none.
	 * @param level the level; default {@code read_committed}
	 */
	public void setIsolationLevel(String level) {
		this.isolationLevel = level;
	}

	/**
	 * Sets the observer of attempts.
	 * @param attemptObserver the observer
	 */
	public void setAttemptObserver(AttemptObserver attemptObserver) {
		this.observer = attemptObserver;
	}

	/**
	 * Sets the inbox.
	 * @param supplier creates the inbox; called only for queues that have one
	 */
	public void setInbox(Supplier<@Nullable Inbox> supplier) {
		this.inbox = supplier;
	}

	/**
	 * Lets handlers send in Kafka transactions.
	 * @param supplier returns the producers of the application's transaction manager for
	 * Kafka, or {@code null} if it has none
	 */
	public void setTransactions(Supplier<@Nullable ProducerFactory<?, ?>> supplier) {
		SingletonSupplier<Optional<SendTransactions>> once = SingletonSupplier
			.of(() -> Optional.ofNullable(supplier.get()).map(SendTransactions::new));
		this.transactions = () -> once.obtain().orElse(null);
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
					"Annotate the method with @QueueListener, or use another container factory.");
		}
		Queue queue = (endpoint instanceof DraftEndpoint draft) ? draft.queue()
				: newQueue(definition, methodEndpoint, this.settings.settingsOf(definition), List.of());
		QueueChecks checks = checksOf(definition, endpoint);
		checks.sharing(queue, this.queues.all());
		checks.tellSharing(queue, this.queues.all());
		methodEndpoint.setGroupId(queue.group());
		methodEndpoint.setBatchListener(queue.settings().properties().batch() != null);
		PayloadTypes types = prepare(methodEndpoint, definition.methods());
		QueueConsumerFactory consumers = new QueueConsumerFactory(this.consumerFactory, queue, this.runtime,
				this.isolationLevel, endpoint.getConsumerProperties());
		this.current = consumers;
		try {
			ConcurrentMessageListenerContainer<byte[], byte[]> container = super.createListenerContainer(endpoint);
			this.bound.put(queue.id(),
					new QueueBinding(consumers, Handler.of(container, definition.methods(), types),
							new QueueBinding.Options(this.converter instanceof OnDemandMessageConverter, this.mdc,
									this.observer, this.inbox)));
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
		String group = checks.group(queueSettings) + queueSettings.lanes().groupSuffix();
		checks.consumer(queueSettings);
		Queue queue = new Queue(queueSettings, group, checks.subscription(), checks.listenerProperties(), this.runtime);
		try {
			definition.methods().forEach((method) -> QueueChecks.inbox(queueSettings, method));
			checks.priorities(queueSettings);
			checks.deadLetters(queueSettings, queue.topics().subscription());
			checks.sideTopics(queueSettings, queue.topics().subscription());
			checks.topicNames(queue);
			checks.sharing(queue, others);
			return queue;
		}
		catch (RuntimeException ex) {
			queue.discard();
			throw ex;
		}
	}

	private QueueChecks checksOf(QueueDefinition definition, KafkaListenerEndpoint endpoint) {
		return new QueueChecks(definition, endpoint, this.consumerFactory.getConfigurationProperties());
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
		endpoint.setBatchListener(QueueDefinition.takesBatch(handler.method()));
		PayloadTypes types = prepare(endpoint, List.of(handler.method()));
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

	private PayloadTypes prepare(MethodKafkaListenerEndpoint<?, ?> endpoint, List<Method> methods) {
		Class<?> bean = AopProxyUtils.ultimateTargetClass(endpoint.getBean());
		PayloadTypes types = (endpoint instanceof MultiMethodKafkaListenerEndpoint) ? new HandlerClass(methods, bean)
				: new HandlerMethod(methods.get(0), bean);
		endpoint.setMessageHandlerMethodFactory(
				new AnsweringHandlerMethodFactory(this.handlerMethods, this.transactions.get()));
		RecordMessageConverter records = PayloadConverter.of(this.converter, types);
		super.setRecordMessageConverter(records);
		setBatchMessageConverter(new StrictBatchConverter(records));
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
		QueueChecks.inbox(queue.settings(), handler.method());
		if (QueueDefinition.takesBatch(handler.method()) != (queue.settings().properties().batch() != null)) {
			throw new QueueConfigurationException(handler.methodName() + " and the method of queue '" + handler.queue()
					+ "' must both take a List, or both take one record.", "Change one of them.");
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
		throw refused("a RecordInterceptor");
	}

	@Override
	public void setBatchInterceptor(BatchInterceptor<byte[], byte[]> batchInterceptor) {
		throw refused("a BatchInterceptor");
	}

	@Override
	public void setCommonErrorHandler(CommonErrorHandler commonErrorHandler) {
		throw refused("a CommonErrorHandler");
	}

	private static QueueConfigurationException refused(String what) {
		return new QueueConfigurationException(
				"'" + QueueListener.CONTAINER_FACTORY + "' has " + what + ", which queues do not support.",
				"Remove it; kafka-queue.*.retry and kafka-queue.*.dlq configure what happens to failed records.");
	}

}
