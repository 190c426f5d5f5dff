package io.queuestarter.internal.engine.consumer.topicid;

import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.PendingDescriptions;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.repeatable.OrderedCopy;

/**
 * Detects topics that were deleted and recreated, by their topic ids. All consumers of a
 * queue share it. The <em>incarnation</em> of a topic is 0 at first, and grows each time
 * the topic is recreated. A <em>sighting</em> is an answer of the broker that contains
 * the topic's id; sightings are counted to order events. <em>Thread-safe.</em>
 */
/*
 * When a topic is deleted and recreated, a consumer continues at its old position. It
 * skips the new records below, and a late commit applies the old topic's progress to the
 * new one. Neither the consumer nor the commit reports this. A broker with stale metadata
 * may not know a topic, or return an old id. So only an id never seen before proves a new
 * topic. A missing topic is merely not committed until it is seen again. After a failover
 * to another cluster, topics have other ids, but the group's offsets were copied and stay
 * valid.
 */
public final class TopicIdTracker {

	private static final Logger LOGGER = LoggerFactory.getLogger(TopicIdTracker.class);

	private final String queue;

	private final @Nullable Function<Collection<String>, PendingDescriptions> admin;

	private final Map<String, Topic> topics = new ConcurrentHashMap<>();

	/**
	 * By topic name, the id from the last description, or the name if the broker has no
	 * ids.
	 */
	private final Map<String, String> identities = new ConcurrentHashMap<>();

	/** How often each topic was described. */
	private final Map<String, Long> descriptionCounts = new ConcurrentHashMap<>();

	private final AtomicInteger changes = new AtomicInteger();

	private final AtomicInteger sharedRequests = new AtomicInteger();

	/**
	 * Begins without a topic.
	 * @param admin describes topics without waiting; {@code null} without a broker
	 */
	public TopicIdTracker(String queue, @Nullable Function<Collection<String>, PendingDescriptions> admin) {
		this.queue = queue;
		this.admin = admin;
	}

	/**
	 * Reads the current ids of topics, and insists on a new answer, because an earlier
	 * answer may have come from another cluster.
	 * @throws TimeoutException if the broker does not describe them in time
	 */
	void identify(Collection<String> names, Duration timeout) {
		Map<String, Long> before = OrderedCopy.of(this.descriptionCounts);
		await(names, timeout);
		if (this.admin != null && names.stream()
			.anyMatch((name) -> Objects.equals(before.get(name), this.descriptionCounts.get(name)))) {
			throw new TimeoutException("The broker did not describe " + names + " within " + timeout);
		}
	}

	/**
	 * Last known id of a topic, or its name if the broker has no ids. It is empty until
	 * the topic is described.
	 */
	String identity(String name) {
		return this.identities.getOrDefault(name, (this.admin != null) ? "" : name);
	}

	/**
	 * Requests the current topic ids and waits for the response, up to a limit. Without a
	 * response nothing changes.
	 */
	public void await(Collection<String> names, Duration timeout) {
		if (!requestIds(names).await(timeout)) {
			LOGGER.debug("The broker did not describe {} within {}", names, timeout);
		}
	}

	/**
	 * Like {@link #await}, for the topics of all consumers of the queue. The consumers
	 * then postpone their next regular request.
	 */
	public void awaitAll(Collection<String> names, Duration timeout) {
		this.sharedRequests.incrementAndGet();
		await(names, timeout);
	}

	/** Number of calls of {@link #awaitAll}. */
	int sharedRequests() {
		return this.sharedRequests.get();
	}

	/** Requests the current topic ids without waiting for the response. */
	IdRequest requestIds(Collection<String> names) {
		if (names.isEmpty() || this.admin == null) {
			return new IdRequest(0);
		}
		try {
			PendingDescriptions sightings = this.admin.apply(names);
			Map<String, KafkaFuture<TopicDescription>> answers = sightings.topics();
			IdRequest request = new IdRequest(answers.size());
			sightings.cluster()
				.whenComplete((clusterId, unknown) -> answers
					.forEach((name, answer) -> answer.whenComplete((description, error) -> {
						answered(name, clusterId, description, error);
						request.answered((error != null) ? error : unknown);
					})));
			return request;
		}
		catch (ClusterException ex) {
			LOGGER.warn("Queue '{}' cannot read topic ids and would not detect a recreated topic", this.queue, ex);
			IdRequest failed = new IdRequest(1);
			failed.answered(ex);
			return failed;
		}
	}

	private void answered(String name, @Nullable String cluster, @Nullable TopicDescription description,
			@Nullable Throwable error) {
		Topic known = this.topics.get(name);
		if (cluster != null && description != null && !Uuid.ZERO_UUID.equals(description.topicId())) {
			if (known == null) {
				known = this.topics.computeIfAbsent(name, (key) -> new Topic(cluster, description));
			}
			known.seen(cluster, description.topicId());
		}
		else if (known != null && error instanceof UnknownTopicOrPartitionException) {
			known.missed();
		}
		else {
			LOGGER.debug("The broker did not describe '{}'", name, error);
		}
		if (description != null) {
			this.identities.put(name, TopicState.identity(description));
			this.descriptionCounts.merge(name, 1L, Long::sum);
		}
	}

	/** Number of recreated topics detected so far. */
	int changes() {
		return this.changes.get();
	}

	/** How often the topic was recreated since it was first seen. */
	public int incarnation(String name) {
		Topic topic = this.topics.get(name);
		return (topic != null) ? topic.incarnation : 0;
	}

	/** Number of times the topic was seen, in all its incarnations. */
	int sightings(String name) {
		Topic topic = this.topics.get(name);
		return (topic != null) ? topic.sightings : 0;
	}

	/**
	 * For a recreated topic, whether Kafka's client jumped back to offset 0 after the old
	 * topic was last seen. If so, the client already reads the new topic, and the
	 * partition needs no restart. For example, if sighting 5 was the last with the old
	 * id, that is true for a jump at 5 or more sightings.
	 * @param sighting the value of {@link #sightings(String)} when the client jumped back
	 */
	boolean hadEnded(String name, int sighting) {
		Topic topic = this.topics.get(name);
		return topic != null && topic.sightingsBefore <= sighting;
	}

	/** Whether the topic was seen before but does not exist now. */
	boolean isMissing(String name) {
		Topic topic = this.topics.get(name);
		return topic != null && topic.missing;
	}

	/** Whether the broker has ever reported an id for the topic. */
	public boolean isKnown(String name) {
		return this.topics.containsKey(name);
	}

	/**
	 * Whether the partition was created while the queue was running, so that the queue
	 * must process all its records.
	 */
	boolean isNew(TopicPartition partition) {
		Topic topic = this.topics.get(partition.topic());
		return topic != null && (topic.incarnation > 0 || partition.partition() >= topic.partitions);
	}

	boolean isAnyMissing() {
		for (Topic topic : this.topics.values()) {
			if (topic.missing) {
				return true;
			}
		}
		return false;
	}

	/** What is known about a topic name, over all its incarnations. */
	private final class Topic {

		private final String name;

		/** Number of partitions when first seen. */
		private final int partitions;

		/** Read and written under this object's lock. */
		private final Set<Uuid> ids = new HashSet<>();

		/** Read and written under this object's lock. */
		private String cluster;

		/** Volatile; written under this object's lock. */
		private volatile int incarnation;

		/** Volatile; written under this object's lock. */
		private volatile int sightings;

		/** Number of sightings when the current incarnation began. */
		private volatile int sightingsBefore;

		/** Volatile; written under this object's lock. */
		private volatile boolean missing;

		Topic(String cluster, TopicDescription description) {
			this.cluster = cluster;
			this.name = description.name();
			this.partitions = description.partitions().size();
			this.ids.add(description.topicId());
		}

		synchronized void seen(String currentCluster, Uuid id) {
			if (!this.cluster.equals(currentCluster)) {
				this.cluster = currentCluster;
				this.ids.clear();
				this.ids.add(id);
			}
			if (this.ids.add(id)) {
				this.sightingsBefore = this.sightings;
				this.incarnation++;
				TopicIdTracker.this.changes.incrementAndGet();
				if (!this.missing) {
					LOGGER.warn("Topic '{}' was deleted and recreated; queue '{}' reads it from the beginning",
							this.name, TopicIdTracker.this.queue);
				}
			}
			this.sightings++;
			this.missing = false;
		}

		synchronized void missed() {
			if (!this.missing) {
				LOGGER.warn("Topic '{}' no longer exists; queue '{}' stops committing its offsets and reads it from "
						+ "the beginning if it is recreated", this.name, TopicIdTracker.this.queue);
			}
			this.missing = true;
		}

	}

}
