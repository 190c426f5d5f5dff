package io.queuestarter.internal.spring.listener.container;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.config.KafkaListenerEndpoint;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import org.springframework.kafka.support.converter.RecordMessageConverter;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.cluster.ConsumerOverrides;
import io.queuestarter.internal.base.names.Spelling;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.spring.listener.BoundQueue;
import io.queuestarter.internal.spring.listener.Handler;
import io.queuestarter.internal.spring.listener.QueueBinding;
import io.queuestarter.internal.spring.listener.consumer.ApplicationBeans;
import io.queuestarter.internal.spring.listener.consumer.QueueConsumerFactory;
import io.queuestarter.internal.spring.listener.definition.ApplicationFactory;
import io.queuestarter.internal.spring.listener.definition.LaneHandler;
import io.queuestarter.internal.spring.listener.definition.MethodChecks;
import io.queuestarter.internal.spring.listener.definition.QueueChecks;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;
import io.queuestarter.internal.spring.listener.definition.QueueDefinitions;
import io.queuestarter.internal.spring.listener.definition.QueueSettingsSource;
import io.queuestarter.internal.spring.listener.definition.TopicNames;

/**
 * Creates and checks queues, and connects them to their containers and handlers. <em>Not
 * thread-safe</em>: Spring Kafka creates one container at a time.
 */
public final class QueueBuilder {

	private final ApplicationBeans.Source application;

	private final QueueDefinitions definitions;

	private final QueueSettingsSource settings;

	private final QueueRuntime runtime;

	private final Queues queues;

	private final Map<String, QueueBinding> bindings = new ConcurrentHashMap<>();

	private final Map<LaneHandler, Handler> laneAdapters = new HashMap<>();

	QueueBuilder(ApplicationBeans.Source application, QueueDefinitions definitions, QueueSettingsSource settings,
			QueueRuntime runtime, Queues queues) {
		this.application = application;
		this.definitions = definitions;
		this.settings = settings;
		this.runtime = runtime;
		this.queues = queues;
	}

	public QueueSettings settingsOf(QueueDefinition definition) {
		return this.settings.settingsOf(definition);
	}

	/**
	 * The application's beans for a queue, or the parts of the container factory that it
	 * names.
	 * @param definition {@code null} for the lane handler of an unknown queue
	 */
	ApplicationBeans beansOf(@Nullable QueueDefinition definition) {
		ApplicationFactory factory = (definition != null) ? definition.factory() : null;
		if (definition == null || factory == null) {
			return this.application.common();
		}
		ConsumerFactory<?, ?> consumers = factory.consumers();
		if (consumers == null) {
			throw new QueueConfigurationException("Container factory '" + factory.name() + "' of queue '"
					+ definition.id() + "' has no consumer factory.", "Call its setConsumerFactory.");
		}
		return this.application.with(consumers, factory.converter(definition.takesBatch()));
	}

	/**
	 * Creates and checks a queue, without registering it.
	 * @param others the queues whose groups and topics it must not conflict with
	 */
	Queue newQueue(QueueDefinition definition, MethodKafkaListenerEndpoint<?, ?> endpoint, QueueSettings queueSettings,
			ApplicationBeans beans, Collection<Queue> others) {
		if (endpoint.getTopicPattern() == null && endpoint.getTopics() != null) {
			endpoint.setTopics(TopicNames.of(endpoint.getTopics(), definition));
		}
		QueueChecks checks = new QueueChecks(definition, endpoint, beans.consumers().getConfigurationProperties());
		String configuredGroup = checks.resolveGroup(queueSettings);
		// The default group of a dead-letter listener begins with the group of its
		// queue, which already has the suffix for the served lanes.
		boolean hasLaneSuffix = definition.lettersOf() != null
				&& configuredGroup.startsWith(definition.lettersOf().group() + ".");
		String group = hasLaneSuffix ? configuredGroup : configuredGroup + queueSettings.lanes().groupSuffix();
		checks.checkConsumer(queueSettings);
		ConsumerOverrides overrides = new ConsumerOverrides(beans.isOwnFactory() ? beans.consumers() : null,
				checks.listenerProperties());
		Queue queue = this.queues
			.prepare(new Queue(queueSettings, group, checks.subscription(), overrides, this.runtime));
		try {
			definition.methods()
				.forEach((method) -> MethodChecks.check(method, queueSettings, this.application::isReactive));
			checks.checkPriorities(queueSettings);
			checks.checkDeadLetterTopics(queueSettings, queue.topics().subscription());
			checks.checkSideTopics(queueSettings, queue.topics().subscription());
			checks.checkTopicNames(queue);
			checks.checkSharedGroup(queue, others);
			if (!hasLaneSuffix) {
				checks.checkGroupName(configuredGroup, queue);
			}
			return queue;
		}
		catch (RuntimeException ex) {
			QueueControl.of(queue).discard();
			throw ex;
		}
	}

	/** Checks a queue against those that exist now, and prepares its consumers. */
	QueueConsumerFactory consumersOf(Queue queue, QueueDefinition definition, KafkaListenerEndpoint endpoint,
			ApplicationBeans beans) {
		QueueChecks checks = new QueueChecks(definition, endpoint, beans.consumers().getConfigurationProperties());
		checks.checkSharedGroup(queue, this.queues.all());
		checks.logSharedGroup(queue, this.queues.all());
		QueueConsumerFactory consumers = new QueueConsumerFactory(beans, queue, this.runtime,
				endpoint.getConsumerProperties());
		if (consumers.maySpread()) {
			this.runtime.spread().add(queue.id());
		}
		return consumers;
	}

	/** The properties of a new container, which have only its topics. */
	static ContainerProperties propertiesOf(Queue queue, KafkaListenerEndpoint endpoint) {
		Collection<String> topics = endpoint.getTopics();
		return (topics != null && !topics.isEmpty())
				? new ContainerProperties(queue.topics().subscription().toArray(new String[0]))
				: new ContainerProperties(queue.topics().sourcesOf(Objects.requireNonNull(endpoint.getTopicPattern())));
	}

	/**
	 * Registers a queue with its container, and binds the lane handlers that were created
	 * before it.
	 */
	void add(QueueBinding binding) {
		Queue queue = binding.queue();
		this.bindings.put(queue.id(), binding);
		queue.bind(binding.container(), binding.consumers().fetchMinBytes());
		this.queues.add(queue);
		this.laneAdapters.forEach((handler, adapter) -> {
			if (handler.queue().equals(queue.id())) {
				binding.bindLane(handler.lane(), adapter);
			}
		});
	}

	/**
	 * Adds a queue whose handler exists already: an adopted {@code @KafkaListener}, or a
	 * dead-letter listener.
	 * @param subscription its topics and consumer properties
	 * @param containers creates its container
	 */
	public <C extends QueueMessageListenerContainer> C addWithHandler(QueueDefinition definition,
			QueueSettings queueSettings, MethodKafkaListenerEndpoint<?, ?> subscription, ConsumerFactory<?, ?> factory,
			Handler handler, BiFunction<QueueConsumerFactory, ContainerProperties, C> containers) {
		// The handler brings its own converter. Pass a placeholder, because the built-in
		// converter would need a unique JSON mapper.
		ApplicationBeans beans = this.application.with(factory, new MessagingMessageConverter());
		Queue queue = newQueue(definition, subscription, queueSettings, beans, this.queues.all());
		try {
			QueueConsumerFactory consumers = consumersOf(queue, definition, subscription, beans);
			ContainerProperties properties = propertiesOf(queue, subscription);
			properties.setMessageListener(handler.adapter());
			C container = containers.apply(consumers, properties);
			add(new QueueBinding(consumers, container, handler, beans, null));
			this.definitions.add(definition);
			return container;
		}
		catch (RuntimeException | LinkageError ex) {
			QueueControl.of(queue).discard();
			throw ex;
		}
	}

	/** The binding of a queue that was added. Any thread may call this. */
	public QueueBinding bindingOf(String id) {
		return Objects.requireNonNull(this.bindings.get(id));
	}

	/**
	 * What a dead-letter listener needs to know about a queue.
	 * @param converter replaces the queue's converter, or {@code null}
	 */
	Optional<BoundQueue> find(String id, @Nullable RecordMessageConverter converter) {
		return Optional.ofNullable(this.bindings.get(id))
			.map((binding) -> binding.describe(converter, this.application));
	}

	/** The container of a queue, or null if it has none. Any thread may call this. */
	public @Nullable MessageListenerContainer containerOf(Queue queue) {
		QueueBinding binding = this.bindings.get(queue.id());
		// A queue that replaces another has the same id for a while.
		return (binding != null && binding.queue() == queue) ? binding.container() : null;
	}

	void remove(Queue queue) {
		if (containerOf(queue) != null) {
			Objects.requireNonNull(this.bindings.remove(queue.id())).close();
			this.queues.remove(queue);
		}
		else if (!queue.isClosed()) {
			QueueControl.of(queue).discard();
		}
		freeId(queue.id());
	}

	/** Forgets what is known of an id, unless a queue has it. */
	void freeId(String id) {
		if (!this.bindings.containsKey(id)) {
			this.definitions.remove(id);
			this.runtime.spread().remove(id);
		}
	}

	/**
	 * Binds a lane handler if its queue exists. Otherwise that happens when the queue is
	 * added, because the two may be created in any order. It is refused after its queue
	 * has started, because the queue's own method may have processed records of that lane
	 * already.
	 */
	void addLane(LaneHandler handler, Handler adapter) {
		QueueBinding binding = this.bindings.get(handler.queue());
		if (binding != null && binding.queue().isStarted()) {
			throw new QueueConfigurationException(
					handler.methodName() + " handles lane '" + handler.lane() + "' of queue '" + handler.queue()
							+ "', which already started without it and processes these records itself.",
					"Register its bean before the application starts.");
		}
		this.laneAdapters.put(handler, adapter);
		if (binding != null) {
			binding.bindLane(handler.lane(), adapter);
		}
	}

	/**
	 * Fails unless the queue and lane of a lane handler exist, and the method fits that
	 * queue. Called when the handler's container starts, because the queue may be created
	 * after the handler.
	 */
	void check(LaneHandler handler) {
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
		MethodChecks.check(handler.method(), queue.settings(), this.application::isReactive);
		if (handler.takesBatch() != (queue.settings().properties().batch() != null)) {
			throw new QueueConfigurationException(
					handler.methodName() + " and the method of queue '" + handler.queue()
							+ "' must both take a List, or both take one record.",
					"Change one of them, or give both the same 'batch'.");
		}
	}

	void close() {
		this.bindings.values().forEach(QueueBinding::close);
	}

}
