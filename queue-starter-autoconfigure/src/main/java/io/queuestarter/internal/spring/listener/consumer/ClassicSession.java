package io.queuestarter.internal.spring.listener.consumer;

import java.time.Duration;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.engine.consumer.host.SessionPolicy;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;

/**
 * Turns {@code takeover-time} into the timers of Kafka's classic group protocol, in which
 * each consumer chooses its own. Kafka properties of the application stay.
 * <em>Thread-safe.</em>
 */
final class ClassicSession implements SessionPolicy {

	static final String SETTING = "takeover-time";

	private static final Logger LOGGER = LoggerFactory.getLogger(ClassicSession.class);

	/**
	 * All queues of a process together send about 100 heartbeats a second, unless Kafka's
	 * default gives more.
	 */
	private static final Duration HEARTBEAT_PER_CONSUMER = Duration.ofMillis(10);

	/** Kafka's advice for the shortest session. */
	private static final int MIN_HEARTBEATS = 3;

	private final QueueSettings queue;

	/** The times without {@code takeover-time}. */
	private final SessionTimes given;

	private final SessionTimes chosen;

	private final AtomicBoolean isRefused;

	private final Duration maxPollInterval;

	/**
	 * Chooses the times.
	 * @param consumers number of consumers of all queues in the process
	 * @param isRefused whether the broker has refused the session of any consumer of this
	 * queue
	 */
	ClassicSession(QueueSettings queue, ConsumerSettings settings, int consumers, AtomicBoolean isRefused) {
		this.queue = queue;
		this.maxPollInterval = settings.maxPollInterval();
		this.isRefused = isRefused;
		this.given = settings.sessionTimes();
		Duration takeover = queue.properties().takeoverTime();
		this.chosen = (takeover != null) ? choose(SessionTimes.ofTakeover(takeover), queue, settings, consumers)
				: this.given;
	}

	private static SessionTimes choose(SessionTimes wanted, QueueSettings queue, ConsumerSettings settings,
			int consumers) {
		SessionTimes given = settings.sessionTimes();
		Duration heartbeat = (settings.get(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG) != null) ? given.heartbeat()
				: min(given.heartbeat(), max(wanted.heartbeat(), HEARTBEAT_PER_CONSUMER.multipliedBy(consumers)));
		if (settings.get(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG) != null
				|| (needsLongSession(queue, settings) && queue.isDefault(SETTING))) {
			return new SessionTimes(given.timeout(), heartbeat);
		}
		return new SessionTimes(max(wanted.timeout(), min(given.timeout(), heartbeat.multipliedBy(MIN_HEARTBEATS))),
				heartbeat);
	}

	/**
	 * A false eviction could run a key twice at once, and a static member needs its
	 * session to restart in.
	 */
	static boolean needsLongSession(QueueSettings queue, ConsumerSettings settings) {
		return queue.properties().isOrdered()
				|| StringUtils.hasText(Objects.toString(settings.get(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG), ""));
	}

	/** Warns if the application has set a {@code takeover-time} that does not apply. */
	void warnIfOverruled(ConsumerSettings settings) {
		Duration takeover = this.queue.properties().takeoverTime();
		if (takeover == null || this.queue.isDefault(SETTING) || takeover.equals(this.chosen.timeout())) {
			return;
		}
		LOGGER.warn("Queue '{}' is taken over {} ms after a crash, although {} sets {} ms, because {}", this.queue.id(),
				this.chosen.timeout().toMillis(), Objects.requireNonNull(this.queue.origins().get(SETTING)).source(),
				takeover.toMillis(),
				(settings.get(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG) != null)
						? "the Kafka property session.timeout.ms wins. Remove one of the two"
						: "a session should span three heartbeats of " + this.chosen.heartbeat().toMillis()
								+ " ms. Set a lower heartbeat.interval.ms");
	}

	private static Duration min(Duration one, Duration other) {
		return (one.compareTo(other) < 0) ? one : other;
	}

	private static Duration max(Duration one, Duration other) {
		return (one.compareTo(other) > 0) ? one : other;
	}

	private SessionTimes current() {
		return this.isRefused.get() ? new SessionTimes(this.given.timeout(), this.chosen.heartbeat()) : this.chosen;
	}

	/**
	 * Returns a copy of a consumer's properties, with the times that differ from the
	 * given ones.
	 */
	Properties applyTo(Properties properties) {
		SessionTimes times = current();
		Properties member = new Properties();
		member.putAll(properties);
		// After a refusal, the default is set, too, because a copy of the factory may
		// have the refused value.
		if (!this.chosen.timeout().equals(this.given.timeout())) {
			member.setProperty(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, Long.toString(times.timeout().toMillis()));
		}
		if (!times.heartbeat().equals(this.given.heartbeat())) {
			member.setProperty(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG,
					Long.toString(times.heartbeat().toMillis()));
		}
		return member;
	}

	@Override
	public Duration longestSilence() {
		return current().longestSilence();
	}

	@Override
	public Duration patience() {
		return this.given.longestSilence();
	}

	@Override
	public Duration maxPollInterval() {
		return this.maxPollInterval;
	}

	@Override
	public boolean isShortened() {
		return current().timeout().compareTo(this.given.timeout()) < 0;
	}

	@Override
	public boolean fallBack() {
		if (this.chosen.timeout().equals(this.given.timeout())) {
			return false;
		}
		if (this.isRefused.compareAndSet(false, true)) {
			LOGGER
				.warn("The broker refuses a session of {} ms for queue '{}' ({}, set by {}), so a takeover after a crash takes Kafka's default of {} ms. "
						+ "Choose a time between the broker's group.min.session.timeout.ms and group.max.session.timeout.ms",
						this.chosen.timeout().toMillis(), this.queue.id(), SETTING,
						Objects.requireNonNull(this.queue.origins().get(SETTING)).source(),
						this.given.timeout().toMillis());
		}
		return true;
	}

}
