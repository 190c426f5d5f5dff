package io.queuestarter.internal.engine.copies;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.clients.admin.Config;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicRetention;
import io.queuestarter.internal.base.cluster.TopicState;

/**
 * Keeps copies out of compacted topics, where a copy would delete the earlier copies of
 * its key. A topic whose settings cannot be read counts as it was last seen. If they were
 * never read, it counts as not compacted, because work must not stop for good.
 * <em>Thread-safe.</em>
 */
public final class CompactionGuard {

	private static final Logger LOGGER = LoggerFactory.getLogger(CompactionGuard.class);

	/** How long the first copies wait if the request for the settings fails. */
	private static final Duration PATIENCE = Duration.ofMinutes(1);

	/** Short, because other copies wait for a recheck. */
	private static final Duration RECHECK_TIMEOUT = Duration.ofSeconds(1);

	/**
	 * Whether a topic was compacted when its settings were last read, by its identity.
	 */
	private final Map<String, Boolean> compacted = new ConcurrentHashMap<>();

	/** When the first request failed, by the identity of the topic. */
	private final Map<String, Long> failedNanos = new ConcurrentHashMap<>();

	/** When a recheck last failed, by the name of the topic. */
	private final Map<String, Long> failedRecheckNanos = new ConcurrentHashMap<>();

	/**
	 * Checks an existing topic before its first copy, or after a failed write. Waits for
	 * the broker.
	 * @throws QueueException if no copy may be written now
	 */
	public void check(TargetTopic target, TopicState topic, KafkaCluster cluster) {
		try {
			read(topic, cluster.topics());
		}
		catch (ClusterException ex) {
			long now = cluster.time().nanoTime();
			if (!this.compacted.containsKey(topic.identity())
					&& now - this.failedNanos.computeIfAbsent(topic.identity(), (id) -> now) < PATIENCE.toNanos()) {
				throw ex;
			}
			LOGGER.debug("The cleanup policy of '{}' is unknown; the survey reports why", topic.name(), ex);
		}
		if (this.compacted.getOrDefault(topic.identity(), false)) {
			throw new QueueException(target.describeCompaction(cluster.scripts()), null);
		}
	}

	/**
	 * Whether a topic that has passed its check has been compacted or deleted since. A
	 * write would make some brokers create a deleted topic with their own policy. Waits
	 * for the broker, unless that has failed within the last minute.
	 */
	public boolean hasChanged(String name, KafkaCluster cluster) {
		Long failed = this.failedRecheckNanos.get(name);
		if (failed != null && cluster.time().nanoTime() - failed < PATIENCE.toNanos()) {
			return false;
		}
		try {
			TopicAdmin admin = cluster.topics().withDenialBackoff().withTimeout(RECHECK_TIMEOUT);
			TopicState topic = admin.state(name);
			read(topic, admin);
			return !topic.isDenied() && (!topic.exists() || this.compacted.getOrDefault(topic.identity(), false));
		}
		catch (ClusterException ex) {
			this.failedRecheckNanos.put(name, cluster.time().nanoTime());
			LOGGER.debug("The cleanup policy of '{}' was not read again; the survey reports why", name, ex);
			return false;
		}
	}

	private void read(TopicState topic, TopicAdmin admin) {
		Config config = admin.configs(List.of(topic)).get(topic.name());
		if (config != null) {
			this.compacted.put(topic.identity(), TopicRetention.of(config).isCompacted());
		}
	}

}
