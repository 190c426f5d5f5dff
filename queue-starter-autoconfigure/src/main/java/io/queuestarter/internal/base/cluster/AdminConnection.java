package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * Holds the admin client of one Kafka user (one set of credentials). The client is
 * created on first use. It is replaced when it cannot connect, because a client never
 * recovers from an expired key store, an old password, or brokers that all have moved.
 * <em>Thread-safe.</em>
 */
final class AdminConnection {

	/**
	 * Minimum age at which a failing client is replaced, because each new client logs a
	 * hundred lines.
	 */
	private static final Duration MIN_CLIENT_AGE = Duration.ofMinutes(1);

	/** Time until the next try, after a client could not be created. */
	private static final Duration CREATION_PAUSE = Duration.ofSeconds(10);

	private static final Duration RETIREMENT_TIME = Duration.ofSeconds(5);

	private final Supplier<Map<String, Object>> userProperties;

	private final ClientFactory clients;

	@GuardedBy("this")
	private @Nullable Admin client;

	/** The client with the former credentials, until it is closed. */
	@GuardedBy("this")
	private @Nullable Admin retired;

	@GuardedBy("this")
	private long retiredNanos;

	/** The security properties with which the client was created. */
	@GuardedBy("this")
	private Map<String, Object> login = Map.of();

	@GuardedBy("this")
	private long createdNanos;

	/** Why the last client could not be created. */
	@GuardedBy("this")
	private @Nullable KafkaException creationFailure;

	AdminConnection(Supplier<Map<String, Object>> userProperties, ClientFactory clients) {
		this.clients = clients;
		this.userProperties = userProperties;
	}

	TimeSource time() {
		return this.clients.time();
	}

	synchronized Admin client() {
		if (this.client == null) {
			if (this.creationFailure != null && !isOlderThan(CREATION_PAUSE)) {
				throw this.creationFailure;
			}
			Map<String, Object> properties = this.userProperties.get();
			this.login = ClientProperties.login(properties);
			this.createdNanos = this.clients.time().nanoTime();
			this.creationFailure = null;
			try {
				this.client = this.clients.admin(ClientProperties.admin(properties));
			}
			catch (KafkaException ex) {
				this.creationFailure = ex;
				throw ex;
			}
		}
		return this.client;
	}

	/**
	 * Call this after a request has timed out or a login has failed. It closes the client
	 * if that is older than a minute, or if the application's credentials have changed.
	 */
	synchronized void onConnectionFailure() {
		if (this.client != null && (isOlderThan(MIN_CLIENT_AGE)
				|| !this.login.equals(ClientProperties.login(this.userProperties.get())))) {
			disconnect();
		}
	}

	@GuardedBy("this")
	private boolean isOlderThan(Duration age) {
		return this.clients.time().nanoTime() - this.createdNanos > age.toNanos();
	}

	/**
	 * Like {@link #disconnect()}, but lets the open requests finish. The client is closed
	 * only later, because a closing client refuses the second step of a request, such as
	 * the one after it has found a group's coordinator.
	 */
	synchronized void retire() {
		this.creationFailure = null;
		if (this.client != null) {
			closeRetired();
			this.retired = this.client;
			this.retiredNanos = this.clients.time().nanoTime();
			this.client = null;
		}
	}

	/** Closes the retired client, once its requests have had their time. */
	synchronized void closeRetiredIfDue() {
		if (this.clients.time().nanoTime() - this.retiredNanos >= RETIREMENT_TIME.toNanos()) {
			closeRetired();
		}
	}

	@GuardedBy("this")
	private void closeRetired() {
		if (this.retired != null) {
			this.retired.close(Duration.ZERO);
			this.retired = null;
		}
	}

	/** Closes the client. The next request creates another. */
	synchronized void disconnect() {
		closeRetired();
		if (this.client != null) {
			this.client.close(Duration.ZERO);
			this.client = null;
		}
	}

}
