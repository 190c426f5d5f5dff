package io.queuestarter.internal.control.topics;

import java.time.Duration;
import java.util.Locale;
import java.util.Objects;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicRetention;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Refuses to start a queue whose topic deletes records before their {@code delay} has
 * passed.
 */
public final class DelayCheck {

	private static final Logger LOGGER = LoggerFactory.getLogger(DelayCheck.class);

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private DelayCheck() {
	}

	/**
	 * Waits for the broker if the queue has a delay, and passes if the broker does not
	 * tell the retention.
	 * @throws QueueConfigurationException if a topic's retention is too short
	 */
	public static void check(Queue queue) {
		Duration delay = queue.settings().properties().delay();
		if (delay.isZero()) {
			return;
		}
		TopicAdmin topics = queue.cluster().topics().withDenialBackoff().withTimeout(TIMEOUT);
		try {
			topics.configs(topics.states(queue.topics().subscription()).values()).forEach((topic, config) -> {
				Duration retention = TopicRetention.of(config).time();
				if (retention != null && retention.compareTo(delay) <= 0) {
					throw new QueueConfigurationException(String.format(Locale.ROOT,
							"Queue '%s' has a delay of %d ms (set by %s), but topic '%s' has retention.ms=%d. Kafka would delete records before they run.",
							queue.id(), delay.toMillis(),
							Objects.requireNonNull(queue.settings().origins().get("delay")).source(), topic,
							retention.toMillis()),
							"Raise the topic's retention.ms well above the delay, or shorten the delay.");
				}
			});
		}
		catch (ClusterException ex) {
			LOGGER.info("Queue '{}' starts without comparing its delay with the retention of its topics. {}",
					queue.id(), ex.getMessage());
		}
	}

}
