package io.queuestarter.test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueState;

/**
 * Tells whether an application still has records to send or process.
 *
 * @param queues its queues
 * @param dueRows counts the due rows of its outbox
 * @param consumer asks the broker
 */
record RemainingWork(Queues queues, LongSupplier dueRows, Consumer<?, ?> consumer) {

	/**
	 * Empty if nothing is left. A handler sends before it ends, and a row is deleted
	 * after its send; so the order of the questions matters.
	 */
	List<String> find() {
		Map<TopicPartition, Long> ends = ends();
		List<String> work = new ArrayList<>();
		running().forEach((queue) -> ends.forEach((partition, end) -> {
			if (end > 0 && reads(queue, partition.topic()) && !hasFinished(queue, partition, end)) {
				work.add("queue '" + queue.id() + "' has not finished " + partition + errorIn(queue, partition));
			}
		}));
		long due = this.dueRows.getAsLong();
		if (due > 0) {
			work.add("the outbox has " + due + " due rows");
		}
		return (work.isEmpty() && !ends().equals(ends)) ? List.of("records still arrive") : work;
	}

	private Stream<Queue> running() {
		return this.queues.all().stream().filter((queue) -> queue.isStarted() && queue.state() != QueueState.STOPPED);
	}

	private Map<TopicPartition, Long> ends() {
		return this.consumer.endOffsets(this.consumer.listTopics()
			.values()
			.stream()
			.flatMap(List::stream)
			.filter((partition) -> running().anyMatch((queue) -> reads(queue, partition.topic())))
			.map((partition) -> new TopicPartition(partition.topic(), partition.partition()))
			.toList());
	}

	private static boolean reads(Queue queue, String topic) {
		return queue.topics().consumes(topic) || (queue.topics().waiting().contains(topic)
				&& queue.topics().role(topic).buffer() == TopicRole.Buffer.ASIDE);
	}

	private static boolean hasFinished(Queue queue, TopicPartition partition, long end) {
		// The snapshots of an idle consumer can be seconds old.
		OffsetAndMetadata commit = queue.cluster().groups().commits(queue.group()).get(partition);
		return (commit != null && commit.offset() >= end) || queue.partitions()
			.stream()
			.anyMatch((view) -> view.partition().equals(partition) && view.isPolled(end - 1)
					&& view.outstanding() == view.scheduledInMemory());
	}

	private static String errorIn(Queue queue, TopicPartition partition) {
		return queue.partitions()
			.stream()
			.filter((view) -> view.partition().equals(partition))
			.flatMap((view) -> Stream.ofNullable(view.head()))
			.flatMap((head) -> Stream.ofNullable(head.error()))
			.map((error) -> ", where a record fails with " + error)
			.collect(Collectors.joining());
	}

}
