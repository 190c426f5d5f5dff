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

	private final Supplier<Map<String, Object>> consumerProperties;

	private final Supplier<Map<String, Object>> producerProperties;

	private final ClientFactory clients;

	private final Map<Key, KafkaCluster> clusters = new ConcurrentHashMap<>();

	/**
	 * Creates the clusters, without connecting. The suppliers return the current
	 * properties of the application's consumers and producers.
	 */
	public Clusters(Supplier<Map<String, Object>> consumerProperties, Supplier<Map<String, Object>> producerProperties,
			ClientFactory clients) {
		this.clients = clients;
		this.consumerProperties = consumerProperties;
		this.producerProperties = producerProperties;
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
		Map<String, String> connectionOverrides = listener.keySet()
			.stream()
			.anyMatch(ClientProperties::appliesToOtherClients) ? listener : Map.of();
		Supplier<Map<String, Object>> current = () -> {
			Map<String, Object> properties = new HashMap<>(
					(factory != null) ? factory.getConfigurationProperties() : this.consumerProperties.get());
			properties.putAll(connectionOverrides);
			return properties;
		};
		KafkaUser user = new KafkaUser(current.get(), current, this.clients);
		return this.clusters.computeIfAbsent(
				new Key(user.address(), new ConsumerOverrides(factory, connectionOverrides)),
				(key) -> new KafkaCluster(new KafkaUsers(user,
						() -> ClientProperties.withListenerTuning(this.producerProperties.get(), connectionOverrides),
						factory != null
								|| connectionOverrides.containsKey(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG))));
	}

	/**
	 * Replaces the clients of all clusters, and waits a limited time for their pending
	 * writes. That is needed after the host's clock was set back, which stalls Kafka's
	 * clients.
	 */
	public void replaceClients() {
		this.clusters.values().forEach(KafkaCluster::replaceClients);
	}

	/**
	 * Replaces the clients whose credentials the application has changed, and waits a
	 * limited time for their pending requests.
	 */
	public void followLogins() {
		this.clusters.values().forEach(KafkaCluster::followLogins);
	}

	@Override
	public void close() {
		this.clusters.values().forEach(KafkaCluster::close);
	}

	private record Key(String address, ConsumerOverrides overrides) {
	}

}
