package io.queuestarter.internal.spring.listener.consumer;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.jspecify.annotations.Nullable;

/**
 * The Kafka consumer properties of a queue, from its two sources.
 *
 * @param application the properties of the application's consumer factory
 * @param listener the properties of the annotation, which take precedence
 */
public record ConsumerSettings(Map<String, Object> application, Properties listener) {

	/** Read once, because Kafka's client copies all its definitions for each request. */
	private static final Map<String, Object> DEFAULTS = ConsumerConfig.configDef().defaultValues();

	public @Nullable Object get(String name) {
		String own = this.listener.getProperty(name);
		return (own != null) ? own : this.application.get(name);
	}

	/** Without the setting, the default of the Kafka client on the class path counts. */
	public @Nullable Object getOrDefault(String name) {
		Object value = get(name);
		return (value != null) ? value : DEFAULTS.get(name);
	}

	Map<String, Object> all() {
		Map<String, Object> all = new HashMap<>(this.application);
		this.listener.stringPropertyNames().forEach((name) -> all.put(name, this.listener.getProperty(name)));
		return all;
	}

	boolean usesClassicProtocol() {
		return !"consumer".equalsIgnoreCase(String.valueOf(getOrDefault(ConsumerConfig.GROUP_PROTOCOL_CONFIG)).trim());
	}

	/**
	 * The times of the classic protocol that these properties or Kafka's defaults give.
	 */
	SessionTimes sessionTimes() {
		return new SessionTimes(Duration.ofMillis(millis(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG)),
				Duration.ofMillis(millis(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG)));
	}

	Duration maxPollInterval() {
		return Duration.ofMillis(millis(ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG));
	}

	/**
	 * Uses Kafka's default if the value is missing or not a number. Kafka's client
	 * resolves or refuses such a value itself.
	 */
	private long millis(String name) {
		String value = String.valueOf(get(name)).trim();
		return Long.parseLong(value.matches("[0-9]{1,10}") ? value : String.valueOf(DEFAULTS.get(name)));
	}

}
