package io.queuestarter.queue;

import java.util.List;
import java.util.Map;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.consumer.LogBounds;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.waiting.SideTopics;

/**
 * Does for a queue without a broker what its background checks do with one.
 */
public final class QueueControls {

	private QueueControls() {
	}

	/** Applies the commands of operators. */
	public static void follow(Queue queue, List<Command> commands) {
		queue.commands().follow(commands);
	}

	/** Runs a waiting record now, as an operator's command does. */
	public static void retry(Queue queue, Delivery delivery) {
		queue.engines().get(delivery.context().index()).settler().interventions().retry(delivery, "An operator");
	}

	/** Side and schedule topics of a queue. */
	public static SideTopics sideTopics(Queue queue) {
		return queue.topics().sideTopics();
	}

	public static void logs(Queue queue, Map<TopicPartition, LogBounds> bounds) {
		queue.consumers().logs(bounds);
	}

}
