package io.queuestarter.internal.engine.consumer.rebalance;

import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.consumer.client.FetchPauses;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.intake.Intake;

/**
 * Combines all reasons for which partitions of one consumer are not fetched: a full
 * buffer, an unknown commit, an outstanding seek, or a pause by Spring Kafka's container.
 * It also reports to the queue the partitions whose polled records must not start.
 * <em>Consumer thread only.</em>
 */
public final class PausedPartitions {

	private final ConsumerHost queue;

	private final FetchPauses pauses;

	private final Intake intake;

	private final PartitionStarter starter;

	private final SidePartitions sidePartitions;

	/** Partitions that another instance may own by now. */
	private Set<TopicPartition> cutOff = Set.of();

	public PausedPartitions(ConsumerHost queue, FetchPauses pauses, Intake intake, PartitionStarter starter,
			SidePartitions sidePartitions) {
		this.queue = queue;
		this.pauses = pauses;
		this.intake = intake;
		this.starter = starter;
		this.sidePartitions = sidePartitions;
	}

	/** Partitions that must not be fetched now. */
	public Set<TopicPartition> paused() {
		Set<TopicPartition> paused = new HashSet<>(this.intake.flowControl().paused());
		paused.addAll(this.starter.waiting());
		paused.addAll(this.intake.awaitingSeek());
		paused.addAll(this.sidePartitions.pausedWith(this.pauses.byContainer()));
		return paused;
	}

	public void apply() {
		this.pauses.apply(paused());
		reportContainerPauses();
	}

	/**
	 * Reports the container's pauses to the queue, because records that were polled
	 * already must wait, too.
	 */
	private void reportContainerPauses() {
		this.pauses.notifyIfChanged(this.sidePartitions::pausedWith, (all) -> this.queue.pausedByContainer(this, all));
	}

	/**
	 * Pauses partitions for the container. This takes effect at once, because the
	 * container may check it.
	 */
	public void pause(Collection<TopicPartition> partitions) {
		this.pauses.add(partitions);
		apply();
	}

	/** Resumes partitions for the container. */
	public void resume(Collection<TopicPartition> partitions) {
		this.pauses.remove(partitions);
		apply();
	}

	/** Partitions paused by the container. */
	public Set<TopicPartition> byContainer() {
		return this.pauses.byContainer();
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
		this.pauses.remove(partitions);
		reportContainerPauses();
	}

}
