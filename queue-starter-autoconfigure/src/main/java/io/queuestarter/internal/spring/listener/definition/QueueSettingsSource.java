package io.queuestarter.internal.spring.listener.definition;

import io.queuestarter.internal.engine.queue.settings.QueueSettings;

/**
 * Resolves the settings of a queue from its annotation, the application's properties and
 * the defaults.
 */
@FunctionalInterface
public interface QueueSettingsSource {

	/**
	 * Resolves the settings of a queue.
	 * @throws RuntimeException if a value is invalid; the message names the value and its
	 * origin
	 */
	QueueSettings settingsOf(QueueDefinition definition);

}
