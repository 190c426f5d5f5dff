package io.queuestarter.internal.control.topics;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.engine.copies.TargetTopic;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Keeps the placement of side and schedule partitions up to date. The group does not
 * subscribe to them. Instead, each is "placed" with a source partition, whose owner reads
 * it. This task supplies {@link SideTopics} with the partition counts for that, and with
 * the "orphans": topics whose source does not exist, so that the group must subscribe to
 * them.
 * <p>
 * It sends no request while the side and schedule topics are empty. <em>Confined to its
 * task</em>, except {@link #markSurveyed()}.
 */
public final class SidePlacement {

	private static final Logger LOGGER = LoggerFactory.getLogger(SidePlacement.class);

	private static final Duration INTERVAL = Duration.ofSeconds(15);

	/**
	 * The interval after a failure, while the group rebalances, or while it has assigned
	 * a side partition to a member.
	 */
	private static final Duration SHORT_INTERVAL = Duration.ofSeconds(1);

	private static final int FAILURES_UNTIL_FINDING = 3;

	private final Queue queue;

	private final SideTopics topics;

	/**
	 * Whether the topics have been checked (surveyed) once, so that the queue knows if it
	 * can use its side topics.
	 */
	private final AtomicBoolean isSurveyed = new AtomicBoolean();

	private int failures;

	/**
	 * Topics that have been seen to exist. If one of them is missing, it was deleted.
	 */
	private final Set<String> existed = new HashSet<>();

	/** Runs when a topic with waiting records is found deleted. */
	private final Runnable onLoss;

	public SidePlacement(Queue queue, SideTopics topics, Runnable onLoss) {
		this.onLoss = onLoss;
		this.queue = queue;
		this.topics = topics;
	}

	/**
	 * Notes that the topics have been surveyed. Returns whether this was the first time.
	 */
	public boolean markSurveyed() {
		return !this.isSurveyed.getAndSet(true);
	}

	/**
	 * Updates the placement, and returns the time until the next update. Waits for the
	 * broker.
	 */
	public Duration refresh() {
		if (!this.isSurveyed.get()) {
			return INTERVAL;
		}
		try {
			boolean isStable = place(this.topics.toRead());
			this.failures = 0;
			this.queue.findings().report("placement", List.of());
			return isStable ? INTERVAL : SHORT_INTERVAL;
		}
		catch (QueueException ex) {
			if (++this.failures < FAILURES_UNTIL_FINDING) {
				LOGGER.debug("Queue '{}' could not place its side partitions", this.queue.id(), ex);
				return SHORT_INTERVAL;
			}
			this.queue.findings()
				.reportFailedCheck("placement", "records in side and schedule topics may not be read", ex);
			return INTERVAL;
		}
	}

	/**
	 * Places the partitions of the given topics, except those that the group has assigned
	 * to a member. Returns whether the result is stable, so that the next update can
	 * wait.
	 */
	private boolean place(Set<String> topicsToRead) {
		if (topicsToRead.isEmpty()) {
			this.topics.orphans(topicsToRead);
			this.topics.assignToSourcePartitions((topic) -> 0, Set.of());
			return true;
		}
		Set<String> names = new HashSet<>(topicsToRead);
		topicsToRead.forEach((topic) -> names.add(this.topics.role(topic).source()));
		Map<String, TopicState> states = this.queue.cluster().topics().withDenialBackoff().states(names);
		Function<String, TopicState> state = (topic) -> Objects.requireNonNull(states.get(topic));
		topicsToRead.stream().map(state).forEach(this::checkExists);
		Set<String> orphans = topicsToRead.stream()
			.filter((topic) -> state.apply(topic).description() != null)
			.filter((topic) -> state.apply(this.topics.role(topic).source()).isAbsent())
			.collect(Collectors.toSet());
		this.topics.orphans(orphans);
		Set<TopicPartition> assignedByGroup = assigned();
		// The group is rebalancing, so the placement stays. Only an instance that has
		// partitions needs to try again soon.
		if (assignedByGroup == null) {
			return this.queue.partitions().isEmpty();
		}
		assignedByGroup
			.removeIf((partition) -> !topicsToRead.contains(partition.topic()) || orphans.contains(partition.topic()));
		this.topics.assignToSourcePartitions((topic) -> {
			TopicState found = states.get(topic);
			return (found != null && found.description() != null) ? found.partitions().size() : 0;
		}, assignedByGroup);
		// A side partition that a member has needs a new reader as soon as that member
		// leaves.
		return assignedByGroup.isEmpty();
	}

	/**
	 * If a topic was deleted, logs how many records are lost. If records are being moved,
	 * it also creates the topic again, because their write would wait a minute before it
	 * fails and creates the topic.
	 */
	private void checkExists(TopicState topic) {
		if (!topic.isAbsent()) {
			this.existed.add(topic.name());
			return;
		}
		if (!this.existed.contains(topic.name())) {
			return;
		}
		long lost = this.queue.partitions()
			.stream()
			.filter((view) -> view.partition().topic().equals(topic.name()))
			.mapToLong((view) -> Math.max(view.outstanding(), view.lag() - view.finished()))
			.sum();
		if (lost > 0) {
			LOGGER.error(
					"Topic '{}' was deleted while records of queue '{}' waited in it; {} of this instance are lost",
					topic.name(), this.queue.id(), lost);
			this.onLoss.run();
		}
		if (this.queue.copyWriter().counts().moving() > 0) {
			this.queue.topics()
				.targets()
				.stream()
				.filter((target) -> target.name().equals(topic.name()))
				.forEach(this::create);
		}
	}

	private void create(TargetTopic target) {
		try {
			this.queue.topics().ensure(target.sources().get(0), target.name(), target.kind(), this.queue.cluster());
		}
		catch (QueueException ex) {
			LOGGER.debug("{} was not created again; the next write reports why", target, ex);
		}
	}

	/**
	 * The partitions that the group has assigned to its members. They may include side
	 * and schedule partitions, because a member may still take their topic for an orphan,
	 * or be a plain listener whose pattern matches it.
	 * @return the partitions, or {@code null} during a rebalance, when Kafka lists none
	 */
	private @Nullable Set<TopicPartition> assigned() {
		try {
			Set<TopicPartition> assigned = new HashSet<>(
					this.queue.cluster().groups().withDenialBackoff().assigned(this.queue.group()));
			return assigned.isEmpty() ? null : assigned;
		}
		catch (ClusterException ex) {
			if (ex.isDenied() || ex.isUnsupported()) {
				// Assume that none is assigned. At worst, a partition then has two
				// readers, and records run twice.
				return new HashSet<>();
			}
			throw ex;
		}
	}

}
