package io.queuestarter.internal.view.search;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.deferred.PartyRule;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.RetryState;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.status.PartitionStatus;
import io.queuestarter.internal.view.report.status.RecordDetail;
import io.queuestarter.internal.view.report.verdict.Group;
import io.queuestarter.internal.view.search.RecordStatus.State;

/**
 * Determines whether a record of a source, side or schedule topic is settled, running,
 * waiting or not read yet. It uses a snapshot of the group's commits and of the
 * instances' reports. The commit is checked first, then the report of the partition's
 * owner, and last the record's own due time. <em>Not thread-safe.</em>
 */
final class RecordStatusResolver {

	private final Queue queue;

	private final Group group;

	/** The owner's report for each partition, by partition name; only fresh reports. */
	private final Map<String, Group.Owned> owned;

	private final Map<TopicPartition, OffsetAndMetadata> commits;

	/** Settled offsets above each commit; decoded when they are needed. */
	private final Map<TopicPartition, AckedSet> settled = new HashMap<>();

	RecordStatusResolver(Queue queue, Group group, Map<TopicPartition, OffsetAndMetadata> commits) {
		this.queue = queue;
		this.group = group;
		this.owned = group.partitions();
		this.commits = commits;
		this.owned.values().removeIf((each) -> !each.report().isFresh());
	}

	/** The committed offset, or 0. */
	long committed(TopicPartition partition) {
		OffsetAndMetadata commit = this.commits.get(partition);
		return (commit != null) ? commit.offset() : 0;
	}

	/** The offset after the last record that the owner has polled, or 0. */
	long polledTo(TopicPartition partition) {
		Group.Owned owner = this.owned.get(partition.toString());
		return (owner != null) ? owner.status().next() : 0;
	}

	/** Whether the reports list each polled record. */
	boolean areComplete() {
		return this.group.isComplete()
				&& this.owned.values().stream().allMatch((owner) -> owner.status().listedTo() >= owner.status().next());
	}

	/**
	 * The status of a record, or null if it is settled. A report lists all unsettled
	 * records below its {@code listedTo} offset, so the others below it are settled.
	 */
	@Nullable RecordStatus of(TopicPartition partition, ConsumerRecord<byte[], byte[]> record) {
		long offset = record.offset();
		boolean isInBacklog = isInBacklog(partition, record);
		if (!isInBacklog && isCommitted(partition, offset)) {
			return null;
		}
		Group.Owned owner = this.owned.get(partition.toString());
		if (owner == null) {
			return statusOfUnlisted(record, State.UNFINISHED, null);
		}
		PartitionStatus status = owner.status();
		String instance = this.group.nameOf(owner.report());
		for (PartitionStatus.Span span : status.spans()) {
			if (span.first() <= offset && offset <= span.last()) {
				String error = status.records()
					.stream()
					.filter((each) -> each.offset() == offset)
					.findAny()
					.map(RecordDetail::error)
					.orElse(null);
				boolean isScheduled = span.waitsFor() == WaitReason.SCHEDULE;
				return new RecordStatus((span.waitsFor() != null) ? State.WAITING : State.RUNNING, span.waitsFor(),
						isScheduled ? due(record) : span.until(), instance, error);
			}
		}
		if (isInBacklog && offset >= status.listedTo() && status.isPolled(offset)) {
			return new RecordStatus(State.WAITING,
					hasDeferredKey(partition, record) ? WaitReason.KEY : WaitReason.TENANT, null, instance, null);
		}
		return (offset < status.listedTo()) ? null
				: statusOfUnlisted(record, status.isPolled(offset) ? State.UNFINISHED : State.NOT_READ, instance);
	}

	private boolean isCommitted(TopicPartition partition, long offset) {
		OffsetAndMetadata commit = this.commits.get(partition);
		return commit != null && (offset < commit.offset() || progressOf(partition).settled().contains(offset));
	}

	/**
	 * Whether the commit names a backlog that covers the record, so that its settled
	 * offsets say nothing about the record.
	 */
	private boolean isInBacklog(TopicPartition partition, ConsumerRecord<byte[], byte[]> record) {
		AckedSet progress = progressOf(partition);
		return progress.hasBacklogs() && (PartyRule.isCovered(progress, record) || hasDeferredKey(partition, record));
	}

	private boolean hasDeferredKey(TopicPartition partition, ConsumerRecord<byte[], byte[]> record) {
		return !Schedule.hasHeader(record)
				&& progressOf(partition).covers(Digests.ofKey(record.key()), record.offset());
	}

	private AckedSet progressOf(TopicPartition partition) {
		return this.settled.computeIfAbsent(partition,
				(key) -> Optional.ofNullable(this.commits.get(key))
					.flatMap((commit) -> AckedSetCodec.decode(commit.offset(), commit.metadata()))
					.orElse(AckedSet.EMPTY));
	}

	/**
	 * The status of a record that no report lists. If the record is not due, it is known
	 * to wait for that time.
	 */
	private RecordStatus statusOfUnlisted(ConsumerRecord<byte[], byte[]> record, State otherwise,
			@Nullable String instance) {
		Instant due = due(record);
		if (due == null) {
			return new RecordStatus(otherwise, null, null, instance, null);
		}
		boolean hasFailed = !this.queue.topics().consumes(record.topic()) && RetryState.of(record) != null;
		return new RecordStatus(State.WAITING, hasFailed ? WaitReason.RETRY_AFTER : WaitReason.SCHEDULE, due, instance,
				null);
	}

	/** The time at which a record becomes due, or null if it is already due. */
	private @Nullable Instant due(ConsumerRecord<byte[], byte[]> record) {
		long delayed = this.queue.topics().consumes(record.topic())
				? record.timestamp() + this.queue.settings().properties().delay().toMillis() : 0;
		Instant due = Instant.ofEpochMilli(Math.max(delayed, Schedule.dueMillis(record, this.queue.time())));
		return due.isAfter(this.queue.time().now()) ? due : null;
	}

}
