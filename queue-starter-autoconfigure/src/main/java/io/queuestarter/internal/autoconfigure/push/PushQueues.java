package io.queuestarter.internal.autoconfigure.push;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.kafka.annotation.KafkaListenerConfigurer;
import org.springframework.kafka.config.KafkaListenerEndpointRegistrar;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueException;
import io.queuestarter.internal.autoconfigure.settings.ConfigurationReload;
import io.queuestarter.internal.autoconfigure.settings.PushConfiguration;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;
import io.queuestarter.internal.spring.listener.definition.QueueDefinitions;
import io.queuestarter.internal.spring.listener.definition.QueueSettingsSource;
import io.queuestarter.internal.spring.registry.RuntimeQueues;

/**
 * Keeps the push queues in line with the configuration. They have no listener method, and
 * deliver their records to an HTTP or gRPC endpoint. An invalid configuration changes
 * nothing. <em>Thread-safe.</em>
 */
public final class PushQueues implements KafkaListenerConfigurer {

	private final PushConfiguration initialConfiguration;

	private final QueueDefinitions definitions;

	private final RuntimeQueues queues;

	private final ConfigurableListableBeanFactory beans;

	private final PushHandlers handlers;

	public PushQueues(PushConfiguration initialConfiguration, QueueDefinitions definitions, RuntimeQueues queues,
			ConfigurableListableBeanFactory beans) {
		this.initialConfiguration = initialConfiguration;
		this.definitions = definitions;
		this.queues = queues;
		this.beans = beans;
		this.handlers = new PushHandlers(beans);
		initialConfiguration.definitions().values().forEach(definitions::add);
	}

	@Override
	public synchronized void configureKafkaListeners(KafkaListenerEndpointRegistrar registrar) {
		this.initialConfiguration.refusePushOfMethods(this.definitions.ids());
		if (!this.initialConfiguration.definitions().isEmpty()) {
			follow(this.initialConfiguration, this.beans.getBean(QueueSettingsSource.class), () -> {
			});
		}
	}

	/**
	 * Adds, replaces and removes queues to match a new configuration. Unchanged queues
	 * keep running. Waits until the old queues have drained.
	 * @param environment the new configuration; only its queues and their defaults are
	 * used
	 * @param checked runs when the queues are known to be valid, before anything changes
	 * @return the ids of the queues that changed
	 * @throws QueueConfigurationException if the configuration is wrong; nothing has
	 * changed then
	 * @throws QueueException if a queue could not start; the next call tries it again
	 */
	public synchronized Changes replace(ConfigurableEnvironment environment, Runnable checked) {
		ConfigurationReload reload = new ConfigurationReload(environment);
		Set<String> ids = new HashSet<>(this.definitions.ids());
		ids.removeAll(this.queues.recipes(PushQueue.class).keySet());
		ids.addAll(reload.configuration().definitions().keySet());
		return follow(reload.configuration(), reload.settings(ids, this.beans.getBeanClassLoader()), checked);
	}

	private Changes follow(PushConfiguration configuration, QueueSettingsSource source, Runnable checked) {
		Map<String, PushQueue> running = this.queues.recipes(PushQueue.class);
		Map<String, QueueDefinition> wanted = configuration.definitions();
		Map<String, PushQueue> changed = new TreeMap<>();
		wanted.forEach((id, definition) -> {
			QueueSettings settings = source.settingsOf(definition);
			String fingerprint = configuration.fingerprint(settings);
			PushQueue current = running.get(id);
			if (current == null || !current.fingerprint().equals(fingerprint)) {
				changed.put(id, new PushQueue(definition, settings, configuration, fingerprint, this.handlers));
			}
		});
		Changes changes = Changes.of(running.keySet(), wanted.keySet(), changed.keySet());
		Set<String> both = new HashSet<>(running.keySet());
		both.addAll(wanted.keySet());
		// A queue that is being built finds out there whether it is a push queue.
		announce(both);
		try {
			this.queues.change(PushQueue.class, changes.removed(), changed.values(), checked);
			return changes;
		}
		finally {
			announce(this.queues.recipes(PushQueue.class).keySet());
		}
	}

	/**
	 * Passes the ids of the push queues to the parts that divide this process's resources
	 * and balance queues between instances.
	 */
	private void announce(Set<String> ids) {
		QueueRuntime runtime = this.beans.getBean(QueueRuntime.class);
		runtime.shares().pushQueues(ids);
		runtime.spread().setPushQueues(ids);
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
