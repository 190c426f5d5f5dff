package io.queuestarter.internal.base.cluster;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.StringUtils;

/**
 * The Kafka users as which the application connects to one cluster: the user of its
 * consumers, and perhaps a second user of its producers. Queues fall back to the second
 * user if the first may not write or create a topic. <em>Thread-safe.</em>
 */
final class KafkaUsers {

	private static final Logger LOGGER = LoggerFactory.getLogger(KafkaUsers.class);

	private final KafkaUser consumer;

	private final Supplier<Map<String, Object>> producerProperties;

	/** The producers' user, by its bootstrap servers. */
	private final Map<String, KafkaUser> producers = new ConcurrentHashMap<>();

	/** Whether bootstrap servers lead to the consumers' cluster. */
	private final Map<String, Boolean> sameCluster = new ConcurrentHashMap<>();

	/**
	 * Whether a listener has its own consumer factory or bootstrap servers. The servers
	 * of the application's producers may then not even exist.
	 */
	private final boolean isChosenByListener;

	KafkaUsers(KafkaUser consumer, Supplier<Map<String, Object>> producerProperties, boolean isChosenByListener) {
		this.isChosenByListener = isChosenByListener;
		this.consumer = consumer;
		this.producerProperties = producerProperties;
		this.sameCluster.put(consumer.address(), true);
	}

	KafkaUser consumer() {
		return this.consumer;
	}

	Map<String, Object> producerProperties() {
		return this.producerProperties.get();
	}

	/**
	 * Returns the producers' user, if it differs from the consumers' user and is known to
	 * be on the same cluster. Its credentials go to the producers' own bootstrap servers
	 * only. May block.
	 */
	Optional<KafkaUser> producer() {
		Map<String, Object> properties = producerProperties();
		String address = ClientProperties.address(properties);
		if (address.isEmpty() || !isSecondUser(properties)) {
			return Optional.empty();
		}
		return Optional
			.of(this.producers.computeIfAbsent(address,
					(key) -> new KafkaUser(properties, this.producerProperties, this.consumer.clients())))
			.filter(this::isOnSameCluster);
	}

	/**
	 * Whether the producers have other credentials, and it is safe to connect with them.
	 * Spring Boot also configures producers that nobody uses, so their protocol may be
	 * wrong. A client that speaks plain text to a TLS port takes the answer for a length,
	 * and runs out of memory.
	 * <p>
	 * So the producers must have a protocol. On the consumers' servers, it must be the
	 * consumers' protocol. Other servers are tried only if the listener has not chosen
	 * its own.
	 */
	private boolean isSecondUser(Map<String, Object> producer) {
		Map<String, Object> own = this.consumer.properties();
		String protocol = ClientProperties.protocol(producer);
		boolean isSafeToConnect = ClientProperties.address(producer).equals(this.consumer.address())
				? protocol.equals(ClientProperties.protocol(own)) : !this.isChosenByListener;
		return isSafeToConnect && !protocol.isEmpty()
				&& !ClientProperties.login(producer).equals(ClientProperties.login(own));
	}

	private boolean isOnSameCluster(KafkaUser user) {
		Boolean known = this.sameCluster.get(user.address());
		if (known != null) {
			return known;
		}
		try {
			String id = user.topics().clusterId();
			boolean isSame = StringUtils.hasText(id) && id.equals(this.consumer.topics().clusterId());
			this.sameCluster.put(user.address(), isSame);
			if (!isSame) {
				user.disconnect();
			}
			return isSame;
		}
		catch (ClusterException ex) {
			// No warning here, because the caller reports the permission that the
			// consumers' user lacks.
			LOGGER.debug("The cluster of the application's producers is unknown", ex);
			return false;
		}
	}

	void forEach(Consumer<KafkaUser> action) {
		action.accept(this.consumer);
		this.producers.values().forEach(action);
	}

}
