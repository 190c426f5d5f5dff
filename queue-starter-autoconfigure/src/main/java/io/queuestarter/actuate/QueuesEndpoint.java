package io.queuestarter.actuate;

import java.lang.management.ManagementFactory;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;

import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.lang.Nullable;

import io.queuestarter.consumer.OpenRecord;
import io.queuestarter.consumer.OpenRecords;
import io.queuestarter.consumer.PartitionView;
import io.queuestarter.delivery.WaitReason;
import io.queuestarter.dispatch.LimitReason;
import io.queuestarter.jobs.GroupPartition;
import io.queuestarter.observe.DeadLetterWatch;
import io.queuestarter.observe.Doctor;
import io.queuestarter.observe.Finding;
import io.queuestarter.observe.QueuesHealth;
import io.queuestarter.outage.CircuitState;
import io.queuestarter.queue.Command;
import io.queuestarter.queue.Queue;
import io.queuestarter.queue.QueueLane;
import io.queuestarter.queue.QueueSettings.Origin;
import io.queuestarter.queue.QueueState;
import io.queuestarter.queue.Queues;

/**
 * Endpoint {@code queues}: the queues of this instance, their partitions, and the record
 * at each watermark. It reads snapshots and sends no request to the broker, except for
 * commands and the whole group.
 */
@Endpoint(id = "queues", defaultAccess = Access.READ_ONLY)
public class QueuesEndpoint {

	private static final String INSTANCE = ManagementFactory.getRuntimeMXBean().getName();

	/** Maximum length of a key or payload, in characters. */
	private static final int LONGEST_CONTENT = 200;

	private final Queues queues;

	private final Doctor doctor;

	private final DeadLetterWatch deadLetters;

	private final QueueCommands commands;

	private final PayloadAccess access;

	/**
	 * Creates the endpoint.
	 * @param queues the queues
	 * @param doctor provides the findings
	 * @param deadLetters provides the counts of unresolved dead letters
	 * @param audit publishes audit events
	 * @param access who may see keys and payloads
	 */
	public QueuesEndpoint(Queues queues, Doctor doctor, DeadLetterWatch deadLetters, QueueAudit audit,
			PayloadAccess access) {
		this.queues = queues;
		this.doctor = doctor;
		this.deadLetters = deadLetters;
		this.commands = new QueueCommands(audit);
		this.access = access;
	}

	/**
	 * Lists the queues of this instance.
	 * @return one summary per queue
	 */
	@ReadOperation
	public QueueList list() {
		return new QueueList(INSTANCE, "instance", this.queues.all().stream().map(this::summary).toList());
	}

	/**
	 * Shows one queue in detail.
	 * @param id id of the queue
	 * @param group {@code true} to ask the broker for all partitions of the consumer
	 * group
	 * @return the queue, or {@code null} if it does not exist
	 */
	@ReadOperation
	public @Nullable QueueDetail detail(@Selector String id, @Nullable Boolean group) {
		return this.queues.find(id)
			.map((queue) -> QueueDetail.of(queue, summary(queue), this.doctor.findings(queue),
					Boolean.TRUE.equals(group)
							? GroupPartition.all(queue.cluster(), queue.group(), queue.topics().sidePartitions())
							: null))
			.orElse(null);
	}

	/**
	 * Shows the polled and unsettled records of a partition.
	 * @param id id of the queue
	 * @param partition name of the partition, such as {@code trips-0}
	 * @param securityContext the user
	 * @return the records, or {@code null} if this instance does not have the partition
	 */
	@ReadOperation
	public @Nullable PartitionRecords records(@Selector String id, @Selector String partition,
			@Nullable SecurityContext securityContext) {
		Contents contents = this.access.contents(id, securityContext, LONGEST_CONTENT);
		return this.queues.find(id).map((queue) -> PartitionRecords.of(queue, partition, contents)).orElse(null);
	}

	/**
	 * Sends a command to a queue, on all instances of its consumer group.
	 * @param id id of the queue
	 * @param action {@code pause}, {@code resume}, {@code retry}, {@code dead-letter} or
	 * {@code skip}
	 * @param target a lane or partition to pause, or the record for the other actions
	 * @param duration after this time a pause ends by itself, such as {@code 15m}
	 * @param reason reason for the audit trail; required except for {@code resume}
	 * @param securityContext the user
	 * @return the queue, or a problem
	 */
	@WriteOperation
	public WebEndpointResponse<?> act(@Selector String id, @Nullable String action, @Nullable String target,
			@Nullable String duration, @Nullable String reason, @Nullable SecurityContext securityContext) {
		Queue queue = this.queues.find(id).orElse(null);
		if (queue == null) {
			return Problem.unknownQueue(id, this.queues.all().stream().map(Queue::id).toList()).response();
		}
		Problem problem = this.commands.give(queue, action, target, duration, reason,
				DeadLetterActions.nameOf(securityContext));
		return (problem != null) ? problem.response() : new WebEndpointResponse<>(detail(id, null));
	}

	private QueueSummary summary(Queue queue) {
		return QueueSummary.of(queue, this.deadLetters.depth(queue));
	}

	/**
	 * Response of the list.
	 *
	 * @param instance name of this instance
	 * @param scope always {@code instance}: the data covers this instance only
	 * @param queues the queues
	 */
	public record QueueList(String instance, String scope, List<QueueSummary> queues) {

	}

	/**
	 * Summary of a queue.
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
	 * @param buffered records waiting for a thread
	 * @param waitingForTurn records waiting for earlier ones because of the ordering
	 * @param retryWaiting records waiting for retry
	 * @param deadLettersWaiting records waiting to be written to a dead-letter topic or
	 * other queue topic
	 * @param dlqDepth unresolved dead letters of all instances, or {@code null} without a
	 * count
	 * @param headAge age of the oldest record at a watermark
	 * @param acked records processed since startup
	 * @param deadLettered records dead-lettered since startup
	 * @param skipped records skipped since startup because this instance does not serve
	 * their lane
	 */
	public record QueueSummary(String id, Collection<String> topics, String group, String state, int partitions,
			long lag, long scheduled, int outstanding, int inFlight, int limit, LimitReason limitReason, int buffered,
			int waitingForTurn, int retryWaiting, int deadLettersWaiting, @Nullable Long dlqDepth, String headAge,
			long acked, long deadLettered, long skipped) {

		static QueueSummary of(Queue queue, @Nullable Long dlqDepth) {
			List<PartitionView> partitions = queue.partitions();
			return new QueueSummary(queue.id(), queue.topics().subscription(), queue.group(), queue.state().name(),
					partitions.size(), partitions.stream().mapToLong(PartitionView::backlog).sum(),
					partitions.stream().mapToLong(PartitionView::notDue).sum(),
					partitions.stream().mapToInt(PartitionView::outstanding).sum(), queue.inFlight(), queue.limit(),
					queue.limitReason(), queue.buffered(), queue.waitingForTurn(), queue.retryWaiting(),
					queue.deadLetters().waiting(), dlqDepth, queue.headAge().toString(),
					queue.outcomes().acknowledgedCount(), queue.deadLetters().published(), queue.admission().skipped());
		}

	}

	/**
	 * Details of a queue.
	 *
	 * @param summary summary of the queue
	 * @param failure why the queue stopped, or {@code null}
	 * @param deadLetterProblem why dead letters cannot be written, or {@code null}
	 * @param pollProblem error of the last poll, or {@code null}
	 * @param commitProblem error of the last commit, or {@code null}
	 * @param pauses pauses by operators, of the queue, its lanes and partitions
	 * @param findings current findings of the health checks
	 * @param circuits states of the circuit breakers
	 * @param lanes lanes that this instance serves; empty if the queue has none
	 * @param leaked stuck handlers whose slot was released
	 * @param settings value and source of each setting
	 * @param partitionList partitions assigned to this instance
	 * @param group partitions of all instances, or {@code null} unless asked for
	 * @param waiting polled records that wait, by reason
	 */
	public record QueueDetail(QueueSummary summary, @Nullable String failure, @Nullable String deadLetterProblem,
			@Nullable String pollProblem, @Nullable String commitProblem, List<Command> pauses, List<Finding> findings,
			List<CircuitState> circuits, List<LaneDetail> lanes, int leaked, Map<String, Origin> settings,
			List<PartitionDetail> partitionList, @Nullable List<GroupPartition> group,
			Map<WaitReason, Integer> waiting) {

		static QueueDetail of(Queue queue, QueueSummary summary, List<Finding> findings,
				@Nullable List<GroupPartition> group) {
			return new QueueDetail(summary, QueuesHealth.failure(queue), queue.deadLetters().problem(),
					queue.pollProblem(), queue.commitProblem(), queue.commands().pauses(), findings,
					queue.circuitStates(), queue.servedLanes().stream().map(LaneDetail::of).toList(), queue.leaked(),
					queue.settings().origins(),
					queue.partitions()
						.stream()
						.map((view) -> PartitionDetail.of(view, queue.state() == QueueState.PAUSED))
						.toList(),
					group, queue.waiting());
		}

	}

	/**
	 * Details of a lane.
	 *
	 * @param name name of the lane
	 * @param inFlight records in flight
	 * @param limit maximum number of records in flight
	 * @param limitReason why no more records may be in flight
	 * @param buffered records waiting for a thread
	 * @param retryWaiting records waiting for retry
	 * @param outstanding records polled but not settled
	 * @param acked records processed since startup
	 * @param circuits states of the circuit breakers
	 */
	public record LaneDetail(String name, int inFlight, int limit, LimitReason limitReason, int buffered,
			int retryWaiting, int outstanding, long acked, List<CircuitState> circuits) {

		static LaneDetail of(QueueLane lane) {
			return new LaneDetail(lane.name(), lane.inFlight(), lane.limit(), lane.limitReason(), lane.buffered(),
					lane.retryWaiting(), lane.outstanding(), lane.outcomes().acknowledgedCount(), lane.circuitStates());
		}

	}

	/**
	 * Details of a partition.
	 *
	 * @param topic topic of the partition
	 * @param partition number of the partition
	 * @param state {@code RUNNING}, {@code DELAYED}, or {@code PAUSED} while it or its
	 * queue is paused, or a full buffer or ledger pauses fetching
	 * @param committed committed offset, -1 if unknown
	 * @param watermark lowest unsettled offset
	 * @param highestSeen highest tracked offset
	 * @param end end offset, -1 if unknown
	 * @param lag lag, -1 if unknown
	 * @param outstanding records polled but not settled
	 * @param ledger the ledger of the partition
	 * @param head the record at the watermark, or {@code null}
	 * @param delayedUntil when the next record may run, if it must wait, or {@code null}
	 * @param restsUntil deprecated in favor of {@code delayedUntil}
	 */
	public record PartitionDetail(String topic, int partition, String state, long committed, long watermark,
			long highestSeen, long end, long lag, int outstanding, LedgerDetail ledger, @Nullable RecordDetail head,
			@Nullable Instant delayedUntil, @Nullable Instant restsUntil) {

		static PartitionDetail of(PartitionView view, boolean isQueuePaused) {
			OpenRecord head = view.head();
			return new PartitionDetail(view.partition().topic(), view.partition().partition(),
					(isQueuePaused || view.held() || (head != null && head.waitsFor() == WaitReason.PAUSE)) ? "PAUSED"
							: stateOf(view),
					view.committed(), view.watermark(), view.next() - 1, view.end(), view.lag(), view.outstanding(),
					new LedgerDetail(view.tracked(), view.fill(), view.settled(), view.commit().metadataLength(),
							view.window(), view.commit().truncated()),
					(head != null) ? RecordDetail.of(head) : null, view.delayedUntil(), view.delayedUntil());
		}

		private static String stateOf(PartitionView view) {
			if (view.delayedUntil() != null) {
				return "DELAYED";
			}
			return view.paused() ? "PAUSED" : "RUNNING";
		}

	}

	/**
	 * Ledger of a partition, which tracks records from the watermark on.
	 *
	 * @param tracked number of tracked records
	 * @param fill fill level, from 0 to 1
	 * @param acked number of settled records among them
	 * @param metadataLength length of the last committed metadata, in characters
	 * @param capacity records that can be tracked now; deprecated in favor of
	 * {@code fill}
	 * @param truncated whether that metadata had no room for all settled offsets
	 */
	public record LedgerDetail(int tracked, double fill, int acked, int metadataLength, int capacity,
			boolean truncated) {

	}

	/**
	 * A record that was polled and is not settled.
	 *
	 * @param offset offset of the record
	 * @param lane lane of the record, served here or not
	 * @param age time since the record was polled
	 * @param state state of the record
	 * @param running time since its handler was called, or {@code null} if none runs
	 * @param attempt number of the attempt
	 * @param error error of the last attempt, or {@code null}
	 * @param nextAttempt time of the next attempt, or {@code null} if none is scheduled
	 * @param stack what its handler is doing, the innermost call first
	 * @param waitsFor what it waits for, or {@code null} while it runs
	 */
	public record RecordDetail(long offset, String lane, String age, String state, @Nullable String running,
			int attempt, @Nullable String error, @Nullable Instant nextAttempt, List<String> stack,
			@Nullable WaitReason waitsFor) {

		static RecordDetail of(OpenRecord open) {
			return new RecordDetail(open.offset(), open.lane(), open.age().toString(), open.state(),
					(open.running() != null) ? open.running().toString() : null, open.attempt(), open.error(),
					open.nextAttempt(), open.stack().get(), open.waitsFor());
		}

	}

	/**
	 * Records of a partition, from the last commit on.
	 *
	 * @param partition name of the partition
	 * @param committed committed offset, where the row of cells begins
	 * @param next offset after the last polled record, where the row ends
	 * @param end end offset, -1 if unknown
	 * @param cells state of the offsets in between, in up to 200 cells of equal length
	 * @param records the first unsettled records, at most 50
	 */
	public record PartitionRecords(String partition, long committed, long next, long end, List<OpenRecords.Cell> cells,
			List<UnfinishedRecord> records) {

		private static final int MOST_RECORDS = 50;

		static @Nullable PartitionRecords of(Queue queue, String partition, Contents contents) {
			OpenRecords open = queue.records()
				.stream()
				.filter((records) -> records.partition().toString().equals(partition))
				.findAny()
				.orElse(null);
			PartitionView view = queue.partitions()
				.stream()
				.filter((each) -> each.partition().toString().equals(partition))
				.findAny()
				.orElse(null);
			if (open == null || view == null) {
				return null;
			}
			long from = (view.committed() >= 0) ? view.committed() : view.watermark();
			return new PartitionRecords(partition, from, view.next(), view.end(), open.cells(from, view.next()),
					open.first(MOST_RECORDS).stream().map((record) -> UnfinishedRecord.of(record, contents)).toList());
		}

	}

	/**
	 * An unfinished record with its content, masked for the user.
	 *
	 * @param detail what happens to it
	 * @param key its key, or {@code null}
	 * @param payload its payload, or {@code null}
	 */
	public record UnfinishedRecord(RecordDetail detail, @Nullable String key, @Nullable String payload) {

		static UnfinishedRecord of(OpenRecord open, Contents contents) {
			return new UnfinishedRecord(RecordDetail.of(open), contents.of("key", open.record().key()).text(),
					contents.of("payload", open.record().value()).text());
		}

	}

}
