package io.queuestarter.internal.base.cluster;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

import org.apache.kafka.clients.producer.ProducerConfig;
import org.springframework.kafka.core.ProducerFactory;

/**
 * Notices when the application changes the credentials of one of its factories, as with
 * {@code updateConfigs}. Credentials that come with other bootstrap servers are ignored,
 * because they must not be sent to the first ones. <em>Thread-safe.</em>
 */
public final class LoginWatch {

	private final String address;

	private final Supplier<Map<String, Object>> application;

	/** The last properties that named the address. */
	private final AtomicReference<Map<String, Object>> known;

	/**
	 * Creates a watch.
	 * @param first the properties that the present clients have
	 * @param application returns the factory's current properties
	 */
	public LoginWatch(Map<String, Object> first, Supplier<Map<String, Object>> application) {
		this.address = ClientProperties.address(first);
		this.known = new AtomicReference<>(new HashMap<>(first));
		this.application = application;
	}

	/** Returns {@code true} once for each change. */
	public boolean hasChanged() {
		Map<String, Object> before = Objects.requireNonNull(this.known.get());
		Map<String, Object> current = this.application.get();
		if (current.equals(before) || !ClientProperties.address(current).equals(this.address)) {
			return false;
		}
		Map<String, Object> login = ClientProperties.login(current);
		if (!login.equals(ClientProperties.login(this.application.get()))) {
			// Two reads differ if an update is under way, which a later call notices.
			// They also differ if the factory creates another token for each call, which
			// is no change of its credentials.
			return false;
		}
		// If several threads see the same change, only the first reports it.
		boolean isFirst = this.known.compareAndSet(before, new HashMap<>(current));
		return isFirst && !login.equals(ClientProperties.login(before));
	}

	/**
	 * Gives the credentials to a factory, for its next producer. That includes the
	 * properties that Kafka does not know, because login handlers read them.
	 */
	public void applyTo(ProducerFactory<?, ?> factory) {
		forLogin(factory.getConfigurationProperties()).keySet().forEach(factory::removeConfig);
		factory.updateConfigs(forLogin(Objects.requireNonNull(this.known.get())));
	}

	private static Map<String, Object> forLogin(Map<String, Object> properties) {
		Map<String, Object> needed = new HashMap<>(properties);
		needed.keySet().removeAll(ProducerConfig.configNames());
		needed.putAll(ClientProperties.login(properties));
		return needed;
	}

}
