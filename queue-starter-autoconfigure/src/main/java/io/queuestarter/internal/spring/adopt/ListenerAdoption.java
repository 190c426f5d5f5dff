package io.queuestarter.internal.spring.adopt;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.core.convert.ConversionService;
import org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor;
import org.springframework.kafka.annotation.KafkaListenerConfigurer;
import org.springframework.kafka.config.KafkaListenerConfigUtils;
import org.springframework.kafka.config.KafkaListenerEndpointRegistrar;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.engine.handler.HandlerProxy;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.spring.inbox.Inbox;
import io.queuestarter.internal.spring.listener.consumer.ApplicationBeans;
import io.queuestarter.internal.spring.listener.container.QueueBuilder;
import io.queuestarter.internal.spring.listener.container.QueueListenerContainerFactory;
import io.queuestarter.internal.spring.listener.container.SuppliedContainerFactory;
import io.queuestarter.internal.spring.listener.definition.ApplicationFactory;
import io.queuestarter.internal.spring.listener.definition.BatchParameters;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;
import io.queuestarter.internal.spring.listener.definition.QueueDefinitions;
import io.queuestarter.setting.QueueProperties;

/**
 * Adopts the {@code @KafkaListener}s that {@code kafka-queue.adopt} selects: turns them
 * into queues without a change to their code. A listener's own factory builds its
 * container as always. A queue then takes over that container's adapter and settings, and
 * replaces it in the registry.
 * <p>
 * A listener that would give other results as a queue stays plain, with its own
 * container. If the application has named its id, or has settings for it under {@code
 * kafka-queue.listeners}, startup fails instead. <em>Start-up thread only.</em>
 */
public final class ListenerAdoption implements KafkaListenerConfigurer {

	private static final Logger LOGGER = LoggerFactory.getLogger(ListenerAdoption.class);

	private final AdoptedIds wanted;

	private final QueueDefinitions definitions;

	private final ApplicationContext context;

	/** The ids of all queues and plain listeners. */
	private final List<String> ids = new ArrayList<>();

	/**
	 * The selected listeners that have a container. Each is compared with the others,
	 * because two queues must not share a group and a topic.
	 */
	private final List<PlainListener> candidates = new ArrayList<>();

	/** The adopted listeners that have an inbox, by the id of their endpoint. */
	private final Map<String, PlainListener> withInbox = new HashMap<>();

	private final NotAdopted notAdopted;

	private @Nullable CollectingRegistry collector;

	public ListenerAdoption(AdoptedIds wanted, QueueDefinitions definitions, ApplicationContext context) {
		this.wanted = wanted;
		this.definitions = definitions;
		this.context = context;
		this.notAdopted = new NotAdopted(wanted, this.ids);
	}

	@Override
	public void configureKafkaListeners(KafkaListenerEndpointRegistrar registrar) {
		if (!this.wanted.ids().isEmpty()) {
			KafkaListenerEndpointRegistry registry = Objects.requireNonNullElseGet(registrar.getEndpointRegistry(),
					() -> this.context.getBean(KafkaListenerConfigUtils.KAFKA_LISTENER_ENDPOINT_REGISTRY_BEAN_NAME,
							KafkaListenerEndpointRegistry.class));
			this.collector = new CollectingRegistry(registrar, registry, this::adoptAmong);
			this.collector.install();
		}
	}

	/**
	 * Fails startup if {@code kafka-queue.adopt} names an id that no listener has. Call
	 * it once all listeners are registered.
	 */
	public void refuseUnknownIds() {
		if (this.collector != null && this.collector.cleanUpIfReplaced()) {
			this.notAdopted.reportAll(
					"A KafkaListenerConfigurer has replaced the endpoint registry. Define that configurer in the application instead of an auto-configuration.");
			return;
		}
		this.wanted.refuseUnknown(this.ids);
		if (!this.wanted.ids().isEmpty() && this.ids.isEmpty()) {
			LOGGER.warn("{} has no effect, because no @KafkaListener exists at start-up", this.wanted.origin());
		}
	}

	/**
	 * Replaces the registrations of the selected listeners. Annotated queues are
	 * registered first, so that a conflict fails the adoption of the listener, and not
	 * the queue.
	 */
	private List<Registration> adoptAmong(List<Registration> all) {
		if (this.wanted.includesAll()) {
			this.notAdopted.warnOfLateListeners(this.definitions);
		}
		Map<Registration, String> named = new LinkedHashMap<>();
		try {
			List<Registration> listeners = all.stream().filter(Registration::isPlainListener).toList();
			listeners.forEach((listener) -> named.put(listener, listener.idAmong(listeners, this.definitions.ids())));
		}
		catch (RuntimeException | LinkageError ex) {
			this.notAdopted.reportAll("One of them could not be read: " + ex + ".");
			return all;
		}
		this.ids.addAll(this.definitions.ids());
		this.ids.addAll(named.values());
		List<Registration> changed = new ArrayList<>(all);
		changed.sort(Comparator.comparing((each) -> !(each.factory() instanceof QueueListenerContainerFactory)));
		changed.replaceAll((each) -> {
			String id = named.get(each);
			return (id != null && this.wanted.includes(id, this.ids)) ? prepare(id, each, all) : each;
		});
		changed.replaceAll(this::withInboxOfMainListener);
		return changed;
	}

	/**
	 * Lets the listener of a retry topic share the inbox of its main listener, which
	 * Spring Kafka registers first. The method for Spring's dead-letter topic gets no
	 * inbox, because it does other work.
	 */
	private Registration withInboxOfMainListener(Registration retries) {
		String mainId = retries.endpoint().getMainListenerId();
		if (mainId == null || this.candidates.stream()
			.map(PlainListener::registration)
			.noneMatch((main) -> mainId.equals(main.endpoint().getId()) && main.methods().equals(retries.methods()))) {
			return retries;
		}
		return new Registration(retries.endpoint(), new SuppliedContainerFactory(() -> {
			var container = (ConcurrentMessageListenerContainer<?, ?>) retries.factory()
				.createListenerContainer(retries.endpoint());
			PlainListener main = this.withInbox.get(mainId);
			if (main != null) {
				RetryTopicInbox.install(retries, container, this.context.getBean(Inbox.class), main.group());
			}
			return container;
		}));
	}

	/**
	 * The first step of an adoption: checks the method, and lets the listener's own
	 * factory build its container. The second step, {@link #adoptOrLeave}, runs when the
	 * result is registered, so that all candidates are known by then.
	 */
	private Registration prepare(String id, Registration listener, List<Registration> all) {
		try {
			AdoptionObstacles.refuse(AdoptionObstacles.ofMethod(listener, Collections.frequency(this.ids, id) == 1));
			if (!this.wanted.names(id, this.ids)) {
				AdoptionObstacles.refuse(AdoptionObstacles.unlessNamed(id, listener));
			}
			installWrappers(listener);
		}
		catch (RuntimeException | LinkageError ex) {
			this.notAdopted.reportOne(id, listener, ex);
			return listener;
		}
		PlainListener plain = new PlainListener(id, listener,
				(ConcurrentMessageListenerContainer<?, ?>) listener.factory()
					.createListenerContainer(listener.endpoint()),
				FactoryProperties.NONE);
		this.candidates.add(plain);
		return new Registration(listener.endpoint(), new SuppliedContainerFactory(() -> adoptOrLeave(plain, all)));
	}

	/**
	 * Wraps the listener's method and {@code errorHandler}, so that the queue sees
	 * asynchronous results and swallowed failures, and can withhold a call. The wrappers
	 * change nothing for a listener that stays plain.
	 */
	private void installWrappers(Registration listener) {
		MessageHandlerMethodFactory methods = this.context.getBean(KafkaListenerAnnotationBeanPostProcessor.class)
			.getMessageHandlerMethodFactory();
		listener.methodEndpoint().setMessageHandlerMethodFactory((bean, method) -> {
			CheckedMethod checked = new CheckedMethod(
					methods.createInvocableHandlerMethod(HandlerProxy.ofAdopted(bean, method), method));
			return listener.isAsync() ? new AsyncResultMethod(checked, listener.declaresAsync() && listener.hasSendTo())
					: checked;
		});
		WatchedAdapter.watchErrorHandler(listener.methodEndpoint());
	}

	private ConcurrentMessageListenerContainer<?, ?> adoptOrLeave(PlainListener plain, List<Registration> all) {
		try {
			return adopt(plain, all);
		}
		catch (Mistake ex) {
			throw ex.mistake;
		}
		catch (RuntimeException | LinkageError ex) {
			this.notAdopted.reportOne(plain.id(), plain.registration(), ex);
			return plain.container();
		}
	}

	private AdoptedContainer adopt(PlainListener candidate, List<Registration> all) {
		QueueListenerContainerFactory containerFactory = this.context.getBean(QueueListener.CONTAINER_FACTORY,
				QueueListenerContainerFactory.class);
		QueueSettings settings = settingsOf(candidate.definition(), containerFactory.builder());
		boolean followsErrorHandler = settings.properties().retry().rule() == QueueProperties.RetryRule.ERROR_HANDLER;
		AdoptionObstacles.refuse(AdoptionObstacles.ofContainer(candidate, followsErrorHandler, this.candidates));
		AdoptionObstacles.refuse(new ExplicitOrder(candidate, settings).obstacles());
		if (candidate.getsLists()) {
			checkBatchParameters(candidate.registration());
		}
		PlainListener plain = candidate.withFactoryProperties();
		AdoptionObstacles.refuse(plain.factoryProperties().obstacles());
		// Some settings are derived from consumer properties, which the code of the
		// consumer factory may have changed.
		if (!plain.factoryProperties().added().isEmpty()) {
			settings = settingsOf(plain.definition(), containerFactory.builder());
		}
		List<String> obstaclesWithoutRecoverer = AdoptionObstacles.ofDeadLetters(plain, settings, all);
		AdoptedHandler handler = AdoptedHandler.of(plain, followsErrorHandler, this.context);
		// These obstacles concern the dead-letter topic. A recoverer would take the
		// failed records instead.
		if (followsErrorHandler && !handler.hasRecoverer()) {
			AdoptionObstacles.refuse(obstaclesWithoutRecoverer);
		}
		// The test kit keeps all queues stopped.
		boolean mayStart = new ApplicationFactory(QueueListener.CONTAINER_FACTORY, containerFactory).isAutoStartup();
		AdoptedContainer container = containerFactory.builder()
			.addWithHandler(plain.definition(), settings, plain.subscription(), plain.consumers(), handler,
					(consumers, properties) -> new AdoptedContainer(consumers, properties, handler,
							obstaclesWithoutRecoverer, this.context));
		container.setAutoStartup(container.isAutoStartup() && mayStart);
		container.complete(containerFactory.builder().bindingOf(plain.id())::bindOwn);
		if (settings.inbox() != null) {
			this.withInbox.put(Objects.requireNonNull(plain.registration().endpoint().getId()), plain);
		}
		return container;
	}

	/**
	 * Fails startup if a batch listener takes a single record, because it would lose the
	 * others as a plain listener, too. A set may be meant to drop equal payloads, so that
	 * listener only stays plain.
	 */
	private void checkBatchParameters(Registration listener) {
		Supplier<ConversionService> converters = this.context.getBean(ApplicationBeans.Source.class)::converters;
		BatchParameters parameters = new BatchParameters(listener.methods(), listener.type(),
				(type) -> converters.get().canConvert(List.class, type));
		try {
			parameters.refuseSingle("set batch = \"false\" on its @KafkaListener");
		}
		catch (QueueConfigurationException ex) {
			throw new Mistake(ex);
		}
		if (parameters.takesSet()) {
			AdoptionObstacles.refuse(List.of("It takes batches as a Set, which drops equal payloads; take a List."));
		}
	}

	/**
	 * Resolves the queue's settings. An invalid value under {@code kafka-queue} fails
	 * startup. An invalid value that is derived from the listener only prevents the
	 * adoption.
	 */
	private QueueSettings settingsOf(QueueDefinition definition, QueueBuilder builder) {
		try {
			return builder.settingsOf(definition);
		}
		catch (QueueConfigurationException ex) {
			boolean isConfigured = this.wanted.requires(definition.id(), this.ids)
					|| ex.getDescription().contains("kafka-queue.defaults");
			throw isConfigured ? new Mistake(ex) : ex;
		}
	}

	/**
	 * Carries an error that fails startup even if only {@code "*"} selects the listener.
	 */
	private static final class Mistake extends RuntimeException {

		private final QueueConfigurationException mistake;

		Mistake(QueueConfigurationException mistake) {
			super(mistake);
			this.mistake = mistake;
		}

	}

}
