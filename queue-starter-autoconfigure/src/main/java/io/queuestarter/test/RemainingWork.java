package io.queuestarter.test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueState;

/**
 * Finds the records that an application still has to send or process, for
 * {@link QueueTester#awaitIdle()}.
 *
 * @param queues the queues of the application
 * @param dueRows counts the due rows of its outbox
 * @param consumer reads the end offsets from the broker
 */
record RemainingWork(Queues queues, LongSupplier dueRows, Consumer<?, ?> consumer) {

	/**
	 * Describes the remaining work; empty if nothing is left. It checks the queues, then
	 * the outbox, and then whether the end offsets have moved. This order misses no
	 * record, because a handler sends before it ends, and an outbox row is deleted only
	 * after it was sent.
	 */
	List<String> find() {
		Map<TopicPartition, Long> ends = endOffsets();
		List<String> work = new ArrayList<>();
		running().forEach((queue) -> ends.forEach((partition, end) -> {
			if (end > 0 && reads(queue, partition.topic()) && !hasFinished(queue, partition, end)) {
				work.add("queue '" + queue.id() + "' has not finished " + partition + ", where "
						+ RecordWaits.describeFirst(queue, partition));
			}
		}));
		long due = this.dueRows.getAsLong();
		if (due > 0) {
			work.add("the outbox has " + due + " due rows");
		}
		return (work.isEmpty() && !endOffsets().equals(ends)) ? List.of("records still arrive") : work;
	}

	private Stream<Queue> running() {
		return this.queues.all().stream().filter((queue) -> queue.isStarted() && queue.state() != QueueState.STOPPED);
	}

	private Map<TopicPartition, Long> endOffsets() {
		return this.consumer.endOffsets(this.consumer.listTopics()
			.values()
			.stream()
			.flatMap(List::stream)
			.filter((partition) -> running().anyMatch((queue) -> reads(queue, partition.topic())))
			.map((partition) -> new TopicPartition(partition.topic(), partition.partition()))
			.toList());
	}

	/**
	 * Whether a topic is a source or side topic of a queue. Schedule topics do not count.
	 */
	private static boolean reads(Queue queue, String topic) {
		return queue.topics().consumes(topic) || (queue.topics().sideAndScheduleTopics().contains(topic)
				&& queue.topics().role(topic).buffer() == TopicRole.Buffer.ASIDE);
	}

	/**
	 * Whether a partition is committed up to its end, or is polled up to its end and has
	 * only scheduled records left.
	 */
	private static boolean hasFinished(Queue queue, TopicPartition partition, long end) {
		// The commit is checked, too, because the snapshots of an idle consumer can be
		// seconds old.
		OffsetAndMetadata commit = queue.cluster().groups().commits(queue.group()).get(partition);
		return (commit != null && commit.offset() >= end) || queue.partitions()
			.stream()
			.anyMatch((view) -> view.partition().equals(partition) && view.isPolled(end - 1)
					&& view.outstanding() == view.scheduledInMemory());
	}

}
