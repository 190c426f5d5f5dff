package io.queuestarter.internal.autoconfigure.settings;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.env.Environment;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.base.names.Names;
import io.queuestarter.internal.base.names.Spelling;

/**
 * Rejects keys under {@code kafka-queue.listeners} that match no queue, or several, so
 * that a misspelled id is noticed. An unknown id that only environment variables name
 * causes just a warning.
 *
 * @param properties the bound {@code kafka-queue} properties
 * @param variables knows which keys come from environment variables
 * @param environment provides the file and line of a key
 */
public record UnknownQueues(KafkaQueueProperties properties, EnvironmentVariables variables, Environment environment) {

	private static final Logger LOGGER = LoggerFactory.getLogger(UnknownQueues.class);

	public void refuse(Collection<String> ids) {
		Set<String> known = new TreeSet<>(ids);
		for (String key : this.properties.listeners().keySet()) {
			if (known.contains(key)) {
				continue;
			}
			List<String> queues = known.stream().filter((id) -> configures(key, id, known)).toList();
			if (queues.size() != 1) {
				report(key, queues, known);
			}
		}
	}

	/**
	 * Whether a key configures a queue. Spring Boot merges spellings such as {@code
	 * trip-billing} and {@code tripBilling}, except those in brackets. So another
	 * spelling of the key in use counts, too.
	 */
	private boolean configures(String key, String id, Set<String> known) {
		return Names.keyOf(id, this.properties.listeners().keySet(), known)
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
							+ KeyOrigins.of(PushConfiguration.LISTENERS + key, this.environment) + ".");
		}
		LOGGER.warn("Environment variable {} has no effect, because there is no queue '{}'. {}",
				String.join(", ", sources), key, advice);
	}

}
