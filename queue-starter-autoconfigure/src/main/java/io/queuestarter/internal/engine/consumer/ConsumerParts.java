package io.queuestarter.internal.engine.consumer;

import org.apache.kafka.clients.consumer.Consumer;

import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.consumer.commit.Committer;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.rebalance.PausedPartitions;
import io.queuestarter.internal.engine.consumer.rebalance.RebalanceHandler;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionViews;

/**
 * The parts of a consumer that Spring Kafka's container and the queue call apart from a
 * poll. Each says which threads may use it.
 *
 * @param queue the queue for which the consumer reads
 * @param member the Kafka consumer that joins the group
 * @param signal wakes the consumer thread when there is room for records
 * @param intake has the partitions and their polled records
 * @param pauses takes the container's pauses
 * @param rebalances starts and ends partitions
 * @param views has the snapshots for operators
 * @param committer renews commits on request
 */
public record ConsumerParts(ConsumerHost queue, Consumer<byte[], byte[]> member, ConsumerSignal signal, Intake intake,
		PausedPartitions pauses, RebalanceHandler rebalances, PartitionViews views, Committer committer) {
}
