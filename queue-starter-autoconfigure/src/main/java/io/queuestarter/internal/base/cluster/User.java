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
final class User {

	private final String address;

	private final Supplier<Map<String, Object>> application;

	private final Requests requests;

	private final ClientFactory clients;

	/**
	 * When the cluster first denied this user the producer id that idempotent writes
	 * need; null if it never did.
	 */
	private final AtomicReference<@Nullable Long> idempotenceDenied = new AtomicReference<>();

	/** Volatile; the last properties that named the address. */
	private volatile Map<String, Object> properties;

	/** Volatile; set once. */
	private volatile boolean isClosed;

	User(Map<String, Object> first, Supplier<Map<String, Object>> application, ClientFactory clients) {
		this.address = ClientProperties.address(first);
		this.properties = new HashMap<>(first);
		this.application = application;
		this.clients = clients;
		this.requests = new Requests(new AdminConnection(this::properties, clients));
	}

	boolean isIdempotenceDenied() {
		return this.idempotenceDenied.get() != null;
	}

	/**
	 * Whether idempotence was denied so recently that writes of the old, idempotent
	 * producers may still fail.
	 */
	boolean isDenialRecent() {
		Long nanos = this.idempotenceDenied.get();
		return nanos != null && this.clients.time().nanoTime() - nanos < TimeUnit.SECONDS.toNanos(30);
	}

	/**
	 * Remembers that the cluster denies idempotent writes. Returns true the first time.
	 */
	boolean denyIdempotence() {
		return this.idempotenceDenied.compareAndSet(null, this.clients.time().nanoTime());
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
		Map<String, Object> current = new HashMap<>(this.application.get());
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

	void disconnect() {
		this.requests.connection().disconnect();
	}

	void close() {
		this.isClosed = true;
		disconnect();
	}

}
