package io.queuestarter.internal.spring.listener;

import io.queuestarter.internal.engine.queue.settings.QueueSettings;

/**
 * Resolves the settings of queues.
 */
@FunctionalInterface
public interface QueueSettingsSource {

	/**
	 * Resolves the settings of a queue.
	 * @param definition the queue
	 * @return its settings
	 * @throws RuntimeException if a value is invalid; the message names the value and its
	 * origin
	 */
	QueueSettings settingsOf(QueueDefinition definition);

}
