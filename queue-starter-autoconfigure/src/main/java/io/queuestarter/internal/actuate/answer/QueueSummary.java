package io.queuestarter.internal.actuate.answer;

import java.util.Collection;
import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.verdict.GroupSummary;

/**
 * Summary of a queue on this instance.
 *
 * @param id id of the queue
 * @param topics subscribed topics, or one pattern
 * @param group consumer group
 * @param state state of the queue
 * @param partitions number of partitions assigned to this instance
 * @param lag lag of these partitions, without scheduled records
 * @param scheduled records that are scheduled for later
 * @param outstanding records polled but not settled
 * @param inFlight records in flight
 * @param limit maximum number of records in flight
 * @param limitReason why no more records may be in flight
 * @param buffered records waiting for a slot
 * @param waitingForTurn records waiting for earlier ones because of the ordering
 * @param retryWaiting records waiting for a retry, for the end of a pause, or because
 * their service has refused calls and gets fewer slots; scheduled records do not count
 * @param deadLettersWaiting records waiting to be written to a dead-letter topic or other
 * queue topic
 * @param dlqDepth unresolved dead letters of all instances, or {@code null} without a
 * count
 * @param headAge age of the oldest record at a watermark
 * @param acked records processed since startup
 * @param deadLettered records dead-lettered since startup
 * @param skipped records skipped since startup because this instance does not serve their
 * lane
 * @param all the queue on all instances
 * @param readsLetters whether it runs the dead-letter listener of another queue
 * @param writesLetters whether it has a dead-letter topic
 */
public record QueueSummary(String id, Collection<String> topics, String group, String state, int partitions, long lag,
		long scheduled, int outstanding, int inFlight, int limit, LimitReason limitReason, int buffered,
		int waitingForTurn, int retryWaiting, int deadLettersWaiting, @Nullable Long dlqDepth, String headAge,
		long acked, long deadLettered, long skipped, GroupSummary all, boolean readsLetters, boolean writesLetters) {

	public static QueueSummary of(Queue queue, @Nullable Long dlqDepth, GroupSummary all) {
		List<PartitionView> partitions = queue.partitions();
		return new QueueSummary(queue.id(), queue.topics().subscription(), queue.group(), queue.state().name(),
				partitions.size(), partitions.stream().mapToLong(PartitionView::backlog).sum(),
				partitions.stream().mapToLong(PartitionView::notDue).sum(),
				partitions.stream().mapToInt(PartitionView::outstanding).sum(), queue.figures().inFlight(),
				queue.figures().limit(), queue.figures().limitReason(), queue.figures().buffered(),
				queue.figures().waitingForTurn(), queue.figures().retryWaiting(), queue.copyWriter().counts().waiting(),
				dlqDepth, queue.figures().headAge().toString(), queue.outcomes().acknowledgedCount(),
				queue.copyWriter().counts().published(), queue.lanes().admission().skipped(), all,
				queue.settings().readsLetters(), queue.topics().writesDeadLetters());
	}

}
