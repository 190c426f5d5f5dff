package io.queuestarter.autoconfigure;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.env.Environment;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.names.Names;
import io.queuestarter.internal.base.names.Spelling;

/**
 * Finds settings of queues that do not exist.
 *
 * @param properties all keys of the starter
 * @param variables knows which come from environment variables
 * @param environment their source
 */
record UnknownQueues(KafkaQueueProperties properties, EnvironmentVariables variables, Environment environment) {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueuePropertiesCheck.class);

	void refuse(Collection<String> ids) {
		Set<String> known = new TreeSet<>(ids);
		for (String key : this.properties.listenerKeys()) {
			if (known.contains(key)) {
				continue;
			}
			List<String> queues = known.stream().filter((id) -> configures(key, id, known)).toList();
			if (queues.size() != 1) {
				report(key, queues, known);
			}
		}
	}

	/** Spring Boot merges the spellings of a key, except those in brackets. */
	private boolean configures(String key, String id, Set<String> known) {
		return Names.keyOf(id, this.properties.listenerKeys(), known)
			.filter((used) -> used.equals(key)
					|| ((used + key).matches("[\\w-]+") && Names.fold(used).equals(Names.fold(key))))
			.isPresent();
	}

	private void report(String key, List<String> queues, Set<String> known) {
		String advice = "Known ids: " + known + "." + Spelling.suggestion(key, known);
		List<String> sources = this.variables.onlySourcesOf(key);
		if (sources.isEmpty() || !queues.isEmpty()) {
			throw new QueueConfigurationException(
					"kafka-queue.listeners." + key + " configures queue '" + key + "', but "
							+ (queues.isEmpty() ? "there is none." : "that may be any of " + queues + "."),
					advice + " For a @KafkaListener, add it to kafka-queue.adopt, or remove these settings."
							+ " An id with other characters than letters, digits and '-' needs brackets: \"[orders.v1]\"."

							+ " A queue without a method needs 'push.topics' and 'push.url' in "
							+ Places.of(PushConfiguration.LISTENERS + key, this.environment) + ".");
		}
		LOGGER.warn("Environment variable {} has no effect, because there is no queue '{}'. {}",
				String.join(", ", sources), key, advice);
	}

}
