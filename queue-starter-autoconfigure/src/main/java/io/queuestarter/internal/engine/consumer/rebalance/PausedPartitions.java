package io.queuestarter.internal.engine.consumer.rebalance;

import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.intake.Intake;

/**
 * Combines all reasons for which partitions of one consumer are not fetched: a full
 * buffer, an unknown commit, an outstanding seek, or a pause by Spring Kafka's container.
 * The container's pauses are kept apart from those of the queue, so that neither ends
 * those of the other, and the container sees only its own.
 * <p>
 * It also reports to the queue the partitions whose polled records must not start.
 * <em>Consumer thread only.</em>
 */
public final class PausedPartitions {

	private static final Logger LOGGER = LoggerFactory.getLogger(PausedPartitions.class);

	private final ConsumerHost queue;

	private final Consumer<?, ?> consumer;

	private final Intake intake;

	private final PartitionStarter starter;

	private final SidePartitions sidePartitions;

	private final Set<TopicPartition> byContainer = new HashSet<>();

	/** The container's pauses with their side partitions, as the queue knows them. */
	private Set<TopicPartition> reported = Set.of();

	/** Partitions that another instance may own by now. */
	private Set<TopicPartition> cutOff = Set.of();

	public PausedPartitions(ConsumerHost queue, Consumer<?, ?> consumer, Intake intake, PartitionStarter starter,
			SidePartitions sidePartitions) {
		this.queue = queue;
		this.consumer = consumer;
		this.intake = intake;
		this.starter = starter;
		this.sidePartitions = sidePartitions;
	}

	/** Partitions that the queue does not want fetched now. */
	public Set<TopicPartition> paused() {
		Set<TopicPartition> paused = new HashSet<>(this.intake.flowControl().paused());
		paused.addAll(this.starter.waiting());
		paused.addAll(this.intake.awaitingSeek());
		paused.addAll(this.sidePartitions.pausedWith(this.byContainer));
		return paused;
	}

	public void apply() {
		Set<TopicPartition> wanted = paused();
		wanted.addAll(this.byContainer);
		pauseOnly(wanted);
		reportContainerPauses();
	}

	/**
	 * Pauses partitions, and resumes all others. This can fail with the consumer
	 * protocol, because Kafka's client may remove a partition on its own thread at any
	 * time. The next call makes up for that, because it compares with what the consumer
	 * has actually paused.
	 */
	private void pauseOnly(Set<TopicPartition> partitions) {
		Set<TopicPartition> paused = this.consumer.paused();
		if (partitions.isEmpty() && paused.isEmpty()) {
			return;
		}
		Set<TopicPartition> resume = new HashSet<>(paused);
		resume.removeAll(partitions);
		Set<TopicPartition> pause = new HashSet<>(partitions);
		pause.removeAll(paused);
		if (!pause.isEmpty()) {
			pause.retainAll(this.consumer.assignment());
		}
		try {
			this.consumer.pause(pause);
			this.consumer.resume(resume);
		}
		catch (IllegalStateException ex) {
			LOGGER.debug("Queue '{}' could not pause or resume partitions; next attempt before the next poll",
					this.queue.id(), ex);
		}
	}

	/**
	 * Reports the container's pauses to the queue, because records that were polled
	 * already must wait, too.
	 */
	private void reportContainerPauses() {
		if (this.byContainer.isEmpty() && this.reported.isEmpty()) {
			return;
		}
		Set<TopicPartition> all = new HashSet<>(this.byContainer);
		all.addAll(this.sidePartitions.pausedWith(this.byContainer));
		if (!all.equals(this.reported)) {
			this.reported = all;
			this.queue.pausedByContainer(this, all);
		}
	}

	/**
	 * Pauses partitions for the container. This takes effect at once, because the
	 * container may check it.
	 */
	public void pause(Collection<TopicPartition> partitions) {
		this.byContainer.addAll(partitions);
		apply();
	}

	/** Resumes partitions for the container. */
	public void resume(Collection<TopicPartition> partitions) {
		partitions.forEach(this.byContainer::remove);
		apply();
	}

	/** Partitions paused by the container. */
	public Set<TopicPartition> byContainer() {
		return this.byContainer.isEmpty() ? Set.of() : OrderedCopy.of(this.byContainer);
	}

	/**
	 * Sets the partitions in which no record may start because the consumer has lost
	 * contact with its group.
	 */
	public void cutOff(Set<TopicPartition> partitions) {
		if (!partitions.equals(this.cutOff)) {
			this.cutOff = OrderedCopy.of(partitions);
			// Calls are refused only while records cannot start, or they would start
			// again and again.
			this.intake.partitions()
				.stream()
				.filter((partition) -> !partitions.contains(partition.id()))
				.forEach((partition) -> partition.ranges().setCutOff(false));
			this.queue.cutOff(this, this.cutOff);
			this.intake.partitions()
				.forEach((partition) -> partition.ranges().setCutOff(partitions.contains(partition.id())));
		}
	}

	/** Ends the container's pauses of partitions that are no longer assigned. */
	public void forget(Collection<TopicPartition> partitions) {
		partitions.forEach(this.byContainer::remove);
		reportContainerPauses();
	}

}
