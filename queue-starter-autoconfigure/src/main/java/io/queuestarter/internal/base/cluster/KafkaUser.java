package io.queuestarter.internal.base.cluster;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * One Kafka user (one set of credentials) at fixed bootstrap servers, with its admin
 * client. New clients get the application's current properties, such as a rotated
 * password. If the application switches to other servers, this user keeps the last
 * properties for its own servers. <em>Thread-safe.</em>
 */
final class KafkaUser {

	private final String address;

	private final Supplier<Map<String, Object>> applicationProperties;

	private final AdminRequests requests;

	private final ClientFactory clients;

	private final LoginWatch login;

	/**
	 * When the cluster first denied this user the producer id that idempotent writes
	 * need; null if it never did.
	 */
	private final AtomicReference<@Nullable Long> idempotenceDeniedNanos = new AtomicReference<>();

	/** Volatile; the last properties that named the address. */
	private volatile Map<String, Object> properties;

	/** Volatile; set once. */
	private volatile boolean isClosed;

	KafkaUser(Map<String, Object> first, Supplier<Map<String, Object>> applicationProperties, ClientFactory clients) {
		this.address = ClientProperties.address(first);
		this.properties = new HashMap<>(first);
		this.applicationProperties = applicationProperties;
		this.clients = clients;
		this.login = new LoginWatch(first, applicationProperties);
		this.requests = new AdminRequests(new AdminConnection(this::properties, clients));
	}

	boolean isIdempotenceDenied() {
		return this.idempotenceDeniedNanos.get() != null;
	}

	/**
	 * Whether idempotence was denied so recently that writes of the old, idempotent
	 * producers may still fail.
	 */
	boolean isIdempotenceDenialRecent() {
		Long nanos = this.idempotenceDeniedNanos.get();
		return nanos != null && this.clients.time().nanoTime() - nanos < TimeUnit.SECONDS.toNanos(30);
	}

	/**
	 * Remembers that the cluster denies idempotent writes. Returns true the first time.
	 */
	boolean markIdempotenceDenied() {
		return this.idempotenceDeniedNanos.compareAndSet(null, this.clients.time().nanoTime());
	}

	ClientFactory clients() {
		return this.clients;
	}

	String address() {
		return this.address;
	}

	/** Properties for a new client. */
	Map<String, Object> properties() {
		if (this.isClosed) {
			throw new IllegalStateException("The application has shut down");
		}
		Map<String, Object> current = new HashMap<>(this.applicationProperties.get());
		if (ClientProperties.address(current).equals(this.address)) {
			this.properties = current;
		}
		return this.properties;
	}

	TopicAdmin topics() {
		return new TopicAdmin(this.requests);
	}

	GroupAdmin groups() {
		return new GroupAdmin(this.requests);
	}

	/** Replaces the admin client if the credentials have changed, and says if so. */
	boolean followLogin() {
		this.requests.connection().closeRetiredIfDue();
		boolean hasChanged = !this.isClosed && this.login.hasChanged();
		if (hasChanged) {
			this.requests.connection().retire();
		}
		return hasChanged;
	}

	void disconnect() {
		this.requests.connection().disconnect();
	}

	void close() {
		this.isClosed = true;
		disconnect();
	}

}
