package io.queuestarter.autoconfigure;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.kafka.annotation.KafkaListenerConfigurer;
import org.springframework.kafka.config.KafkaListenerConfigUtils;
import org.springframework.kafka.config.KafkaListenerEndpointRegistrar;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueException;
import io.queuestarter.QueueListener;
import io.queuestarter.autoconfigure.settings.ConfigurationReload;
import io.queuestarter.autoconfigure.settings.PushConfiguration;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.spring.listener.QueueDefinition;
import io.queuestarter.internal.spring.listener.QueueDefinitions;
import io.queuestarter.internal.spring.listener.QueueListenerContainerFactory;
import io.queuestarter.internal.spring.listener.QueueSettingsSource;

/**
 * Runs the push queues, which have no listener method and deliver their records to an
 * HTTP or gRPC endpoint. When the configuration changes, it builds and checks all new and
 * changed queues before it stops any old one. So an invalid configuration changes
 * nothing. <em>Thread-safe.</em>
 *
 * @since 0.1.0
 */
public final class PushQueues implements KafkaListenerConfigurer, DisposableBean {

	private final PushConfiguration initialConfiguration;

	private final QueueDefinitions definitions;

	private final ConfigurableListableBeanFactory beans;

	private final PushHandlers handlers;

	@GuardedBy("this")
	private final Map<String, PushQueue> running = new TreeMap<>();

	PushQueues(PushConfiguration initialConfiguration, QueueDefinitions definitions,
			ConfigurableListableBeanFactory beans) {
		this.initialConfiguration = initialConfiguration;
		this.definitions = definitions;
		this.beans = beans;
		this.handlers = new PushHandlers(beans);
		initialConfiguration.definitions().values().forEach(definitions::add);
	}

	@Override
	public synchronized void configureKafkaListeners(KafkaListenerEndpointRegistrar registrar) {
		Map<String, QueueDefinition> wanted = this.initialConfiguration.definitions();
		if (wanted.isEmpty()) {
			return;
		}
		announce(wanted.keySet());
		QueueSettingsSource settings = this.beans.getBean(QueueSettingsSource.class);
		for (QueueDefinition definition : wanted.values()) {
			PushQueue queue = draft(definition, settings.settingsOf(definition), this.initialConfiguration, List.of());
			queue.attachHandler(this.handlers.create(queue.queue(), this.initialConfiguration), this.beans);
			this.running.put(definition.id(), queue);
			registrar.registerEndpoint(queue.endpoint(), factory());
		}
	}

	/**
	 * Adds, replaces and removes queues to match a new configuration. Unchanged queues
	 * keep running. Waits until the old queues have drained.
	 * @param environment the new configuration; only its queues, their defaults and the
	 * preset are used
	 * @param checked runs when the queues are known to be valid, before anything changes
	 * @return the ids of the queues that changed
	 * @throws QueueConfigurationException if the configuration is wrong; nothing has
	 * changed then
	 * @throws QueueException if a queue could not start; the next call tries it again
	 */
	public synchronized Changes replace(ConfigurableEnvironment environment, Runnable checked) {
		ConfigurationReload reload = new ConfigurationReload(environment);
		PushConfiguration next = reload.configuration();
		Map<String, QueueDefinition> wanted = next.definitions();
		Map<String, QueueSettings> changed = changed(reload, wanted);
		List<PushQueue> toStop = this.running.values()
			.stream()
			.filter((queue) -> !wanted.containsKey(queue.id()) || changed.containsKey(queue.id()))
			.toList();
		Changes changes = Changes.of(this.running.keySet(), wanted.keySet(), changed.keySet());
		List<Queue> others = new ArrayList<>(this.beans.getBean(Queues.class).all());
		toStop.forEach((queue) -> others.remove(queue.queue()));
		List<PushQueue> toStart = new ArrayList<>();
		// Register the new ids first, because a queue that is being built finds out
		// there whether it is a push queue.
		runtime().shares().pushQueues(Stream.concat(this.running.keySet().stream(), wanted.keySet().stream()).toList());
		try {
			for (QueueSettings settings : changed.values()) {
				PushQueue queue = draft(Objects.requireNonNull(wanted.get(settings.id())), settings, next, others);
				toStart.add(queue);
				others.add(queue.queue());
			}
			checked.run();
			toStart.forEach((queue) -> queue.attachHandler(this.handlers.create(queue.queue(), next), this.beans));
		}
		catch (RuntimeException ex) {
			toStart.forEach((queue) -> QueueControl.of(queue.queue()).discard());
			runtime().shares().pushQueues(this.running.keySet());
			throw ex;
		}
		stop(toStop);
		announce(wanted.keySet());
		start(toStart);
		return changes;
	}

	/**
	 * Returns the settings of the queues that are new or changed. If a push queue has the
	 * id of a queue with a listener method, {@code definitions.add} is called only so
	 * that it throws its error for a duplicate id.
	 */
	@GuardedBy("this")
	private Map<String, QueueSettings> changed(ConfigurationReload reload, Map<String, QueueDefinition> wanted) {
		Set<String> ids = new HashSet<>(this.definitions.ids());
		ids.removeAll(this.running.keySet());
		ids.stream()
			.filter(wanted::containsKey)
			.forEach((id) -> this.definitions.add(Objects.requireNonNull(wanted.get(id))));
		ids.addAll(wanted.keySet());
		QueueSettingsSource source = reload.settings(ids, this.beans.getBeanClassLoader());
		Map<String, QueueSettings> changed = new TreeMap<>();
		for (QueueDefinition definition : wanted.values()) {
			QueueSettings settings = source.settingsOf(definition);
			PushQueue current = this.running.get(definition.id());
			if (current == null || !current.fingerprint().equals(reload.configuration().fingerprint(settings))) {
				changed.put(definition.id(), settings);
			}
		}
		return changed;
	}

	/**
	 * Builds and checks a queue, but does not start it.
	 * @param others the queues that would run beside it
	 */
	private PushQueue draft(QueueDefinition definition, QueueSettings settings, PushConfiguration configuration,
			List<Queue> others) {
		String id = definition.id();
		PushHandlers.check(id, configuration);
		String fingerprint = configuration.fingerprint(settings);
		try {
			return new PushQueue(definition, factory().draft(definition, settings, others), fingerprint);
		}
		catch (QueueConfigurationException ex) {
			// These messages are written for annotated methods. Remove those parts, and
			// add the file and line.
			throw new QueueConfigurationException(
					configuration.describeKey(id, "") + ": "
							+ ex.getDescription().replace(" (method " + definition.methodName() + ")", ""),
					ex.getAction().replace("'groupId' on @QueueListener, ", "").replace("'groupId'", "'group'"));
		}
	}

	/**
	 * Passes the ids of the push queues to the parts that divide this process's resources
	 * and balance queues between instances.
	 */
	@GuardedBy("this")
	private void announce(Set<String> ids) {
		QueueRuntime runtime = runtime();
		runtime.shares().pushQueues(ids);
		runtime.spread().setPushQueues(ids);
	}

	/** Stops all queues before it waits for any, so that they drain in parallel. */
	@GuardedBy("this")
	private void stop(List<PushQueue> toStop) {
		toStop.stream().map((queue) -> queue.stop(registry())).toList().forEach(CompletableFuture::join);
		toStop.forEach(this::remove);
	}

	@GuardedBy("this")
	private void remove(PushQueue queue) {
		registry().unregisterListenerContainer(queue.id());
		factory().remove(queue.queue());
		this.definitions.remove(queue.id());
		this.running.remove(queue.id());
		queue.close();
	}

	@GuardedBy("this")
	private void start(List<PushQueue> toStart) {
		Map<String, RuntimeException> failures = new TreeMap<>();
		for (PushQueue queue : toStart) {
			try {
				this.definitions.add(queue.definition());
				this.running.put(queue.id(), queue);
				registry().registerListenerContainer(queue.endpoint(), factory(), true);
			}
			catch (RuntimeException ex) {
				failures.put(queue.id(), ex);
				stop(List.of(queue));
			}
		}
		if (!failures.isEmpty()) {
			RuntimeException cause = failures.values().iterator().next();
			throw new QueueException("Queues " + failures.keySet() + " could not start: "
					+ NestedExceptionUtils.getMostSpecificCause(cause).getMessage(), cause);
		}
	}

	private QueueListenerContainerFactory factory() {
		return this.beans.getBean(QueueListener.CONTAINER_FACTORY, QueueListenerContainerFactory.class);
	}

	private KafkaListenerEndpointRegistry registry() {
		return this.beans.getBean(KafkaListenerConfigUtils.KAFKA_LISTENER_ENDPOINT_REGISTRY_BEAN_NAME,
				KafkaListenerEndpointRegistry.class);
	}

	private QueueRuntime runtime() {
		return this.beans.getBean(QueueRuntime.class);
	}

	@Override
	public synchronized void destroy() {
		this.running.values().forEach(PushQueue::close);
	}

	/**
	 * Ids of the queues that a new configuration concerns.
	 *
	 * @param added new queues
	 * @param changed queues that restart with other settings
	 * @param removed queues that have stopped
	 */
	public record Changes(List<String> added, List<String> changed, List<String> removed) {

		static Changes of(Set<String> before, Set<String> after, Set<String> started) {
			return new Changes(started.stream().filter((id) -> !before.contains(id)).toList(),
					started.stream().filter(before::contains).toList(),
					before.stream().filter((id) -> !after.contains(id)).toList());
		}

	}

}
