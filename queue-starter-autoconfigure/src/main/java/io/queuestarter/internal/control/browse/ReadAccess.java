package io.queuestarter.internal.control.browse;

import org.apache.kafka.common.IsolationLevel;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Where and how a queue reads. Queues that agree in both can share a scanner.
 *
 * @param cluster the queue's cluster
 * @param isolation whether it sees the records of open and aborted transactions
 */
public record ReadAccess(KafkaCluster cluster, IsolationLevel isolation) {

	/**
	 * For topics that only queues write. They use no transactions, so the level makes no
	 * difference.
	 */
	public static ReadAccess toOwnTopics(KafkaCluster cluster) {
		return new ReadAccess(cluster, IsolationLevel.READ_UNCOMMITTED);
	}

	public static ReadAccess of(Queue queue) {
		return new ReadAccess(queue.cluster(), queue.isolation());
	}

}
