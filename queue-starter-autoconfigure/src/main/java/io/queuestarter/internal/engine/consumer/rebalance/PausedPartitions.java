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
 * Decides which partitions of one consumer are not fetched, and tells the queue in which
 * no record may start. <em>Consumer thread only.</em>
 */
public final class PausedPartitions {

	private final ConsumerHost queue;

	private final FetchPauses pauses;

	private final Intake intake;

	private final PartitionStarter starter;

	private final SidePartitions side;

	/** Partitions that another instance may own by now. */
	private Set<TopicPartition> cutOff = Set.of();

	public PausedPartitions(ConsumerHost queue, FetchPauses pauses, Intake intake, PartitionStarter starter,
			SidePartitions side) {
		this.queue = queue;
		this.pauses = pauses;
		this.intake = intake;
		this.starter = starter;
		this.side = side;
	}

	/** Partitions that must not be fetched now. */
	public Set<TopicPartition> paused() {
		Set<TopicPartition> paused = new HashSet<>(this.intake.feed().paused());
		paused.addAll(this.starter.waiting());
		paused.addAll(this.intake.displaced());
		paused.addAll(this.side.pausedWith(this.pauses.byContainer()));
		return paused;
	}

	public void apply() {
		this.pauses.apply(paused());
		tellContainerPauses();
	}

	/** Records that were polled already must wait, too. */
	private void tellContainerPauses() {
		this.pauses.ifChanged(this.side::pausedWith, (all) -> this.queue.pausedByContainer(this, all));
	}

	/** Pauses partitions for the container; at once, since it may check. */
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

	public void cutOff(Set<TopicPartition> partitions) {
		if (!partitions.equals(this.cutOff)) {
			this.cutOff = OrderedCopy.of(partitions);
			this.queue.cutOff(this, this.cutOff);
		}
	}

	/** Ends the container's pauses of partitions that are no longer assigned. */
	public void forget(Collection<TopicPartition> partitions) {
		this.pauses.remove(partitions);
		tellContainerPauses();
	}

}
