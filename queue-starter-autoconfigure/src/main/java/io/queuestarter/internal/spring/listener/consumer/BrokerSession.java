package io.queuestarter.internal.spring.listener.consumer;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.springframework.core.NestedExceptionUtils;

import io.queuestarter.internal.engine.consumer.host.SessionPolicy;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;

/**
 * Follows the session that the broker gives a group with Kafka's {@code consumer}
 * protocol. Kafka's client does not know it, so the group's configuration is read once a
 * minute. <em>Thread-safe.</em>
 */
final class BrokerSession implements SessionPolicy {

	private static final Logger LOGGER = LoggerFactory.getLogger(BrokerSession.class);

	private static final String TIMEOUT = "consumer.session.timeout.ms";

	private static final String HEARTBEAT = "consumer.heartbeat.interval.ms";

	private static final long REFRESH_NANOS = TimeUnit.MINUTES.toNanos(1);

	private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

	/** Brokers log each denied request. */
	private static final long DENIED_NANOS = TimeUnit.HOURS.toNanos(1);

	private final QueueSettings queue;

	private final SessionTimes defaults;

	private final boolean needsLongSession;

	private final Duration maxPollInterval;

	private final Supplier<CompletableFuture<Map<String, String>>> configuration;

	private final LongSupplier nanoTime;

	private final AtomicLong dueNanos;

	private final AtomicBoolean hasAdvised = new AtomicBoolean();

	/** Volatile; assumed until the broker has answered. */
	private volatile SessionTimes times;

	/**
	 * Creates the session.
	 * @param configuration requests the configuration of the group, without waiting
	 */
	BrokerSession(QueueSettings queue, ConsumerSettings settings,
			Supplier<CompletableFuture<Map<String, String>>> configuration, LongSupplier nanoTime) {
		this.queue = queue;
		this.maxPollInterval = settings.maxPollInterval();
		this.defaults = settings.sessionTimes();
		this.needsLongSession = ClassicSession.needsLongSession(queue, settings);
		this.configuration = configuration;
		this.nanoTime = nanoTime;
		this.dueNanos = new AtomicLong(nanoTime.getAsLong());
		Duration takeover = queue.properties().takeoverTime();
		this.times = (takeover != null && takeover.compareTo(this.defaults.timeout()) < 0
				&& !queue.isDefault(ClassicSession.SETTING)) ? SessionTimes.ofTakeover(takeover) : this.defaults;
	}

	@Override
	public Duration longestSilence() {
		long now = this.nanoTime.getAsLong();
		long due = this.dueNanos.get();
		if (now - due >= 0 && this.dueNanos.compareAndSet(due, now + REFRESH_NANOS)) {
			CompletableFuture<?> unused = this.configuration.get().thenAccept(this::follow).exceptionally(this::failed);
		}
		return this.times.longestSilence();
	}

	@Override
	public Duration patience() {
		return this.defaults.longestSilence();
	}

	@Override
	public Duration maxPollInterval() {
		return this.maxPollInterval;
	}

	@Override
	public boolean isShortened() {
		return this.times.timeout().compareTo(this.defaults.timeout()) < 0;
	}

	private void follow(Map<String, String> group) {
		this.times = new SessionTimes(millis(group, TIMEOUT), millis(group, HEARTBEAT));
		Duration takeover = this.queue.properties().takeoverTime();
		if (takeover != null && takeover.compareTo(this.times.timeout()) < 0 && !this.needsLongSession
				&& this.hasAdvised.compareAndSet(false, true)) {
			LOGGER.info(
					"Queue '{}' is taken over {} ms after a crash, because with group.protocol=consumer the broker decides, and not takeover-time. "
							+ "To shorten that, set {} and {} of its group",
					this.queue.id(), this.times.timeout().toMillis(), TIMEOUT, HEARTBEAT);
		}
	}

	private static Duration millis(Map<String, String> group, String name) {
		return Duration.ofMillis(
				Long.parseLong(Objects.requireNonNull(group.get(name), () -> "The broker has no " + name).strip()));
	}

	private @Nullable Void failed(Throwable error) {
		Throwable cause = NestedExceptionUtils.getMostSpecificCause(error);
		if (cause instanceof AuthorizationException) {
			this.dueNanos.set(this.nanoTime.getAsLong() + DENIED_NANOS);
		}
		else if (cause instanceof RetriableException) {
			this.dueNanos.set(this.nanoTime.getAsLong() + RETRY_NANOS);
		}
		boolean isNews = !(cause instanceof RetriableException) && this.hasAdvised.compareAndSet(false, true);
		LOGGER.atLevel(isNews ? Level.INFO : Level.DEBUG)
			.log("Queue '{}' cannot read the session timeout of its group, and assumes {} ms: {}. "
					+ "If the broker's is shorter, set takeover-time to it. Reading it needs DESCRIBE_CONFIGS on the group, and kafka-clients 4",
					this.queue.id(), this.times.timeout().toMillis(), cause.toString());
		return null;
	}

}
