package io.queuestarter.listener;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.IsolationLevel;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpoint;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchInterceptor;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.listener.adapter.FilteringBatchMessageListenerAdapter;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueListener;
import io.queuestarter.browse.Spelling;
import io.queuestarter.delivery.IdentityRule;
import io.queuestarter.handler.AnsweringHandlerMethodFactory;
import io.queuestarter.handler.AttemptObserver;
import io.queuestarter.handler.BatchHandlerRunner;
import io.queuestarter.handler.HandlerRunner;
import io.queuestarter.handler.OnDemandMessageConverter;
import io.queuestarter.handler.RecordDecoder;
import io.queuestarter.handler.Surroundings;
import io.queuestarter.inbox.Inbox;
import io.queuestarter.queue.Queue;
import io.queuestarter.queue.QueueEngine;
import io.queuestarter.queue.QueueRuntime;
import io.queuestarter.queue.QueueSettings;
import io.queuestarter.queue.Queues;

/**
 * Creates the containers of {@link QueueListener} methods. Spring Kafka builds the
 * adapter that resolves arguments and calls the method. The container only polls; worker
 * threads call the adapter.
 */
public final class QueueListenerContainerFactory extends ConcurrentKafkaListenerContainerFactory<byte[], byte[]> {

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

	/** The queue whose container is being created; Spring Kafka creates one at a time. */
	private @Nullable Queue current;

	/** The lane handler whose container is being created. */
	private @Nullable LaneHandler currentLane;

	private final Map<String, Bound> bound = new HashMap<>();

	private final Map<LaneHandler, Object> laneAdapters = new HashMap<>();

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
		setRecordMessageConverter(this.converter);
	}

	@Override
	public void setRecordMessageConverter(RecordMessageConverter recordMessageConverter) {
		this.converter = recordMessageConverter;
		setBatchMessageConverter(new StrictBatchConverter(recordMessageConverter));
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
		QueueSettings queueSettings = this.settings.settingsOf(definition);
		QueueChecks checks = new QueueChecks(definition, endpoint, this.consumerFactory.getConfigurationProperties());
		String group = checks.group(queueSettings) + queueSettings.lanes().groupSuffix();
		checks.consumer(queueSettings);
		Queue queue = new Queue(queueSettings, group, checks.subscription(), checks.listenerProperties(), this.runtime);
		QueueChecks.inbox(queueSettings, definition.method());
		checks.priorities(queueSettings);
		checks.deadLetters(queueSettings, queue.topics().subscription());
		checks.sideTopics(queueSettings, queue.topics().subscription());
		checks.topicNames(queue);
		checks.sharing(queue, this.queues.all());
		methodEndpoint.setGroupId(group);
		methodEndpoint.setBatchListener(queueSettings.properties().batch() != null);
		prepare(methodEndpoint, definition.method());
		this.current = queue;
		try {
			ConcurrentMessageListenerContainer<byte[], byte[]> container = super.createListenerContainer(endpoint);
			bind(queue, definition.method(), container, endpoint.getConsumerProperties());
			this.queues.add(queue);
			this.laneAdapters.forEach(this::bindLane);
			return container;
		}
		finally {
			this.current = null;
		}
	}

	private ConcurrentMessageListenerContainer<byte[], byte[]> createLaneHandler(LaneHandler handler,
			MethodKafkaListenerEndpoint<?, ?> endpoint) {
		refuseLate(handler);
		endpoint.setGroupId(handler.id());
		endpoint.setBatchListener(QueueDefinition.takesBatch(handler.method()));
		prepare(endpoint, handler.method());
		this.currentLane = handler;
		try {
			ConcurrentMessageListenerContainer<byte[], byte[]> container = super.createListenerContainer(endpoint);
			Object adapter = adapterOf(container);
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
		Bound binding = this.bound.get(handler.queue());
		if (binding != null && binding.queue().isStarted()) {
			throw new QueueConfigurationException(
					handler.methodName() + " handles lane '" + handler.lane() + "' of queue '" + handler.queue()
							+ "', which already started without it and processes these records itself.",
					"Register its bean before the application starts.");
		}
	}

	private void prepare(MethodKafkaListenerEndpoint<?, ?> endpoint, Method method) {
		endpoint.setAckDiscarded(true);
		endpoint.setMessageHandlerMethodFactory(new AnsweringHandlerMethodFactory(this.handlerMethods));
		super.setRecordMessageConverter(LaterPayloadConverter.of(this.converter, method));
	}

	/**
	 * Queue and lane handler may be created in any order, but before the queue starts.
	 */
	private void bindLane(LaneHandler handler, Object adapter) {
		Bound queue = this.bound.get(handler.queue());
		if (queue != null) {
			queue.queue()
				.engines()
				.stream()
				.filter((engine) -> engine.lane().equals(handler.lane()))
				.forEach((engine) -> bind(engine, adapter, handler.method(), queue.decoders().get(), queue.queue()));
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

	private static Object adapterOf(ConcurrentMessageListenerContainer<byte[], byte[]> container) {
		Object adapter = Objects.requireNonNull(container.getContainerProperties().getMessageListener());
		if (adapter instanceof FilteringBatchMessageListenerAdapter) {
			throw new QueueConfigurationException(
					"'" + QueueListener.CONTAINER_FACTORY + "' has a RecordFilterStrategy, but queue '"
							+ container.getListenerId()
							+ "' takes batches; filtering would change the index of their records.",
					"Remove it and skip records in the handler.");
		}
		return adapter;
	}

	private void bind(Queue queue, Method method, ConcurrentMessageListenerContainer<byte[], byte[]> container,
			@Nullable Properties properties) {
		Object adapter = adapterOf(container);
		QueueConsumerFactory factory = new QueueConsumerFactory(this.consumerFactory, queue, this.isolationLevel);
		Bound binding = new Bound(queue, () -> factory.decoder(properties));
		this.bound.put(queue.id(), binding);
		queue.engines().forEach((engine) -> bind(engine, adapter, method, binding.decoders().get(), queue));
		queue.bind(container, factory.fetchMinBytes(properties));
	}

	@SuppressWarnings("unchecked")
	private void bind(QueueEngine engine, Object adapter, Method method, RecordDecoder decoder, Queue queue) {
		String id = queue.id();
		if (this.observer != null) {
			this.observer.prepare(adapter);
		}
		String part = queue.settings().inbox();
		IdentityRule identities = new IdentityRule(queue.group(), (part != null) ? part : IdentityRule.RECORD,
				queue.settings().lanes().isImplied(engine.lane()) ? "" : engine.lane());
		int isolation = QueueDefinition.isolationOf(method);
		Inbox own = (part != null) ? inbox(id) : null;
		Surroundings surroundings = new Surroundings(id, identities, this.mdc, this.observer);
		if (adapter instanceof BatchAcknowledgingConsumerAwareMessageListener<?, ?>) {
			var batches = (BatchAcknowledgingConsumerAwareMessageListener<Object, Object>) adapter;
			engine.runners()
				.bind(new BatchHandlerRunner(decoder,
						(own != null) ? own.guard(batches, identities, isolation) : batches, guard(id), engine.opener(),
						surroundings));
		}
		else {
			var records = (AcknowledgingConsumerAwareMessageListener<Object, Object>) adapter;
			engine.runners()
				.bind(new HandlerRunner(decoder, (own != null) ? own.guard(records, identities, isolation) : records,
						guard(id), engine.opener(), surroundings));
		}
	}

	private Inbox inbox(String queue) {
		Inbox created = this.inbox.get();
		if (created == null) {
			throw new QueueConfigurationException(
					"Queue '" + queue + "' has an inbox, but the application has no database.",
					"Add spring-boot-starter-jdbc or spring-boot-starter-data-jpa and a DataSource, or define a "
							+ "QueueInbox bean and a transaction manager.");
		}
		return created;
	}

	@Override
	protected ConcurrentMessageListenerContainer<byte[], byte[]> createContainerInstance(
			KafkaListenerEndpoint endpoint) {
		LaneHandler handler = this.currentLane;
		if (handler != null) {
			return new LaneHandlerContainer(new ContainerProperties(handler.queue()), () -> check(handler));
		}
		Queue queue = Objects.requireNonNull(this.current, "Only createListenerContainer creates queues");
		Collection<String> topics = endpoint.getTopics();
		ContainerProperties properties = (topics != null && !topics.isEmpty())
				? new ContainerProperties(queue.topics().subscription().toArray(new String[0]))
				: new ContainerProperties(queue.topics().sourcesOf(Objects.requireNonNull(endpoint.getTopicPattern())));
		return new QueueMessageListenerContainer(
				new QueueConsumerFactory(this.consumerFactory, queue, this.isolationLevel), properties, queue);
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

	private static Consumer<?, ?> guard(String id) {
		return (Consumer<?, ?>) Proxy.newProxyInstance(QueueListenerContainerFactory.class.getClassLoader(),
				new Class<?>[] { Consumer.class }, (proxy, method, args) -> {
					if (method.getDeclaringClass() == Object.class) {
						return switch (method.getName()) {
							case "equals" -> args != null && proxy == args[0];
							case "hashCode" -> System.identityHashCode(proxy);
							default -> "Consumer of queue '" + id + "', not available to handlers";
						};
					}
					throw new UnsupportedOperationException("Handlers of queue '" + id
							+ "' run outside the consumer thread and must not use the consumer");
				});
	}

	/**
	 * A queue whose method is bound to its lanes.
	 *
	 * @param queue the queue
	 * @param decoders creates record decoders; each engine has its own
	 */
	private record Bound(Queue queue, Supplier<RecordDecoder> decoders) {

	}

}
