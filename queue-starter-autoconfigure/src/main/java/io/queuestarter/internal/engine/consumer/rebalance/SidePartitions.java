package io.queuestarter.internal.engine.consumer.rebalance;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.consumer.client.CombinedConsumer;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Tracks the side and schedule partitions that one consumer reads, and assigns them to a
 * second Kafka consumer outside the group. The queue's <em>placement</em> maps each such
 * partition to a source partition. The owner of that source partition reads it, so that a
 * moved record keeps the order and the pause of its source. <em>Consumer thread
 * only.</em>
 */
public final class SidePartitions {

	private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

	private final ConsumerHost queue;

	private final CombinedConsumer consumer;

	/** The partitions that the group has assigned to this consumer. */
	private final Set<TopicPartition> sources = new HashSet<>();

	/** For each side or schedule partition that is read, its source partition. */
	private final Map<TopicPartition, TopicPartition> sourceByPartition = new HashMap<>();

	/**
	 * The placement that was applied last, or null if the assignment has changed since.
	 */
	private @Nullable Map<TopicPartition, TopicPartition> appliedPlacement;

	private boolean hasFailed;

	private long failedNanos;

	public SidePartitions(ConsumerHost queue, CombinedConsumer consumer) {
		this.queue = queue;
		this.consumer = consumer;
	}

	void assigned(Collection<TopicPartition> partitions) {
		this.sources.addAll(partitions);
		this.appliedPlacement = null;
	}

	/** Returns those of the given partitions that the second consumer reads. */
	List<TopicPartition> sidePartitionsAmong(Collection<TopicPartition> partitions) {
		return partitions.stream().filter(this.sourceByPartition::containsKey).toList();
	}

	/** Returns the given partitions together with their side and schedule partitions. */
	List<TopicPartition> withSidePartitions(Collection<TopicPartition> partitions) {
		List<TopicPartition> all = new ArrayList<>(partitions);
		this.sourceByPartition.forEach((partition, source) -> {
			if (partitions.contains(source)) {
				all.add(partition);
			}
		});
		return all;
	}

	/**
	 * Returns paused source partitions together with the partitions that pause with them.
	 * A schedule partition holds records of all source partitions, so it pauses only if
	 * all of this consumer's are paused.
	 */
	List<TopicPartition> pausedWith(Set<TopicPartition> paused) {
		if (paused.isEmpty()) {
			return List.of();
		}
		List<TopicPartition> all = withSidePartitions(paused);
		if (!paused.containsAll(this.sources)) {
			all.removeIf((partition) -> this.queue.sideTopics().isScheduleTopic(partition.topic()));
		}
		return all;
	}

	/** Forgets source, side or schedule partitions that were revoked or lost. */
	void ended(Collection<TopicPartition> partitions) {
		partitions.forEach(this.sources::remove);
		this.appliedPlacement = null;
		if (this.sourceByPartition.keySet().removeAll(OrderedCopy.of(partitions))) {
			this.consumer.assignToReader(this.sourceByPartition.keySet());
		}
	}

	/** Forgets all partitions, because the consumer leaves its group. */
	public void endAll() {
		this.sources.clear();
		ended(List.copyOf(this.sourceByPartition.keySet()));
	}

	/** Whether the placement has changed since it was applied, or is about to. */
	boolean awaitsPlacement() {
		SideTopics topics = this.queue.sideTopics();
		return !this.hasFailed && !this.sources.isEmpty()
				&& (topics.awaitsReaders() || !topics.sourcePartitions().equals(this.appliedPlacement));
	}

	/**
	 * Starts and stops reading partitions if the placement or the assignment has changed.
	 * @param stop drains and commits partitions, and calls {@link #ended}
	 * @param start starts partitions from their commits
	 */
	void applyPlacement(Consumer<List<TopicPartition>> stop, Consumer<List<TopicPartition>> start, long nowNanos) {
		Map<TopicPartition, TopicPartition> placement = this.queue.sideTopics().sourcePartitions();
		if (placement.equals(this.appliedPlacement)) {
			return;
		}
		Map<TopicPartition, TopicPartition> wanted = new HashMap<>(placement);
		wanted.values().retainAll(this.sources);
		// If a source topic is missing, the group assigns its side and schedule
		// partitions, and the main consumer reads them.
		wanted.keySet().removeAll(this.sources);
		List<TopicPartition> gone = this.sourceByPartition.keySet()
			.stream()
			.filter((old) -> !wanted.containsKey(old))
			.toList();
		if (!gone.isEmpty()) {
			stop.accept(gone);
		}
		List<TopicPartition> added = wanted.keySet()
			.stream()
			.filter((next) -> !this.sourceByPartition.containsKey(next))
			.toList();
		if (!added.isEmpty() && !open(wanted.keySet(), nowNanos)) {
			return;
		}
		this.sourceByPartition.putAll(wanted);
		this.appliedPlacement = placement;
		if (!added.isEmpty()) {
			start.accept(added);
		}
	}

	/**
	 * Assigns partitions to the second consumer. Returns false if that consumer cannot be
	 * created, so that the source partitions continue without it.
	 */
	private boolean open(Set<TopicPartition> partitions, long nowNanos) {
		if (this.hasFailed && nowNanos - this.failedNanos < RETRY_NANOS) {
			return false;
		}
		KafkaException failure = null;
		try {
			this.consumer.assignToReader(partitions);
		}
		catch (KafkaException ex) {
			failure = ex;
		}
		this.hasFailed = failure != null;
		this.failedNanos = nowNanos;
		this.queue.readFailed("side", "records in side and schedule topics are not read", failure);
		return !this.hasFailed;
	}

}
