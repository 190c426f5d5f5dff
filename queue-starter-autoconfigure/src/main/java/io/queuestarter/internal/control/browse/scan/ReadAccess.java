package io.queuestarter.internal.control.browse.scan;

import org.apache.kafka.common.IsolationLevel;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The cluster and isolation level with which a queue reads. Queues for which both are
 * equal can share a {@link LetterScanner} and its consumer.
 *
 * @param isolation whether it sees the records of open and aborted transactions
 */
public record ReadAccess(KafkaCluster cluster, IsolationLevel isolation) {

	/**
	 * The access for topics that only queues write to. Queues use no transactions, so the
	 * isolation level makes no difference.
	 */
	public static ReadAccess toOwnTopics(KafkaCluster cluster) {
		return new ReadAccess(cluster, IsolationLevel.READ_UNCOMMITTED);
	}

	public static ReadAccess of(Queue queue) {
		return new ReadAccess(queue.cluster(), queue.isolation());
	}

}
