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
import io.queuestarter.internal.engine.consumer.client.JoinedConsumer;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;

/**
 * Finds the side and schedule partitions that go with the source partitions of one
 * consumer. <em>Consumer thread only.</em>
 */
public final class SidePartitions {

	private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

	private final ConsumerHost queue;

	private final JoinedConsumer consumer;

	private final Set<TopicPartition> sources = new HashSet<>();

	/** For each partition that is read, the source partition that it goes with. */
	private final Map<TopicPartition, TopicPartition> read = new HashMap<>();

	/** The places that were followed last, or null if the sources have changed since. */
	private @Nullable Map<TopicPartition, TopicPartition> followed;

	private boolean hasFailed;

	private long failedNanos;

	public SidePartitions(ConsumerHost queue, JoinedConsumer consumer) {
		this.queue = queue;
		this.consumer = consumer;
	}

	void assigned(Collection<TopicPartition> partitions) {
		this.sources.addAll(partitions);
		this.followed = null;
	}

	/** Those of some partitions that are read beside the member. */
	List<TopicPartition> among(Collection<TopicPartition> partitions) {
		return partitions.stream().filter(this.read::containsKey).toList();
	}

	/** Adds the partitions that go with some source partitions. */
	List<TopicPartition> with(Collection<TopicPartition> partitions) {
		List<TopicPartition> all = new ArrayList<>(partitions);
		this.read.forEach((partition, source) -> {
			if (partitions.contains(source)) {
				all.add(partition);
			}
		});
		return all;
	}

	/** The schedule partitions keep the time for all sources, so they pause last. */
	List<TopicPartition> pausedWith(Set<TopicPartition> paused) {
		if (paused.isEmpty()) {
			return List.of();
		}
		List<TopicPartition> all = with(paused);
		if (!paused.containsAll(this.sources)) {
			all.removeIf((partition) -> this.queue.sideTopics().keepsTime(partition.topic()));
		}
		return all;
	}

	/** Partitions of any kind were handed over. */
	void ended(Collection<TopicPartition> partitions) {
		partitions.forEach(this.sources::remove);
		this.followed = null;
		if (this.read.keySet().removeAll(OrderedCopy.of(partitions))) {
			this.consumer.read(this.read.keySet());
		}
	}

	/** The consumer leaves its group. */
	public void endAll() {
		this.sources.clear();
		ended(List.copyOf(this.read.keySet()));
	}

	/**
	 * Starts and stops reading if the places have changed.
	 * @param stop hands over partitions, and calls {@link #ended}
	 * @param start takes over partitions
	 */
	void follow(Consumer<List<TopicPartition>> stop, Consumer<List<TopicPartition>> start, long nowNanos) {
		Map<TopicPartition, TopicPartition> places = this.queue.sideTopics().places();
		if (places.equals(this.followed)) {
			return;
		}
		Map<TopicPartition, TopicPartition> wanted = new HashMap<>(places);
		wanted.values().retainAll(this.sources);
		// The member itself reads the topics of a source that was missing.
		wanted.keySet().removeAll(this.sources);
		List<TopicPartition> gone = this.read.keySet().stream().filter((old) -> !wanted.containsKey(old)).toList();
		if (!gone.isEmpty()) {
			stop.accept(gone);
		}
		List<TopicPartition> added = wanted.keySet().stream().filter((next) -> !this.read.containsKey(next)).toList();
		if (!added.isEmpty() && !open(wanted.keySet(), nowNanos)) {
			return;
		}
		this.read.putAll(wanted);
		this.followed = places;
		if (!added.isEmpty()) {
			start.accept(added);
		}
	}

	/** The source partitions go on if no further consumer can be created. */
	private boolean open(Set<TopicPartition> partitions, long nowNanos) {
		if (this.hasFailed && nowNanos - this.failedNanos < PAUSE_NANOS) {
			return false;
		}
		KafkaException failure = null;
		try {
			this.consumer.read(partitions);
		}
		catch (KafkaException ex) {
			failure = ex;
		}
		this.hasFailed = failure != null;
		this.failedNanos = nowNanos;
		this.queue.readerOpened(failure);
		return !this.hasFailed;
	}

}
