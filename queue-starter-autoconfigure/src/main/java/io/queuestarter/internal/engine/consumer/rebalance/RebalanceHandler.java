package io.queuestarter.internal.engine.consumer.rebalance;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.step.PollStep;

/**
 * Starts and ends the partitions of one consumer when they are assigned, revoked or lost.
 * The owner of a source partition also reads its side and schedule partitions, so these
 * end together with it. <em>Consumer thread only.</em>
 *
 * @param snapshot refreshes the snapshots that operators see
 */
public record RebalanceHandler(ConsumerHost queue, Consumer<?, ?> consumer, Intake intake,
		SidePartitions sidePartitions, PartitionStarter starter, PartitionRevoker revoker, PausedPartitions pauses,
		Runnable snapshot) implements PollStep {

	private static final Logger LOGGER = LoggerFactory.getLogger(RebalanceHandler.class);

	/** A new placement does not end a poll, which could last for seconds. */
	private static final long PLACEMENT_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

	/**
	 * Starts and ends side and schedule partitions, if those that this consumer should
	 * read have changed.
	 */
	@Override
	public void run(long nowNanos) {
		this.sidePartitions.applyPlacement(this::revoked, this::begin, nowNanos);
	}

	@Override
	public long nanosUntilDue(long nowNanos) {
		return this.sidePartitions.awaitsPlacement() ? PLACEMENT_CHECK_NANOS : NO_DEADLINE;
	}

	@Override
	public void close() {
		this.sidePartitions.endAll();
	}

	/** Begins partitions whose committed offsets could not be read so far. */
	public void askAgainIfDue() {
		if (this.starter.askAgainIfDue()) {
			assignmentChanged();
		}
	}

	public void assigned(Collection<TopicPartition> partitions) {
		List<TopicPartition> orphans = this.sidePartitions.sidePartitionsAmong(partitions);
		// The group itself assigns side partitions whose source topic is missing. The
		// second consumer must stop reading them first.
		if (!orphans.isEmpty()) {
			revoked(orphans);
		}
		this.queue.assigned(partitions, this.consumer.subscription(), this::partitionsOf);
		this.sidePartitions.assigned(partitions);
		begin(partitions);
	}

	private void begin(Collection<TopicPartition> partitions) {
		this.revoker.assigned(partitions);
		if (!partitions.isEmpty() && this.starter.begin(partitions)) {
			assignmentChanged();
		}
	}

	private void assignmentChanged() {
		this.snapshot.run();
		this.queue.assignmentChanged();
	}

	/**
	 * Number of partitions of a topic, which the client usually knows without a request.
	 * Returns 0 if the broker does not answer.
	 */
	private int partitionsOf(String topic) {
		try {
			return this.consumer.partitionsFor(topic, Duration.ofSeconds(5)).size();
		}
		catch (KafkaException ex) {
			LOGGER.warn("Queue '{}' could not count the partitions of '{}'; until the next rebalance it may exceed "
					+ "its share of the group's limits", this.queue.id(), topic, ex);
			return 0;
		}
	}

	/**
	 * Restarts partitions without their earlier progress, after the application has
	 * called a seek. An empty collection means all source partitions, as in Kafka's
	 * consumer.
	 */
	public void restart(Collection<TopicPartition> partitions) {
		List<TopicPartition> all = this.intake.partitions()
			.stream()
			.filter((partition) -> partition.role().allowsSkipping())
			.map(OwnedPartition::id)
			.toList();
		(partitions.isEmpty() ? all : partitions).forEach(this.starter::restart);
	}

	/**
	 * Drains and commits revoked partitions, together with their side and schedule
	 * partitions.
	 */
	public void revoked(Collection<TopicPartition> revoked) {
		revoked(revoked, () -> {
		});
	}

	/**
	 * Drains and commits revoked partitions, with a callback before their commit.
	 * @param afterCalls runs between their last call and their last commit; must not
	 * throw
	 */
	public void revoked(Collection<TopicPartition> revoked, Runnable afterCalls) {
		List<TopicPartition> partitions = this.sidePartitions.withSidePartitions(OrderedCopy.of(revoked));
		try {
			this.revoker.revoked(closePartitions(partitions), partitions, afterCalls);
		}
		finally {
			ended(partitions);
		}
	}

	/** Drops partitions that another member may already own. */
	public void lost(Collection<TopicPartition> lost) {
		List<TopicPartition> partitions = this.sidePartitions.withSidePartitions(OrderedCopy.of(lost));
		this.revoker.lost(closePartitions(partitions), partitions);
		ended(partitions);
	}

	/**
	 * Drains and commits all partitions before the consumer leaves its group. Must not
	 * throw, because the consumer has to be closed, or its sockets leak.
	 * @param positions the first offset of a partition that the queue has not received
	 */
	public void leave(ToLongFunction<TopicPartition> positions, Runnable afterCalls) {
		try {
			List<TopicPartition> all = this.intake.partitions().stream().map(OwnedPartition::id).toList();
			this.starter.waiting().clear();
			// A pause may have come during the last poll.
			if (this.queue.marksPauses()) {
				this.starter.notePositions(positions);
			}
			this.revoker.leave(closePartitions(all), afterCalls);
			this.snapshot.run();
		}
		catch (RuntimeException ex) {
			LOGGER.error("Queue '{}' could not drain and commit its partitions; records settled since the last "
					+ "commit run again", this.queue.id(), ex);
		}
	}

	/** Ends the calls that still run for partitions that were handed over. */
	public void endKeptCalls() {
		boolean interrupted = Thread.interrupted();
		this.revoker.endKeptCalls();
		if (interrupted) {
			Thread.currentThread().interrupt();
		}
	}

	private List<OwnedPartition> closePartitions(Collection<TopicPartition> partitions) {
		return partitions.stream().map(this.intake::close).filter(Objects::nonNull).toList();
	}

	private void ended(Collection<TopicPartition> partitions) {
		this.sidePartitions.ended(partitions);
		this.starter.forget(partitions);
		this.pauses.forget(partitions);
		assignmentChanged();
	}

}
