package io.queuestarter.internal.spring.adopt;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor;
import org.springframework.kafka.annotation.KafkaListenerConfigurer;
import org.springframework.kafka.config.KafkaListenerConfigUtils;
import org.springframework.kafka.config.KafkaListenerEndpointRegistrar;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.spring.listener.ApplicationFactory;
import io.queuestarter.internal.spring.listener.QueueDefinition;
import io.queuestarter.internal.spring.listener.QueueDefinitions;
import io.queuestarter.internal.spring.listener.QueueListenerContainerFactory;
import io.queuestarter.internal.spring.listener.SuppliedContainerFactory;
import io.queuestarter.setting.QueueProperties;

/**
 * Turns the listeners of {@code kafka-queue.adopt} into queues. The listener's own
 * factory builds its container as always. A queue then takes that container's place,
 * adapter and settings. <em>Start-up thread only.</em>
 */
public final class ListenerAdoption implements KafkaListenerConfigurer {

	private static final Logger LOGGER = LoggerFactory.getLogger(ListenerAdoption.class);

	private final AdoptedIds wanted;

	private final QueueDefinitions definitions;

	private final ApplicationContext context;

	/** Of all queues and plain listeners. */
	private final List<String> ids = new ArrayList<>();

	private final List<PlainListener> candidates = new ArrayList<>();

	public ListenerAdoption(AdoptedIds wanted, QueueDefinitions definitions, ApplicationContext context) {
		this.wanted = wanted;
		this.definitions = definitions;
		this.context = context;
	}

	@Override
	public void configureKafkaListeners(KafkaListenerEndpointRegistrar registrar) {
		if (!this.wanted.ids().isEmpty()) {
			KafkaListenerEndpointRegistry registry = Objects.requireNonNullElseGet(registrar.getEndpointRegistry(),
					() -> this.context.getBean(KafkaListenerConfigUtils.KAFKA_LISTENER_ENDPOINT_REGISTRY_BEAN_NAME,
							KafkaListenerEndpointRegistry.class));
			new CollectingRegistry(registrar, registry, this::adoptAmong).install();
		}
	}

	/** Call it once all listeners are registered. */
	public void refuseUnknownIds() {
		this.wanted.refuseUnknown(this.ids);
		if (!this.wanted.ids().isEmpty() && this.ids.isEmpty()) {
			LOGGER.warn("{} has no effect, because no @KafkaListener exists at start-up", this.wanted.place());
		}
	}

	/** Annotated queues come first, so that a conflict with one is the listener's. */
	private List<Registration> adoptAmong(List<Registration> all) {
		List<Registration> listeners = all.stream().filter(Registration::isPlainListener).toList();
		Map<Registration, String> named = new LinkedHashMap<>();
		listeners.forEach((listener) -> named.put(listener, listener.idAmong(listeners, this.definitions.ids())));
		this.ids.addAll(this.definitions.ids());
		this.ids.addAll(named.values());
		List<Registration> changed = new ArrayList<>(all);
		changed.sort(Comparator.comparing((each) -> !(each.factory() instanceof QueueListenerContainerFactory)));
		changed.replaceAll((each) -> {
			String id = named.get(each);
			return (id != null && this.wanted.includes(id, this.ids)) ? prepare(id, each, all) : each;
		});
		return changed;
	}

	private Registration prepare(String id, Registration listener, List<Registration> all) {
		List<String> obstacles = AdoptionObstacles.ofMethod(listener, Collections.frequency(this.ids, id) == 1);
		if (!obstacles.isEmpty()) {
			leavePlain(id, listener, obstacles);
			return listener;
		}
		if (listener.isAsync()) {
			MessageHandlerMethodFactory methods = this.context.getBean(KafkaListenerAnnotationBeanPostProcessor.class)
				.getMessageHandlerMethodFactory();
			listener.ofMethod()
				.setMessageHandlerMethodFactory(
						(bean, method) -> new AsyncResultMethod(methods.createInvocableHandlerMethod(bean, method)));
		}
		WatchedAdapter.watchErrorHandler(listener.ofMethod());
		PlainListener plain = new PlainListener(id, listener,
				(ConcurrentMessageListenerContainer<?, ?>) listener.factory()
					.createListenerContainer(listener.endpoint()));
		this.candidates.add(plain);
		return new Registration(listener.endpoint(), new SuppliedContainerFactory(() -> adopt(plain, all)));
	}

	private ConcurrentMessageListenerContainer<?, ?> adopt(PlainListener plain, List<Registration> all) {
		QueueListenerContainerFactory queues = this.context.getBean(QueueListener.CONTAINER_FACTORY,
				QueueListenerContainerFactory.class);
		QueueDefinition definition = plain.definition();
		QueueSettings settings = queues.builder().settingsOf(definition);
		boolean followsErrorHandler = settings.properties().retry().rule() == QueueProperties.RetryRule.ERROR_HANDLER;
		List<String> obstacles = AdoptionObstacles.ofContainer(plain, followsErrorHandler, this.candidates);
		ErrorHandlerRule rule = (followsErrorHandler && obstacles.isEmpty()) ? new ErrorHandlerRule(plain) : null;
		if (rule != null && !rule.hasRecoverer()) {
			obstacles = AdoptionObstacles.ofDeadLetters(plain, settings, all);
		}
		if (obstacles.isEmpty()) {
			try {
				return queues.builder()
					.adopt(definition, settings, plain.subscription(), plain.consumers(),
							new AdoptedHandler(plain, WatchedAdapter.of(plain.adapter()), rule), (queue, container) -> {
								plain.configure(container, queue, this.context);
								// The test kit keeps all queues stopped.
								container.setAutoStartup(plain.container().isAutoStartup()
										&& new ApplicationFactory(QueueListener.CONTAINER_FACTORY, queues)
											.startsByItself());
								LOGGER.info("{}", new AdoptionReport(plain, queue, rule).text());
							});
			}
			catch (QueueConfigurationException ex) {
				obstacles = List.of(ex.getDescription() + " " + ex.getAction());
			}
		}
		leavePlain(plain.id(), plain.registration(), obstacles);
		return plain.container();
	}

	private void leavePlain(String id, Registration listener, List<String> obstacles) {
		String why = String.join(" ", obstacles);
		if (this.wanted.requires(id, this.ids)) {
			throw new QueueConfigurationException(
					"Listener '" + id + "' (" + listener.methodName() + ") cannot be adopted. " + why,
					"Change that, or leave '" + id + "' out of " + this.wanted.place()
							+ " and kafka-queue.listeners. If only \"*\" selects it, it stays a plain listener.");
		}
		LOGGER.warn(
				"Listener '{}' ({}) stays a plain @KafkaListener. {} See \"Listeners that stay plain\" in the guide",
				id, listener.methodName(), why);
	}

}
