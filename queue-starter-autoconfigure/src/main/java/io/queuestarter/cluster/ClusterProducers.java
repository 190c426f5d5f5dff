package io.queuestarter.cluster;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Producers for one cluster, created on first use. A topic is written as the consumers'
 * user, unless only the producers' user may write it. <em>Thread-safe.</em>
 */
final class ClusterProducers implements CopyProducers {

	private static final Logger LOGGER = LoggerFactory.getLogger(ClusterProducers.class);

	/** Longer than the default delivery timeout. */
	static final Duration PATIENT = Duration.ofSeconds(20);

	/** Time in which a producer may finish its writes when it is closed. */
	private final Duration close;

	private final Users users;

	private final String client;

	/** Whether all topics exist already, so that requests may overlap. */
	private final boolean overlaps;

	/** By topic. */
	private final Map<String, User> writers = new ConcurrentHashMap<>();

	/** The user whose write was denied last, by topic. */
	private final Map<String, User> denied = new ConcurrentHashMap<>();

	private final Map<Variant, Producer<byte[], byte[]>> producers = new ConcurrentHashMap<>();

	ClusterProducers(Users users, String client, boolean overlaps, Duration close) {
		this.close = close;
		this.overlaps = overlaps;
		this.users = users;
		this.client = client;
	}

	@Override
	public Producer<byte[], byte[]> of(String topic, Compression compression) {
		User writer = this.writers.get(topic);
		if (writer == null) {
			writer = choose(topic);
			this.writers.put(topic, writer);
		}
		return this.producers.computeIfAbsent(new Variant(writer, compression),
				(variant) -> variant.user().threads().withClassLoader(() -> create(variant)));
	}

	private User choose(String topic) {
		User consumer = this.users.consumer();
		TopicState own = consumer.topics().quietly().state(topic);
		if (own.allows(AclOperation.WRITE) && !consumer.equals(this.denied.remove(topic))) {
			return consumer;
		}
		return this.users.producer().filter((other) -> mayWrite(other, own)).orElse(consumer);
	}

	private static boolean mayWrite(User other, TopicState topic) {
		try {
			TopicState seen = other.topics().state(topic.name());
			// Clusters that were set up from one template may have the same cluster id.
			return seen.allows(AclOperation.WRITE) && (topic.isDenied() || Objects.equals(topic.id(), seen.id()));
		}
		catch (ClusterException ex) {
			LOGGER.warn("The user of the application's producers cannot write copies; trying that of its consumers. {}",
					ex.getMessage());
			return false;
		}
	}

	private Producer<byte[], byte[]> create(Variant variant) {
		Map<String, Object> properties = ClientProperties.producer(variant.user().properties(),
				this.users.producerProperties(), this.client);
		if (variant.compression() != Compression.CONFIGURED) {
			properties.put(ProducerConfig.COMPRESSION_TYPE_CONFIG,
					variant.compression().name().toLowerCase(Locale.ROOT));
		}
		if (this.overlaps
				&& Boolean.parseBoolean(String.valueOf(properties.get(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG)))) {
			properties.remove(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION);
		}
		return new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
	}

	@Override
	public void denied(String topic) {
		User writer = this.writers.remove(topic);
		if (writer != null) {
			this.denied.put(topic, writer);
		}
	}

	@Override
	public void reset() {
		this.writers.clear();
		for (Variant variant : this.producers.keySet()) {
			Producer<byte[], byte[]> producer = this.producers.remove(variant);
			if (producer != null) {
				producer.close(this.close);
			}
		}
	}

	private record Variant(User user, Compression compression) {
	}

}
