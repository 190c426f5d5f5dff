package io.queuestarter.internal.base.cluster;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import org.apache.kafka.clients.CommonClientConfigs;
import org.springframework.kafka.core.ConsumerFactory;

/**
 * The clusters of an application. Queues that connect in the same way share one
 * {@link KafkaCluster}. <em>Thread-safe.</em>
 */
public final class Clusters implements AutoCloseable {

	private final Supplier<Map<String, Object>> consumer;

	private final Supplier<Map<String, Object>> producer;

	private final ClientFactory clients;

	private final Map<Key, KafkaCluster> clusters = new ConcurrentHashMap<>();

	/**
	 * Creates the clusters, without connecting.
	 * @param consumer current properties of the application's consumers
	 * @param producer current properties of its producers
	 * @param clients creates their clients
	 */
	public Clusters(Supplier<Map<String, Object>> consumer, Supplier<Map<String, Object>> producer,
			ClientFactory clients) {
		this.clients = clients;
		this.consumer = consumer;
		this.producer = producer;
	}

	public ClientFactory clients() {
		return this.clients;
	}

	/**
	 * Returns the cluster to which a listener's consumers would connect now.
	 * @param listener consumer properties of the listener, which override the
	 * application's
	 */
	public KafkaCluster of(Map<String, String> listener) {
		return of(new ConsumerOverrides(null, listener));
	}

	/**
	 * Returns the cluster to which the consumers of a listener would connect now, if the
	 * listener may have its own consumer factory. A listener that only overrides pure
	 * consumer settings shares the cluster with other listeners of its factory.
	 */
	public KafkaCluster of(ConsumerOverrides overrides) {
		ConsumerFactory<?, ?> factory = overrides.factory();
		Map<String, String> listener = overrides.properties();
		Map<String, String> own = listener.keySet().stream().anyMatch(ClientProperties::isShared) ? listener : Map.of();
		Supplier<Map<String, Object>> current = () -> {
			Map<String, Object> properties = new HashMap<>(
					(factory != null) ? factory.getConfigurationProperties() : this.consumer.get());
			properties.putAll(own);
			return properties;
		};
		User user = new User(current.get(), current, this.clients);
		return this.clusters.computeIfAbsent(new Key(user.address(), new ConsumerOverrides(factory, own)),
				(key) -> new KafkaCluster(new Users(user, () -> ClientProperties.tuned(this.producer.get(), own),
						factory != null || own.containsKey(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG))));
	}

	/**
	 * Replaces the clients of all clusters, and waits for their pending writes. That is
	 * needed after the host's clock was set back, which stalls Kafka's clients.
	 */
	public void replaceClients() {
		this.clusters.values().forEach(KafkaCluster::replaceClients);
	}

	@Override
	public void close() {
		this.clusters.values().forEach(KafkaCluster::close);
	}

	private record Key(String address, ConsumerOverrides overrides) {
	}

}
