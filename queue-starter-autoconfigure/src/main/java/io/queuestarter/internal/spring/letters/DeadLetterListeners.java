package io.queuestarter.internal.spring.letters;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.kafka.config.KafkaListenerConfigUtils;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;
import org.springframework.kafka.event.ConsumerStartedEvent;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.base.names.Spelling;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueTopics;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.spring.listener.BoundQueue;
import io.queuestarter.internal.spring.listener.container.QueueListenerContainerFactory;
import io.queuestarter.internal.spring.listener.container.QueueMessageListenerContainer;
import io.queuestarter.internal.spring.listener.container.SuppliedContainerFactory;
import io.queuestarter.internal.spring.listener.definition.Expressions;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;
import io.queuestarter.internal.spring.listener.definition.QueueDefinitions;

/**
 * Sets up the {@code @QueueDeadLetterListener} methods, once all queues exist. The
 * methods for one queue, the <em>source queue</em>, run in a second queue with the id
 * {@code <id>-letters}, which consumes the source queue's dead-letter topics.
 */
public record DeadLetterListeners(ConfigurableApplicationContext context, QueueDefinitions definitions,
		Expressions expressions) implements SmartInitializingSingleton {

	private static final Logger LOGGER = LoggerFactory.getLogger(DeadLetterListeners.class);

	private static final String BYTES = ByteArrayDeserializer.class.getName();

	/**
	 * The letters are fetched as bytes and without interceptors. The source queue's
	 * deserializers and interceptors are applied later, to the restored record.
	 */
	private static final Map<String, String> CONSUMER_OVERRIDES = Map.of(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG,
			BYTES, ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, BYTES, ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG, "",
			ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest", ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG,
			"false");

	@Override
	public void afterSingletonsInstantiated() {
		new LetterMethods(this.context.getBeanFactory(), this.expressions).byQueue().values().forEach(this::add);
	}

	private void add(List<LetterMethod> methods) {
		LetterMethod firstMethod = methods.get(0);
		QueueListenerContainerFactory containerFactory = this.context.getBean(QueueListener.CONTAINER_FACTORY,
				QueueListenerContainerFactory.class);
		Collection<String> ids = this.definitions.ids();
		BoundQueue sourceQueue = containerFactory.find(firstMethod.queue())
			.orElseThrow(() -> firstMethod.refusal("names queue '" + firstMethod.queue() + "', which does not exist.",
					"Use the id of a @QueueListener, or of a @KafkaListener in kafka-queue.adopt: " + ids + "."
							+ Spelling.suggestion(firstMethod.queue(), ids)));
		String id = firstMethod.queue() + "-letters";
		if (ids.contains(id)) {
			throw firstMethod.refusal("runs in a queue with the id '" + id + "', which another queue has.",
					"Give that one another id.");
		}
		MethodKafkaListenerEndpoint<?, ?> subscription = new MethodKafkaListenerEndpoint<>();
		subscription.setId(id);
		subscription.setTopics(topicsOf(sourceQueue.queue(), firstMethod).toArray(String[]::new));
		subscription.setConsumerProperties(consumerProperties(sourceQueue));
		LetterHandler handler = new LetterHandler(sourceQueue, methods);
		QueueDefinition definition = new QueueDefinition(id, AnnotationUtils.synthesizeAnnotation(QueueListener.class),
				handler.methods(), null, null, null, sourceQueue.queue());
		QueueSettings settings = containerFactory.builder().settingsOf(definition);
		refuseSharedGroup(sourceQueue.queue(), settings, firstMethod);
		ConcurrentMessageListenerContainer<?, ?> container = containerFactory.builder()
			.addWithHandler(definition, settings, subscription, sourceQueue.beans().consumers(), handler,
					(consumers, properties) -> {
						Queue queue = consumers.queue();
						queue.topics().keepOnly(handler::wants);
						sourceQueue.queue().copyWriter().setListenerGroup(queue.group());
						QueueMessageListenerContainer created = new QueueMessageListenerContainer(consumers,
								properties);
						configure(created, queue, sourceQueue);
						return created;
					});
		if (sourceQueue.hasRecoverer()) {
			LOGGER.warn(
					"{} does not get the records that the recoverer of listener '{}' takes. To dead-letter them instead, set kafka-queue.listeners.{}.retry.rule to queue",
					firstMethod.name(), firstMethod.queue(), firstMethod.queue());
		}
		this.context
			.getBean(KafkaListenerConfigUtils.KAFKA_LISTENER_ENDPOINT_REGISTRY_BEAN_NAME,
					KafkaListenerEndpointRegistry.class)
			.registerListenerContainer(subscription, new SuppliedContainerFactory(() -> container));
	}

	private void refuseSharedGroup(Queue sourceQueue, QueueSettings settings, LetterMethod method) {
		for (Queue other : this.context.getBean(Queues.class).all()) {
			if (other.group().equals(settings.properties().group())
					&& !Collections.disjoint(other.topics().subscription(), topicsOf(sourceQueue, method))) {
				throw method.sharesGroupWith(other.id());
			}
		}
	}

	private static Set<String> topicsOf(Queue sourceQueue, LetterMethod method) {
		QueueTopics topics = sourceQueue.topics();
		if (!topics.writesDeadLetters()) {
			throw method.refusal("names queue '" + sourceQueue.id() + "', which has no dead-letter topic.",
					"Give the queue one with 'dlq', or remove the method.");
		}
		if (!topics.hasPattern()) {
			return new TreeSet<>(topics.deadLetters());
		}
		// Two arbitrary source topics show whether the dead-letter topic depends on the
		// source.
		if (!topics.deadLettersOf("one").equals(topics.deadLettersOf("other"))) {
			throw method.refusal(
					"names queue '" + sourceQueue.id()
							+ "', which has a topic pattern and a dead-letter topic for each source.",
					"Set kafka-queue.listeners." + sourceQueue.id() + ".dlq.topic to a name without {topic}.");
		}
		return new TreeSet<>(topics.deadLettersOf(""));
	}

	private static Properties consumerProperties(BoundQueue sourceQueue) {
		Properties given = sourceQueue.container().getContainerProperties().getKafkaConsumerProperties();
		Properties properties = new Properties();
		given.stringPropertyNames().forEach((name) -> properties.put(name, given.getProperty(name)));
		properties.remove(ConsumerConfig.CLIENT_ID_CONFIG);
		properties.putAll(CONSUMER_OVERRIDES);
		return properties;
	}

	private void configure(ConcurrentMessageListenerContainer<?, ?> container, Queue queue, BoundQueue sourceQueue) {
		container.setBeanName(queue.id());
		container.setApplicationContext(this.context);
		container.setApplicationEventPublisher(this.context);
		container.getContainerProperties().setGroupId(queue.group());
		container.getContainerProperties().setKafkaConsumerProperties(consumerProperties(sourceQueue));
		Object clientId = sourceQueue.beans()
			.consumers()
			.getConfigurationProperties()
			.get(ConsumerConfig.CLIENT_ID_CONFIG);
		if (clientId != null) {
			container.getContainerProperties().setClientId(clientId + "-" + queue.id());
		}
		container.setAutoStartup(sourceQueue.container().isAutoStartup());
		if (!container.isAutoStartup()) {
			this.context.addApplicationListener(new LateStart(sourceQueue.container(), container));
		}
	}

	/**
	 * Starts the dead-letter listener when the application starts a source queue that has
	 * no auto-startup.
	 */
	private record LateStart(MessageListenerContainer sourceQueue,
			MessageListenerContainer letters) implements ApplicationListener<ConsumerStartedEvent> {

		@Override
		public void onApplicationEvent(ConsumerStartedEvent event) {
			if (this.sourceQueue.equals(event.getContainer(Object.class)) && this.sourceQueue.isRunning()) {
				this.letters.start();
			}
		}

	}

}
