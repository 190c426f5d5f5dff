package io.queuestarter.internal.view.report.status;

import java.time.Duration;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.commands.ActionReport;
import io.queuestarter.internal.engine.consumer.snapshot.BacklogFigures;
import io.queuestarter.internal.engine.delivery.ErrorMessage;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.pace.RateShare;
import io.queuestarter.internal.engine.pace.TenantLoans;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.view.observe.RecentOutcomes;

/**
 * What one instance reports on a queue to the other instances. It holds no keys and no
 * payloads; only its messages may quote them.
 *
 * @param instance name of the instance
 * @param load the queue's record counts, over all its partitions
 * @param limitReason why no more records may be in flight
 * @param waiting number of polled records that wait, by reason
 * @param errors why it stopped, or cannot poll, commit or write dead letters
 * @param outages names of the open circuit breakers
 * @param sources total number of partitions of each source topic
 * @param partitions the partitions that it owns
 * @param lanes its lanes; empty if the queue has none
 * @param commands which commands of operators it has applied
 * @param rates its use of each rate limit that the group shares, by the lane that the
 * limit belongs to; the empty name is the queue
 * @param tenantLoans what it lacks and lends of the rates of tenants
 * @param tenantDelays the milliseconds for which busy services hold its tenants, by lane
 * and tenant
 * @param deadLetters unresolved dead letters of the group, or {@code null} without a
 * count
 * @param deadLettersAge age of that count
 * @param tenants its worst tenants
 * @param recent how its latest records have ended
 * @param stuckCalls its calls that ignore their cancellation
 * @param application its version and start
 * @param keys the keys that wait
 * @param messages exception messages of the listed records, by position; see
 * {@link ReportedMessages}
 */
public record Status(String instance, QueueState state, Load load, LimitReason limitReason,
		Map<WaitReason, Integer> waiting, List<Finding> findings, List<String> errors, List<String> outages,
		Map<String, Integer> sources, List<PartitionStatus> partitions, List<Lane> lanes, Followed commands,
		Map<String, RateShare.Use> rates, TenantLoans tenantLoans, Map<String, Map<String, Long>> tenantDelays,
		@Nullable Long deadLetters, Duration deadLettersAge, Tenants tenants, RecentOutcomes recent,
		StuckCalls stuckCalls, Application application, Keys keys, Map<String, ErrorMessage> messages) {

	/** The start of the error that says that commits fail. */
	public static final String COMMITS_FAIL = "The last commit has failed";

	/**
	 * Records of a queue, on one instance or on all.
	 *
	 * @param backlog records that are due and not settled
	 * @param moved how many of them are in side topics
	 * @param scheduled records that are not due
	 * @param limit maximum number of records in flight
	 * @param perSecond records processed per second, lately
	 * @param freshFirst the part of the backlog that is read beside new records
	 */
	public record Load(long backlog, long moved, long scheduled, int inFlight, int limit, double perSecond,
			BacklogFigures freshFirst) {

		/** The load of an instance without records. */
		public static final Load NONE = new Load(0, 0, 0, 0, 0, 0, BacklogFigures.NONE);

		public Load plus(Load other) {
			return new Load(this.backlog + other.backlog, this.moved + other.moved, this.scheduled + other.scheduled,
					this.inFlight + other.inFlight, this.limit + other.limit, this.perSecond + other.perSecond,
					this.freshFirst.plus(other.freshFirst));
		}

	}

	/**
	 * A lane, on one instance or on all.
	 *
	 * @param limit maximum number of records in flight
	 * @param outstanding records polled but not settled
	 * @param acked records processed since startup
	 */
	public record Lane(String name, int inFlight, int limit, int outstanding, long acked) {

		public Lane plus(Lane other) {
			return new Lane(this.name, this.inFlight + other.inFlight, this.limit + other.limit,
					this.outstanding + other.outstanding, this.acked + other.acked);
		}

	}

	/**
	 * The commands that an instance has applied, each named by its id.
	 *
	 * @param inForce the pauses and limits that are in force there
	 * @param results for other commands, the number of records or jobs that were affected
	 * @param toGiveUp number of records that wait for the end of an outage, and that the
	 * command {@code give-up} would dead-letter
	 * @param actions how many records the actions on keys and tenants have ended
	 */
	public record Followed(List<String> inForce, Map<String, Integer> results, int toGiveUp, ActionReport actions) {
	}

}
