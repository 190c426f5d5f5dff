package io.queuestarter.internal.engine.consumer.client;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.repeatable.OrderedCopy;

/**
 * Pauses and resumes the fetching of one consumer's partitions. Both Spring Kafka's
 * container and the queue pause partitions, the queue for example when a buffer is full.
 * Their pauses are kept apart, so that neither ends those of the other, and the container
 * sees only its own. A partition is fetched when neither side pauses it. <em>Consumer
 * thread only.</em>
 */
public final class FetchPauses {

	private static final Logger LOGGER = LoggerFactory.getLogger(FetchPauses.class);

	private final String queue;

	private final Consumer<?, ?> consumer;

	private final Set<TopicPartition> byContainer = new HashSet<>();

	private Set<TopicPartition> lastNotified = Set.of();

	public FetchPauses(String queue, Consumer<?, ?> consumer) {
		this.queue = queue;
		this.consumer = consumer;
	}

	public void add(Collection<TopicPartition> partitions) {
		this.byContainer.addAll(partitions);
	}

	public void remove(Collection<TopicPartition> partitions) {
		partitions.forEach(this.byContainer::remove);
	}

	public Set<TopicPartition> byContainer() {
		return this.byContainer.isEmpty() ? Set.of() : OrderedCopy.of(this.byContainer);
	}

	/**
	 * Calls the listener with the partitions that the container has paused and their side
	 * partitions, if these have changed since the last call.
	 */
	public void notifyIfChanged(Function<Set<TopicPartition>, List<TopicPartition>> sidePartitions,
			java.util.function.Consumer<Set<TopicPartition>> listener) {
		if (this.byContainer.isEmpty() && this.lastNotified.isEmpty()) {
			return;
		}
		Set<TopicPartition> all = new HashSet<>(this.byContainer);
		if (!all.isEmpty()) {
			all.addAll(sidePartitions.apply(this.byContainer));
		}
		if (!all.equals(this.lastNotified)) {
			this.lastNotified = all;
			listener.accept(all);
		}
	}

	/**
	 * Pauses the partitions that the queue or the container wants paused, and resumes all
	 * others. This can fail with the consumer protocol, because Kafka's client may remove
	 * a partition on its own thread at any time. The next call makes up for that, because
	 * it compares with what the consumer has actually paused.
	 */
	public void apply(Set<TopicPartition> byQueue) {
		Set<TopicPartition> paused = this.consumer.paused();
		if (byQueue.isEmpty() && this.byContainer.isEmpty() && paused.isEmpty()) {
			return;
		}
		Set<TopicPartition> wanted = new HashSet<>(byQueue);
		wanted.addAll(this.byContainer);
		Set<TopicPartition> resume = new HashSet<>(paused);
		resume.removeAll(wanted);
		wanted.removeAll(paused);
		if (!wanted.isEmpty()) {
			wanted.retainAll(this.consumer.assignment());
		}
		try {
			this.consumer.pause(wanted);
			this.consumer.resume(resume);
		}
		catch (IllegalStateException ex) {
			LOGGER.debug("Queue '{}' could not pause or resume partitions; next attempt before the next poll",
					this.queue, ex);
		}
	}

}
