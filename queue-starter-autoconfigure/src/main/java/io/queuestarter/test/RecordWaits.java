package io.queuestarter.test;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.names.WrittenRate;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.failure.FailureRule;
import io.queuestarter.internal.engine.pace.TenantPace;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Says what a record waits for, in the failure of a wait that has reached its limit.
 */
final class RecordWaits {

	private static final String WHY_HELD = " (the queue is ordered, so the record " + FailureRule.HOLDS_KEY
			+ "; for a dead letter, reject it, or set retry.max-attempts, or for an outage retry.give-up-after)";

	private RecordWaits() {
	}

	/** Describes a record in each queue that reads its topic. */
	static String describe(Queues queues, TopicPartition partition, long offset) {
		String text = queues.all()
			.stream()
			.filter((queue) -> queue.topics().consumes(partition.topic()))
			.map((queue) -> "in queue '" + queue.id() + "', it " + describe(queue, partition, offset))
			.collect(Collectors.joining("; "));
		return text.isEmpty() ? "no queue reads its topic" : text;
	}

	/** Describes the first unfinished record of a partition. */
	static String describeFirst(Queue queue, TopicPartition partition) {
		return unsettled(queue).stream()
			.filter((delivery) -> delivery.range().partition().equals(partition))
			.min(Comparator.comparingLong(Delivery::offset))
			.map((first) -> nameOf(first) + " " + stateOf(first, queue))
			.orElseGet(() -> "its next record " + whyNotAdmitted(queue, partition));
	}

	private static String describe(Queue queue, TopicPartition partition, long offset) {
		List<Delivery> unsettled = unsettled(queue);
		for (Delivery delivery : unsettled) {
			if (isOf(delivery, partition, offset)) {
				return stateOf(delivery, queue) + blockerOf(delivery, unsettled, queue)
					.map((first) -> ": " + nameOf(first) + " " + stateOf(first, queue))
					.orElse("");
			}
		}
		if (viewOf(queue, partition).filter((view) -> view.isPolled(offset)).isEmpty()) {
			return whyNotAdmitted(queue, partition)
					+ (unsettled.stream().anyMatch((delivery) -> delivery.range().partition().equals(partition))
							? ", while " + describeFirst(queue, partition) : "");
		}
		if (queue.records()
			.stream()
			.anyMatch((records) -> records.partition().equals(partition) && records.mayAwaitItsTurn(offset))) {
			return "may wait in the log behind an earlier record of its key, while " + describeFirst(queue, partition);
		}
		return (queue.topics().sideTopics().areConfigured() ? "waits for its time in a side or schedule topic, or it "
				: "") + "has finished unobserved, because it was skipped or its method takes a List";
	}

	private static List<Delivery> unsettled(Queue queue) {
		List<Delivery> unsettled = new ArrayList<>();
		for (OpenRecords records : queue.records()) {
			records.forEach(unsettled::add);
		}
		return unsettled;
	}

	/** A scheduled or moved record waits as a copy in another topic. */
	private static boolean isOf(Delivery delivery, TopicPartition partition, long offset) {
		ConsumerRecord<byte[], byte[]> record = delivery.record();
		Origin origin = (record != null) ? delivery.range().role().copiedFrom(record) : null;
		return (origin != null) ? origin.offset() == offset && partition.equals(origin.topicPartition())
				: delivery.offset() == offset && partition.equals(delivery.range().partition());
	}

	/** The first unfinished record of the same key or partition, in an ordered queue. */
	private static Optional<Delivery> blockerOf(Delivery waiting, List<Delivery> unsettled, Queue queue) {
		boolean isByKey = queue.settings().properties().isOrderedByKey();
		return unsettled.stream()
			.filter((earlier) -> waiting.waitsFor() == WaitReason.KEY && earlier.offset() < waiting.offset()
					&& earlier.range().partition().equals(waiting.range().partition())
					&& (!isByKey || Objects.equals(earlier.polled().orderKey(), waiting.polled().orderKey())))
			.min(Comparator.comparingLong(Delivery::offset));
	}

	private static String nameOf(Delivery delivery) {
		return delivery.range().partition() + "@" + delivery.offset();
	}

	private static String stateOf(Delivery delivery, Queue queue) {
		String error = delivery.failures().lastError();
		return "waits for " + awaitedBy(delivery, queue) + ((error != null) ? ", after " + error : "")
				+ (FailureRule.HOLDS_KEY.equals(delivery.failures().lastDecision()) ? WHY_HELD : "");
	}

	/** The reasons for operators do not tell the holds of a tenant apart. */
	private static String awaitedBy(Delivery delivery, Queue queue) {
		WaitReason reason = OpenRecord.waitOf(delivery);
		if (reason != WaitReason.TENANT && !delivery.waits().isHeld()) {
			return (reason != null) ? reason.text() : "the result of its handler";
		}
		TenantPace pace = queue.engines().get(delivery.context().index()).paceOf(delivery.tenant());
		String tenant = "tenant '" + delivery.tenant() + "'";
		return switch (pace.hold()) {
			case null -> WaitReason.TENANT.text();
			case PAUSE -> "the end of an operator's pause of " + tenant;
			case ZERO_RATE -> "a rate above zero for " + tenant;
			case UNKNOWN_RATE -> "QueueTenantRate to give " + tenant + " a rate";
			case BUSY -> "the end of the delay that the busy service of " + tenant + " has set";
			case RATE -> "its turn at the rate of " + tenant
					+ ((pace.rate() != null) ? ", which is " + WrittenRate.ofPerSecond(pace.rate()).withUnit() : "");
		};
	}

	private static String whyNotAdmitted(Queue queue, TopicPartition partition) {
		Throwable failure = queue.failure();
		if (failure != null) {
			return "waits for its queue, which has failed with " + failure;
		}
		if (queue.consumers().awaitsApplication()) {
			return "waits for the application to be ready";
		}
		return "waits for " + viewOf(queue, partition).map((view) -> whyNotAdmitted(queue, view))
			.orElse(queue.isStarted() ? "the assignment of its partition" : "the start of its queue");
	}

	private static String whyNotAdmitted(Queue queue, PartitionView view) {
		if (view.held()) {
			return WaitReason.PAUSE.text();
		}
		if (view.delayedUntil() != null) {
			return "the delay of its queue, until " + view.delayedUntil();
		}
		if (!queue.pausesAndLimits().areKnown()) {
			return "its queue to read the operators' commands";
		}
		return view.paused() ? "room in the buffer or window" : "being fetched";
	}

	private static Optional<PartitionView> viewOf(Queue queue, TopicPartition partition) {
		return queue.partitions().stream().filter((view) -> view.partition().equals(partition)).findAny();
	}

}
