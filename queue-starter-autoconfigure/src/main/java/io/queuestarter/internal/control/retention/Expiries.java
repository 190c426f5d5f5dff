package io.queuestarter.internal.control.retention;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicRetention;
import io.queuestarter.internal.control.retention.PartitionExpiry.CaughtUp;
import io.queuestarter.internal.control.retention.PartitionExpiry.Waiting;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Tells which unfinished records of a queue Kafka will soon delete. It sends requests
 * only for the partitions that it is asked about. <em>Not thread-safe</em>, except
 * {@link #noteEnds}.
 */
final class Expiries {

	private static final Logger LOGGER = LoggerFactory.getLogger(Expiries.class);

	private static final Duration SETTINGS_INTERVAL = Duration.ofSeconds(10);

	/** Short, because the other partitions wait meanwhile. */
	private static final Duration TIMEOUT = Duration.ofSeconds(3);

	private final Queue queue;

	private final Map<String, Settings> settings = new HashMap<>();

	private final Map<TopicPartition, PartitionExpiry> partitions = new HashMap<>();

	private final Map<TopicPartition, CaughtUp> caughtUp = new ConcurrentHashMap<>();

	Expiries(Queue queue) {
		this.queue = queue;
	}

	/** Notes which partitions have no unfinished record now. Never blocks. */
	void noteEnds(List<PartitionView> views) {
		Instant now = this.queue.time().brokerNow();
		for (PartitionView view : views) {
			if (view.end() >= 0 && view.unfinished() == 0 && !view.held() && !view.paused()) {
				this.caughtUp.put(view.partition(), new CaughtUp(view.end(), now));
			}
		}
	}

	/** The threats to the records of a partition. May wait for the broker. */
	List<Threat> threatsTo(Waiting waiting) {
		TopicPartition partition = waiting.view().partition();
		PartitionExpiry expiry = this.partitions.get(partition);
		if (expiry == null || !expiry.isOf(waiting)) {
			expiry = new PartitionExpiry(this.queue, waiting);
			this.partitions.put(partition, expiry);
		}
		TopicAdmin admin = this.queue.cluster().topics().withDenialBackoff().withTimeout(TIMEOUT);
		return expiry.threatsTo(waiting, retentionOf(partition.topic(), admin), this.caughtUp.get(partition), admin);
	}

	/** Forgets the partitions that are no longer assigned. */
	void keepOnly(Set<TopicPartition> assigned) {
		this.partitions.keySet().retainAll(assigned);
		this.caughtUp.keySet().retainAll(assigned);
		this.settings.keySet().retainAll(assigned.stream().map(TopicPartition::topic).distinct().toList());
	}

	/** The last answer outlasts failures for an hour. Returns null if there is none. */
	private @Nullable TopicRetention retentionOf(String topic, TopicAdmin admin) {
		long now = this.queue.time().nanoTime();
		Settings known = this.settings.get(topic);
		if (known == null || now - known.askedNanos() >= SETTINGS_INTERVAL.toNanos()) {
			TopicRetention read = read(topic, admin);
			known = (read != null || known == null) ? new Settings(read, now, now)
					: new Settings(known.retention(), known.readNanos(), now);
			this.settings.put(topic, known);
		}
		return (now - known.readNanos() < PartitionExpiry.IF_UNKNOWN.toNanos()) ? known.retention() : null;
	}

	private static @Nullable TopicRetention read(String topic, TopicAdmin admin) {
		try {
			Config config = admin.configs(List.of(admin.state(topic))).get(topic);
			return (config != null) ? TopicRetention.of(config) : null;
		}
		catch (ClusterException ex) {
			LOGGER.debug("The retention of '{}' could not be read; the survey reports why", topic, ex);
			return null;
		}
	}

	private record Settings(@Nullable TopicRetention retention, long readNanos, long askedNanos) {
	}

}
