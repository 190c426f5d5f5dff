package io.queuestarter.internal.engine.consumer.topicid;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.PartitionStamp;

/**
 * Finds the partitions of one consumer whose topic was deleted and created again. Kafka's
 * client would continue at its old position, and skip records of the new topic. This
 * class decides when to request topic ids. It then compares the <em>incarnation</em> of
 * each topic, the number of times that it was recreated, with the incarnation in which
 * the partition was started.
 * <p>
 * It also stamps commits with a hash of the topic id, to recognize metadata that was
 * copied from another topic. <em>Consumer thread only.</em>
 */
public final class RecreatedTopicDetector {

	/** Time between two requests for topic ids. */
	private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

	/** Time between two requests while a topic is missing. */
	private static final long MISSING_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** Maximum wait for the broker in a rebalance. */
	private static final Duration TIMEOUT = Duration.ofSeconds(3);

	private final TopicIdTracker topicIds;

	/** Number of recreated topics at the last check. */
	private int seenChanges;

	private long checkedNanos;

	private boolean isCheckRequested;

	/**
	 * How often the queue had requested the ids for all its consumers together, as of the
	 * last check. Such a request replaces the next regular request of this consumer.
	 */
	private int seenSharedRequests;

	public RecreatedTopicDetector(TopicIdTracker topicIds) {
		this.topicIds = topicIds;
	}

	/**
	 * Waits up to three seconds for the ids of assigned topics that may be new. These are
	 * topics that were missing, topics without a known id, and known topics with a
	 * partition that has no commit, since deleting a topic also deletes its commits. They
	 * also include the topics of partitions that this instance has lost, because it may
	 * have failed over to a mirror.
	 * @param committed the commits, with the value null for a partition that has none
	 * @return partitions to read from the beginning, regardless of {@code
	 * auto.offset.reset}
	 */
	public Set<TopicPartition> assigned(Collection<TopicPartition> partitions,
			Map<TopicPartition, OffsetAndMetadata> committed, Predicate<TopicPartition> wasLost) {
		List<TopicPartition> uncommitted = partitions.stream()
			.filter((partition) -> committed.containsKey(partition) && committed.get(partition) == null)
			.toList();
		Set<String> unsure = partitions.stream()
			.filter((partition) -> this.topicIds.isMissing(partition.topic()) || identityOf(partition).isEmpty()
					|| wasLost.test(partition)
					|| (uncommitted.contains(partition) && this.topicIds.isKnown(partition.topic())))
			.map(TopicPartition::topic)
			.collect(Collectors.toSet());
		this.topicIds.await(unsure, TIMEOUT);
		this.isCheckRequested = true;
		return uncommitted.stream().filter(this.topicIds::isNew).collect(Collectors.toSet());
	}

	/** How often the topic of a partition was recreated. */
	public int incarnationOf(TopicPartition partition) {
		return this.topicIds.incarnation(partition.topic());
	}

	/**
	 * The last known id of a partition's topic, or an empty text if none is known yet.
	 */
	public String identityOf(TopicPartition partition) {
		return this.topicIds.identity(partition.topic());
	}

	/** The last known id of a partition's topic, in the form that its ranges keep. */
	public String shortIdOf(TopicPartition partition) {
		return Origin.shortId(identityOf(partition));
	}

	/**
	 * Waits for the current ids of the partitions' topics.
	 * @throws KafkaException if they cannot be read
	 */
	public void identify(Collection<TopicPartition> partitions) {
		this.topicIds.identify(partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet()), TIMEOUT);
	}

	/**
	 * Whether the broker confirms that a topic is neither recreated nor that of another
	 * cluster. Waits for its answer.
	 */
	public boolean isSameTopic(TopicPartition partition, String shortId, int incarnation) {
		int sightings = this.topicIds.sightings(partition.topic());
		this.topicIds.await(Set.of(partition.topic()), TIMEOUT);
		return shortIdOf(partition).equals(shortId) && this.topicIds.sightings(partition.topic()) > sightings
				&& incarnationOf(partition) == incarnation;
	}

	/** Stamps the next commits of partitions with the last known ids of their topics. */
	public void stamp(Collection<OwnedPartition> partitions) {
		for (OwnedPartition partition : partitions) {
			TopicPartition id = partition.id();
			partition.ranges().noteTopicId(identityOf(id));
			partition.ranges().commit().stamp(PartitionStamp.of(this.topicIds.identity(id.topic()), id.partition()));
		}
	}

	/**
	 * Finds commits whose metadata was written for another partition.
	 * @throws KafkaException if the ids of their topics cannot be read
	 */
	public Set<TopicPartition> findCopiedCommits(Map<TopicPartition, OffsetAndMetadata> committed) {
		Map<TopicPartition, PartitionStamp> stamps = new HashMap<>();
		committed.forEach((partition, commit) -> Optional.ofNullable(commit)
			.flatMap((present) -> AckedSetText.read(present.offset(), present.metadata()))
			.filter((text) -> !text.stamp().equals(PartitionStamp.NONE))
			.ifPresent((text) -> stamps.put(partition, text.stamp())));
		identify(stamps.keySet());
		stamps.entrySet()
			.removeIf((stamp) -> stamp.getValue()
				.fits(this.topicIds.identity(stamp.getKey().topic()), stamp.getKey().partition()));
		return stamps.keySet();
	}

	/** Requests the topic ids if due, without waiting. */
	public void requestIdsIfDue(Collection<OwnedPartition> partitions, long now) {
		if (this.seenSharedRequests != this.topicIds.sharedRequests()) {
			this.seenSharedRequests = this.topicIds.sharedRequests();
			this.checkedNanos = now;
		}
		long since = now - this.checkedNanos;
		if (!this.isCheckRequested
				&& since < (this.topicIds.isAnyMissing() ? MISSING_CHECK_INTERVAL_NANOS : CHECK_INTERVAL_NANOS)) {
			return;
		}
		Set<String> names = topicsOf(partitions);
		if (this.isCheckRequested || since >= CHECK_INTERVAL_NANOS
				|| names.stream().anyMatch(this.topicIds::isMissing)) {
			this.isCheckRequested = false;
			this.checkedNanos = now;
			this.topicIds.requestIds(names);
		}
	}

	/**
	 * Requests the ids of topics before their regular commit, without waiting. A topic
	 * without a known id is left out, because no answer could show that it was recreated.
	 */
	public IdRequest requestIds(Collection<OwnedPartition> partitions) {
		return this.topicIds.requestIds(topicsOf(partitions).stream().filter(this.topicIds::isKnown).toList());
	}

	/** Schedules a check soon, after a hint that a topic was recreated. */
	public void checkSoon() {
		this.isCheckRequested = true;
	}

	/**
	 * Notes that Kafka's client has jumped back to offset 0 by itself. Waits for the
	 * topic ids, so that no new record is attributed to the deleted topic.
	 */
	public void startedOver(Collection<OwnedPartition> partitions) {
		partitions.forEach((partition) -> partition.startedOver(this.topicIds.sightings(partition.id().topic())));
		this.topicIds.await(topicsOf(partitions), TIMEOUT);
		checkSoon();
	}

	/**
	 * Finds the partitions that must be restarted, because they still belong to an
	 * earlier incarnation of their topic.
	 */
	public List<TopicPartition> findStale(Collection<OwnedPartition> partitions) {
		int changes = this.topicIds.changes();
		if (changes == this.seenChanges) {
			return List.of();
		}
		this.seenChanges = changes;
		List<TopicPartition> stale = new ArrayList<>();
		for (OwnedPartition partition : partitions) {
			int incarnation = incarnationOf(partition.id());
			if (partition.incarnation() != incarnation) {
				// If the client has gone back to offset 0 since the old topic was last
				// seen, it already reads the new topic from its beginning.
				if (this.topicIds.hadEnded(partition.id().topic(), partition.sightingsAtRestart())) {
					partition.setIncarnation(incarnation);
				}
				else {
					stale.add(partition.id());
				}
			}
		}
		return stale;
	}

	/** Whether the partition may be committed: its topic exists and was not recreated. */
	public boolean mayCommit(OwnedPartition partition) {
		return !this.topicIds.isMissing(partition.id().topic())
				&& incarnationOf(partition.id()) == partition.incarnation();
	}

	/**
	 * Requests topic ids and waits for them, before the final commit. That includes
	 * unchanged partitions whose topic id is still unknown, because the next owner would
	 * reject the stamp of their last commit.
	 */
	public void confirm(Collection<OwnedPartition> partitions, Collection<OwnedPartition> changed) {
		Set<String> names = new HashSet<>(topicsOf(changed));
		topicsOf(partitions).stream().filter((name) -> this.topicIds.identity(name).isEmpty()).forEach(names::add);
		this.topicIds.await(names, TIMEOUT);
	}

	private static Set<String> topicsOf(Collection<OwnedPartition> partitions) {
		return partitions.stream().map((partition) -> partition.id().topic()).collect(Collectors.toSet());
	}

}
