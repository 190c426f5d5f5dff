package io.queuestarter.internal.base.cluster;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

/**
 * Derives the properties of the starter's own admin clients, producers and group-less
 * consumers from those of the application. Properties that Kafka does not know are kept,
 * because plug-ins read them: SSL bundles, login handlers and config providers.
 */
public final class ClientProperties {

	/** Settings of the application's producers that also apply to copies. */
	private static final Set<String> TUNING = Set.of(ProducerConfig.COMPRESSION_TYPE_CONFIG,
			ProducerConfig.BUFFER_MEMORY_CONFIG, ProducerConfig.BATCH_SIZE_CONFIG,
			ProducerConfig.MAX_REQUEST_SIZE_CONFIG, ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
			ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, ProducerConfig.CONNECTIONS_MAX_IDLE_MS_CONFIG,
			ProducerConfig.METADATA_MAX_AGE_CONFIG, ProducerConfig.METADATA_MAX_IDLE_CONFIG);

	/**
	 * Default buffer of a producer. It stays below 100 MiB, the broker's default for
	 * {@code socket.request.max.bytes}.
	 */
	private static final long BUFFER_BYTES = 64L * 1024 * 1024;

	/**
	 * Maximum size of a fetch of a group-less consumer. It is a small part of the heap,
	 * because five searches and the jobs may each hold a response.
	 */
	private static final int READER_FETCH_BYTES = (int) Math.min(8 * 1024 * 1024,
			Runtime.getRuntime().maxMemory() / 128);

	private static final Pattern LOGIN = Pattern.compile("(?i)ssl|sasl|security");

	/** Makes client ids unique: duplicate ids cause MBean conflicts. */
	private static final AtomicLong CLIENT_COUNTER = new AtomicLong();

	private ClientProperties() {
	}

	/**
	 * Returns the bootstrap servers, sorted and separated by commas, so that addresses
	 * can be compared.
	 */
	static String address(Map<String, Object> properties) {
		Object servers = properties.getOrDefault(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, "");
		String text = (servers instanceof Collection<?> list) ? StringUtils.collectionToCommaDelimitedString(list)
				: String.valueOf(servers);
		return String.join(",", new TreeSet<>(List.of(StringUtils.tokenizeToStringArray(text, ","))));
	}

	/**
	 * Returns the security properties, which determine the user that a client logs in as.
	 */
	static Map<String, Object> login(Map<String, Object> properties) {
		Map<String, Object> login = new HashMap<>(properties);
		login.keySet().removeIf((name) -> !LOGIN.matcher(name).find());
		return login;
	}

	/**
	 * Whether a consumer property of a listener also applies to the admin clients and
	 * producers of its queue.
	 */
	static boolean appliesToOtherClients(String name) {
		return !name.equals(CommonClientConfigs.CLIENT_ID_CONFIG)
				&& (AdminClientConfig.configNames().contains(name) || TUNING.contains(name));
	}

	/**
	 * Returns the properties of the application's producers, overridden by the
	 * {@link #TUNING} settings that a listener has.
	 */
	static Map<String, Object> withListenerTuning(Map<String, Object> producer, Map<String, String> listener) {
		Map<String, Object> properties = new HashMap<>(producer);
		TUNING.stream().filter(listener::containsKey).forEach((name) -> properties.put(name, listener.get(name)));
		return properties;
	}

	/** Whether the application has chosen a size that its producers' batches must fit. */
	static boolean limitsBatches(Map<String, Object> properties) {
		return Stream
			.of(ProducerConfig.BATCH_SIZE_CONFIG, ProducerConfig.BUFFER_MEMORY_CONFIG,
					ProducerConfig.MAX_REQUEST_SIZE_CONFIG)
			.anyMatch(properties::containsKey);
	}

	/** The {@code security.protocol}; empty if it is not set. */
	static String protocol(Map<String, Object> properties) {
		return Objects.toString(properties.get(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG), "")
			.toUpperCase(Locale.ROOT);
	}

	/**
	 * Keeps the properties that any kind of client needs to connect, and sets a unique
	 * client id.
	 */
	private static Map<String, Object> connection(Map<String, Object> userProperties, String clientIdPrefix) {
		Map<String, Object> properties = new HashMap<>(userProperties);
		properties.keySet()
			.removeIf((name) -> !AdminClientConfig.configNames().contains(name)
					&& (ConsumerConfig.configNames().contains(name) || ProducerConfig.configNames().contains(name)));
		properties.remove(CommonClientConfigs.RETRIES_CONFIG);
		properties.put(CommonClientConfigs.CLIENT_ID_CONFIG, clientIdPrefix + "-" + CLIENT_COUNTER.incrementAndGet());
		return properties;
	}

	static Map<String, Object> admin(Map<String, Object> userProperties) {
		Map<String, Object> properties = connection(userProperties, "queue-topics");
		// Each request has its own timeout, and the client refuses a short default.
		properties.remove(CommonClientConfigs.DEFAULT_API_TIMEOUT_MS_CONFIG);
		// Without a broker, the client would bootstrap and log a thousand times a second.
		// AdminConnection replaces it instead.
		properties.put("metadata.recovery.strategy", "none");
		properties.putIfAbsent(CommonClientConfigs.RECONNECT_BACKOFF_MAX_MS_CONFIG, 8_000);
		return properties;
	}

	/**
	 * Returns the properties of a producer of copies.
	 * @param userProperties properties of the application's client whose credentials are
	 * used
	 * @param producer properties of the application's producers, of which only
	 * {@link #TUNING} is used
	 */
	static Map<String, Object> producer(Map<String, Object> userProperties, Map<String, Object> producer,
			String clientIdPrefix) {
		Map<String, Object> properties = connection(userProperties, clientIdPrefix);
		properties.put(ProducerConfig.BUFFER_MEMORY_CONFIG, BUFFER_BYTES);
		properties.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, Integer.MAX_VALUE);
		properties.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true);
		properties.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, 5_000);
		for (Map<String, Object> application : List.of(userProperties, producer)) {
			TUNING.stream()
				.filter(application::containsKey)
				.forEach((name) -> properties.put(name, application.get(name)));
		}
		long request = number(properties, ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG);
		properties.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, (int) Math.min(request + 10_000, Integer.MAX_VALUE));
		properties.put(ProducerConfig.ACKS_CONFIG, "all");
		// Only one request at a time. A broker accepts any sequence number from an
		// unknown producer, so a second request could overtake a refused first one.
		properties.put(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1);
		properties.put(ProducerConfig.LINGER_MS_CONFIG, 5);
		properties.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, 5_000);
		return properties;
	}

	/**
	 * Returns the properties of a consumer without a group, which reads stored records
	 * such as dead letters.
	 */
	static Map<String, Object> reader(Map<String, Object> consumer) {
		Map<String, Object> properties = new HashMap<>(consumer);
		List.of(ConsumerConfig.GROUP_ID_CONFIG, ConsumerConfig.GROUP_INSTANCE_ID_CONFIG,
				ConsumerConfig.GROUP_PROTOCOL_CONFIG, ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG,
				ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG, ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG,
				ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG,
				ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG)
			.forEach(properties::remove);
		properties.put(ConsumerConfig.CLIENT_ID_CONFIG, "queue-dead-letter-reader-" + CLIENT_COUNTER.incrementAndGet());
		properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
		properties.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
		properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
		atMost(properties, ConsumerConfig.FETCH_MAX_BYTES_CONFIG, READER_FETCH_BYTES);
		atMost(properties, ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG,
				ConsumerConfig.DEFAULT_MAX_PARTITION_FETCH_BYTES);
		// The limits above count compressed bytes. Only this limit bounds the memory
		// after decompression, and five readers may run at once.
		atMost(properties, ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 20);
		properties.putAll(StoredReads.properties(consumer.get(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG)));
		return properties;
	}

	/** The elements of a setting that is a list, comma-separated text or one object. */
	public static Collection<?> listOf(@Nullable Object configured) {
		if (configured instanceof String text) {
			return List.of(StringUtils.tokenizeToStringArray(text, ","));
		}
		return (configured instanceof Collection<?> several) ? several
				: (configured != null) ? List.of(configured) : List.of();
	}

	private static void atMost(Map<String, Object> properties, String name, int max) {
		properties.putIfAbsent(name, max);
		properties.put(name, Math.min(max, number(properties, name)));
	}

	private static int number(Map<String, Object> properties, String name) {
		return (Integer) ConfigDef.parseType(name, properties.get(name), ConfigDef.Type.INT);
	}

}
