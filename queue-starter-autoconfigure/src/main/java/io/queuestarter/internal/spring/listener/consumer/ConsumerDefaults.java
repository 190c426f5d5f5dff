package io.queuestarter.internal.spring.listener.consumer;

import java.util.Map;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.jspecify.annotations.Nullable;

/**
 * The default consumer properties of the Kafka client on the class path. They are read
 * once, because the client copies all its definitions for each request.
 * <em>Thread-safe.</em>
 */
public final class ConsumerDefaults {

	private static final Map<String, Object> VALUES = ConsumerConfig.configDef().defaultValues();

	private ConsumerDefaults() {
	}

	public static @Nullable Object of(String name) {
		return VALUES.get(name);
	}

}
