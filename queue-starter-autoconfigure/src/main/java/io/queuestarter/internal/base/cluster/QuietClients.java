package io.queuestarter.internal.base.cluster;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.KafkaAdminClient;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.utils.Time;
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

	/** By name, because a later version may lack these internal classes. */
	private static final String PRODUCER_PARAMETERS = namesOf(ProducerConfig.class, Serializer.class, Serializer.class)
			+ " org.apache.kafka.clients.producer.internals.ProducerMetadata org.apache.kafka.clients.KafkaClient"
			+ " org.apache.kafka.clients.producer.internals.ProducerInterceptors";

	private static final String TIME = "org.apache.kafka.common.utils.Time";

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

	@SuppressWarnings("unchecked")
	static @Nullable Producer<byte[], byte[]> producer(Map<String, Object> properties) {
		Constructor<?> config = quietProducerConfig();
		Constructor<?> ofKafka4 = constructor(KafkaProducer.class,
				PRODUCER_PARAMETERS + " org.apache.kafka.clients.ApiVersions " + TIME);
		Constructor<?> ofKafka3 = constructor(KafkaProducer.class, PRODUCER_PARAMETERS + " " + TIME);
		if (config == null || (ofKafka4 == null && ofKafka3 == null)) {
			return null;
		}
		Map<String, Object> all = new HashMap<>(properties);
		all.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
		all.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
		Object settings = create(config, ProducerConfig.configDef(), all, false);
		Serializer<byte[]> bytes = new ByteArraySerializer();
		// The public constructors pass the same arguments.
		return (Producer<byte[], byte[]>) ((ofKafka4 != null)
				? create(ofKafka4, settings, bytes, bytes, null, null, null, new ApiVersions(), Time.SYSTEM)
				: create(Objects.requireNonNull(ofKafka3), settings, bytes, bytes, null, null, null, Time.SYSTEM));
	}

	/**
	 * Only the superclass of {@code ProducerConfig} has a constructor that does not log.
	 * The JDK can run that in its place, which is the same while it has no fields of its
	 * own.
	 */
	private static @Nullable Constructor<?> quietProducerConfig() {
		Constructor<?> inherited = constructor(AbstractConfig.class, ConfigDef.class, Map.class, boolean.class);
		if (inherited == null || ProducerConfig.class.getSuperclass() != AbstractConfig.class
				|| !Stream.of(ProducerConfig.class.getDeclaredFields())
					.allMatch((field) -> Modifier.isStatic(field.getModifiers()))) {
			return null;
		}
		try {
			Class<?> factory = Class.forName("sun.reflect.ReflectionFactory");
			return (Constructor<?>) factory.getMethod("newConstructorForSerialization", Class.class, Constructor.class)
				.invoke(factory.getMethod("getReflectionFactory").invoke(null), ProducerConfig.class, inherited);
		}
		catch (ReflectiveOperationException ex) {
			LOGGER.trace("This JVM lacks the module jdk.unsupported, so producers log their settings", ex);
			return null;
		}
	}

	private static @Nullable Constructor<?> constructor(Class<?> type, Class<?>... parameters) {
		return constructor(type, namesOf(parameters));
	}

	private static String namesOf(Class<?>... types) {
		return Stream.of(types).map(Class::getName).collect(Collectors.joining(" "));
	}

	private static @Nullable Constructor<?> constructor(Class<?> type, String parameters) {
		return LOGGER.isDebugEnabled() ? null
				: Stream.of(type.getDeclaredConstructors())
					.filter((each) -> namesOf(each.getParameterTypes()).equals(parameters) && each.trySetAccessible())
					.findAny()
					.orElse(null);
	}

	/** Throws what the constructor throws, such as a {@code ConfigException}. */
	private static Object create(Constructor<?> constructor, @Nullable Object... arguments) {
		try {
			return constructor.newInstance(arguments);
		}
		catch (ReflectiveOperationException ex) {
			ReflectionUtils.handleReflectionException(ex);
			throw new IllegalStateException(ex);
		}
	}

}
