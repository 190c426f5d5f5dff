package io.queuestarter.internal.actuate.answer;

import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.topics.GroupPartition;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.outage.CircuitState;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueLane;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.engine.queue.settings.QueueSettings.Origin;
import io.queuestarter.internal.view.observe.BreakerNames;
import io.queuestarter.internal.view.observe.QueuesHealth;
import io.queuestarter.internal.view.report.verdict.Group;
import io.queuestarter.internal.view.report.verdict.GroupDetail;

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
 * @param limits limits that operators can change
 * @param all the queue on all instances
 * @param command what came of the command, in the response to one; otherwise {@code null}
 */
public record QueueDetail(QueueSummary summary, @Nullable String failure, @Nullable String deadLetterProblem,
		@Nullable String pollProblem, @Nullable String commitProblem, List<Command> pauses, List<Finding> findings,
		List<CircuitState> circuits, List<LaneDetail> lanes, int leaked, Map<String, Origin> settings,
		List<PartitionDetail> partitionList, @Nullable List<GroupPartition> group, Map<WaitReason, Integer> waiting,
		List<LimitDetail> limits, GroupDetail all, @Nullable CommandResult command) {

	public static QueueDetail of(Queue queue, QueueSummary summary, List<Finding> findings,
			@Nullable List<GroupPartition> group, Group all, @Nullable CommandResult command, ContentView contents) {
		BreakerNames names = new BreakerNames(queue,
				(header, tenant) -> Objects.toString(contents.of("header:" + header, tenant).withEllipsis(), ""));
		return new QueueDetail(summary, QueuesHealth.failure(queue), queue.copyWriter().problem(),
				queue.consumers().pollProblem(), queue.consumers().commitProblem(),
				QueueControl.of(queue).commands().pauses(), names.inFindings(findings),
				names.inCircuits(queue.figures().circuitStates()),
				queue.servedLanes().stream().map((lane) -> LaneDetail.of(lane, names)).toList(),
				queue.figures().leaked(), queue.settings().effectiveOrigins(),
				queue.partitions()
					.stream()
					.map((view) -> PartitionDetail.of(view, queue.state() == QueueState.PAUSED))
					.toList(),
				group, queue.figures().waiting(), LimitDetail.of(queue), GroupDetail.of(all, names), command);
	}

	/**
	 * Details of a lane.
	 *
	 * @param name name of the lane
	 * @param inFlight records in flight
	 * @param limit maximum number of records in flight
	 * @param limitReason why no more records may be in flight
	 * @param buffered records waiting for a slot
	 * @param retryWaiting records waiting for a retry, for the end of a pause, or because
	 * their service has refused calls and gets fewer slots; scheduled records do not
	 * count
	 * @param outstanding records polled but not settled
	 * @param acked records processed since startup
	 * @param circuits states of the circuit breakers
	 */
	public record LaneDetail(String name, int inFlight, int limit, LimitReason limitReason, int buffered,
			int retryWaiting, int outstanding, long acked, List<CircuitState> circuits) {

		static LaneDetail of(QueueLane lane, BreakerNames names) {
			return new LaneDetail(lane.name(), lane.inFlight(), lane.limit(), lane.limitReason(), lane.buffered(),
					lane.retryWaiting(), lane.outstanding(), lane.outcomes().acknowledgedCount(),
					names.inCircuits(lane.circuitStates()));
		}

	}

}
