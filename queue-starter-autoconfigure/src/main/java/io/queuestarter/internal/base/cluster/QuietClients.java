package io.queuestarter.internal.base.cluster;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.KafkaAdminClient;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.Deserializer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ReflectionUtils;

/**
 * Creates Kafka clients that do not log their settings, which takes about a hundred lines
 * for each. No logger is changed. Kafka has no public way to do that, so each method
 * returns null if this version of Kafka lacks the constructor that it needs. It also does
 * so at level DEBUG, for those who want the settings.
 */
final class QuietClients {

	private static final Logger LOGGER = LoggerFactory.getLogger(QuietClients.class);

	private QuietClients() {
	}

	static @Nullable Admin admin(Map<String, Object> properties) {
		Constructor<?> config = constructor(AdminClientConfig.class, Map.class, boolean.class);
		Method create = Stream.of(KafkaAdminClient.class.getDeclaredMethods())
			.filter((method) -> method.getName().equals("createInternal") && method.getParameterCount() == 2
					&& method.getParameterTypes()[0] == AdminClientConfig.class && method.trySetAccessible())
			.findAny()
			.orElse(null);
		return (config != null && create != null)
				? (Admin) ReflectionUtils.invokeMethod(create, null, create(config, properties, false), null) : null;
	}

	@SuppressWarnings("unchecked")
	static @Nullable Consumer<byte[], byte[]> consumer(Map<String, Object> properties) {
		Constructor<?> config = constructor(ConsumerConfig.class, Map.class, boolean.class);
		Constructor<?> consumer = constructor(KafkaConsumer.class, ConsumerConfig.class, Deserializer.class,
				Deserializer.class);
		if (config == null || consumer == null) {
			return null;
		}
		Map<String, Object> all = new HashMap<>(properties);
		all.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
		all.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
		return (Consumer<byte[], byte[]>) create(consumer, create(config, all, false), new ByteArrayDeserializer(),
				new ByteArrayDeserializer());
	}

	private static @Nullable Constructor<?> constructor(Class<?> type, Class<?>... parameters) {
		return LOGGER.isDebugEnabled() ? null
				: Stream.of(type.getDeclaredConstructors())
					.filter((each) -> Arrays.equals(each.getParameterTypes(), parameters) && each.trySetAccessible())
					.findAny()
					.orElse(null);
	}

	/** Throws what the constructor throws, such as a {@code ConfigException}. */
	private static Object create(Constructor<?> constructor, Object... arguments) {
		try {
			return constructor.newInstance(arguments);
		}
		catch (ReflectiveOperationException ex) {
			ReflectionUtils.handleReflectionException(ex);
			throw new IllegalStateException(ex);
		}
	}

}
