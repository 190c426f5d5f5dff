package io.queuestarter.internal.engine.consumer.client;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a consumer request the metadata of topics again after it was denied access to
 * them, so that a new permission takes effect soon. Kafka's client would treat these
 * topics as absent until its metadata expires, after five minutes. <em>Consumer thread
 * only.</em>
 */
public final class DeniedTopics {

	private static final Logger LOGGER = LoggerFactory.getLogger(DeniedTopics.class);

	private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(15);

	private static final Duration TIMEOUT = Duration.ofMillis(500);

	private final Consumer<?, ?> consumer;

	private final Set<String> topics = new HashSet<>();

	private long askedNanos;

	public DeniedTopics(Consumer<?, ?> consumer) {
		this.consumer = consumer;
	}

	public void add(Set<String> denied, long nowNanos) {
		if (this.topics.addAll(denied)) {
			this.askedNanos = nowNanos;
		}
	}

	public void askIfDue(long nowNanos) {
		if (this.topics.isEmpty() || nowNanos - this.askedNanos < INTERVAL_NANOS) {
			return;
		}
		this.askedNanos = nowNanos;
		this.topics.retainAll(this.consumer.subscription());
		try {
			// The offsets are not needed, but the client refreshes its metadata to find
			// the leaders.
			this.consumer.endOffsets(this.topics.stream().map((topic) -> new TopicPartition(topic, 0)).toList(),
					TIMEOUT);
			this.topics.clear();
		}
		catch (ApiException ex) {
			LOGGER.debug("{} are still denied or unknown", this.topics, ex);
		}
	}

}
