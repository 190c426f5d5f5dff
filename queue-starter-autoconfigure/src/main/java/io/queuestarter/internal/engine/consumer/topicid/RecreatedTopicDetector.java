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
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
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
	private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(10);

	/** Time between two requests while a topic is missing. */
	private static final long MISSING_LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** Maximum wait for the broker in a rebalance. */
	private static final Duration LIMIT = Duration.ofSeconds(3);

	private final TopicIdTracker topics;

	/** Number of recreated topics at the last check. */
	private int seenChanges;

	private long lookedNanos;

	private boolean doubted;

	/**
	 * Number of requests for all consumers at the last check. Such a request replaces the
	 * next regular request of this consumer.
	 */
	private int seenRounds;

	public RecreatedTopicDetector(TopicIdTracker topics) {
		this.topics = topics;
	}

	/**
	 * Requests the ids of topics that may be new.
	 * @param committed committed offsets of the partitions
	 * @return partitions to read from the beginning, regardless of
	 * {@code auto.offset.reset}
	 */
	public Set<TopicPartition> assigned(Collection<TopicPartition> partitions,
			Map<TopicPartition, OffsetAndMetadata> committed) {
		List<TopicPartition> uncommitted = partitions.stream()
			.filter((partition) -> committed.containsKey(partition) && committed.get(partition) == null)
			.toList();
		Set<String> unsure = partitions.stream()
			.filter((partition) -> this.topics.isMissing(partition.topic()) || identityOf(partition).isEmpty()
					|| (uncommitted.contains(partition) && this.topics.isKnown(partition.topic())))
			.map(TopicPartition::topic)
			.collect(Collectors.toSet());
		this.topics.await(unsure, LIMIT);
		this.doubted = true;
		return uncommitted.stream().filter(this.topics::isNew).collect(Collectors.toSet());
	}

	/** How often the topic of a partition was recreated. */
	public int lifeOf(TopicPartition partition) {
		return this.topics.life(partition.topic());
	}

	/**
	 * The last known id of a partition's topic, or an empty text if none is known yet.
	 */
	public String identityOf(TopicPartition partition) {
		return this.topics.identity(partition.topic());
	}

	/**
	 * Whether the broker confirms that a topic is neither recreated nor that of another
	 * cluster. Waits for its answer.
	 */
	public boolean isStill(TopicPartition partition, String identity, int life) {
		int sightings = this.topics.sightings(partition.topic());
		this.topics.await(Set.of(partition.topic()), LIMIT);
		return identityOf(partition).equals(identity) && this.topics.sightings(partition.topic()) > sightings
				&& lifeOf(partition) == life;
	}

	/** Stamps the next commits of partitions with the last known ids of their topics. */
	public void stamp(Collection<OwnedPartition> partitions) {
		for (OwnedPartition partition : partitions) {
			TopicPartition id = partition.id();
			partition.ranges().noteTopicId(identityOf(id));
			partition.ranges().stamp(PartitionStamp.of(this.topics.identity(id.topic()), id.partition()));
		}
	}

	/**
	 * Finds commits whose metadata was written for another partition.
	 * @throws KafkaException if the ids of their topics cannot be read
	 */
	public Set<TopicPartition> copied(Map<TopicPartition, OffsetAndMetadata> committed) {
		Map<TopicPartition, PartitionStamp> stamps = new HashMap<>();
		committed.forEach((partition, commit) -> Optional.ofNullable(commit)
			.flatMap((present) -> AckedSetText.read(present.offset(), present.metadata()))
			.filter((text) -> !text.stamp().equals(PartitionStamp.NONE))
			.ifPresent((text) -> stamps.put(partition, text.stamp())));
		this.topics.identify(stamps.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet()), LIMIT);
		stamps.entrySet()
			.removeIf((stamp) -> stamp.getValue()
				.fits(this.topics.identity(stamp.getKey().topic()), stamp.getKey().partition()));
		return stamps.keySet();
	}

	/** Requests the topic ids if due, without waiting. */
	public void lookIfDue(Collection<OwnedPartition> partitions, long now) {
		if (this.seenRounds != this.topics.rounds()) {
			this.seenRounds = this.topics.rounds();
			this.lookedNanos = now;
		}
		long since = now - this.lookedNanos;
		if (!this.doubted && since < (this.topics.isAnyMissing() ? MISSING_LOOK_NANOS : LOOK_NANOS)) {
			return;
		}
		Set<String> names = topicsOf(partitions);
		if (this.doubted || since >= LOOK_NANOS || names.stream().anyMatch(this.topics::isMissing)) {
			this.doubted = false;
			this.lookedNanos = now;
			this.topics.ask(names);
		}
	}

	/** Schedules a check soon, after a hint that a topic was recreated. */
	public void doubt() {
		this.doubted = true;
	}

	/**
	 * Notes that Kafka's client has jumped back to offset 0 by itself. Waits for the
	 * topic ids, so that no new record is attributed to the deleted topic.
	 */
	public void startedOver(Collection<OwnedPartition> partitions) {
		partitions.forEach((partition) -> partition.startedOver(this.topics.sightings(partition.id().topic())));
		this.topics.await(topicsOf(partitions), LIMIT);
		doubt();
	}

	/**
	 * Finds the partitions that must be restarted, because they still belong to an
	 * earlier incarnation of their topic.
	 */
	public List<TopicPartition> outlived(Collection<OwnedPartition> partitions) {
		int changes = this.topics.changes();
		if (changes == this.seenChanges) {
			return List.of();
		}
		this.seenChanges = changes;
		List<TopicPartition> outlived = new ArrayList<>();
		for (OwnedPartition partition : partitions) {
			int life = lifeOf(partition.id());
			if (partition.incarnation() != life) {
				// If the client has gone back to offset 0 since the old topic was last
				// seen, it already reads the new topic from its beginning.
				if (this.topics.hadEnded(partition.id().topic(), partition.sightingsAtRestart())) {
					partition.setIncarnation(life);
				}
				else {
					outlived.add(partition.id());
				}
			}
		}
		return outlived;
	}

	/** Whether the partition may be committed: its topic exists and was not recreated. */
	public boolean isPresent(OwnedPartition partition) {
		return !this.topics.isMissing(partition.id().topic()) && lifeOf(partition.id()) == partition.incarnation();
	}

	/**
	 * Requests topic ids and waits for them, before the final commit. That includes
	 * unchanged partitions whose topic id is still unknown, because the next owner would
	 * reject the stamp of their last commit.
	 */
	public void confirm(Collection<OwnedPartition> partitions, Collection<OwnedPartition> changed) {
		Set<String> names = new HashSet<>(topicsOf(changed));
		topicsOf(partitions).stream().filter((name) -> this.topics.identity(name).isEmpty()).forEach(names::add);
		this.topics.await(names, LIMIT);
	}

	private static Set<String> topicsOf(Collection<OwnedPartition> partitions) {
		return partitions.stream().map((partition) -> partition.id().topic()).collect(Collectors.toSet());
	}

}
