package io.queuestarter.internal.engine.queue;

import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.admission.Admission;
import io.queuestarter.internal.engine.consumer.intake.IntakeCounts;
import io.queuestarter.internal.engine.consumer.snapshot.BacklogFigures;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.consumer.topicid.TopicIdTracker;
import io.queuestarter.internal.engine.deadletter.KafkaCopyWriter;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.journal.RecordJournal;
import io.queuestarter.internal.engine.queue.limits.Rates;
import io.queuestarter.internal.engine.settle.Outcomes;
import io.queuestarter.internal.engine.settle.StuckHandlers;
import io.queuestarter.outage.CircuitState;

/**
 * What operators can read of a queue: sums over its lanes and consumers. Reading changes
 * nothing. <em>Thread-safe.</em>
 */
public abstract class QueueFigures {

	/**
	 * Share of the slots from which all count as used; some are always changing hands.
	 */
	private static final double FULL = 0.9;

	abstract QueueLanes lanes();

	abstract Consumers consumers();

	public abstract TimeSource time();

	/**
	 * Partitions assigned to this instance.
	 * @return a snapshot
	 */
	public List<PartitionView> partitions() {
		return consumers().partitions();
	}

	/**
	 * Polled and unsettled records of this instance.
	 * @return one element per partition
	 */
	public List<OpenRecords> records() {
		return consumers().records();
	}

	/**
	 * Polled records that wait. Looks at each of them.
	 * @return their number by reason, without reasons for which none waits
	 */
	public Map<WaitReason, Integer> waiting() {
		Map<WaitReason, Integer> counts = new EnumMap<>(WaitReason.class);
		records().forEach((partition) -> partition.countWaiting(counts));
		return counts;
	}

	/**
	 * Partitions of the consumer that has the most.
	 * @return the number
	 */
	public int partitionsPerConsumer() {
		return consumers().partitionsPerConsumer();
	}

	/**
	 * Time of the last successful poll.
	 * @return the time, or {@code null} before the first poll
	 */
	public @Nullable Instant lastPoll() {
		return consumers().lastPoll();
	}

	/**
	 * Error of the last poll.
	 * @return the error, or {@code null} if the poll succeeded
	 */
	public @Nullable String pollProblem() {
		return consumers().pollProblem();
	}

	/**
	 * Error of the last commit.
	 * @return the error, or {@code null} if the commit succeeded
	 */
	public @Nullable String commitProblem() {
		return consumers().commitProblem();
	}

	/**
	 * Age of the oldest record that holds a watermark.
	 * @return the age, or zero if there is none
	 */
	public Duration headAge() {
		return consumers().headAge();
	}

	/**
	 * Whether topic priorities are suspended, because records of a lower one have waited
	 * too long.
	 * @return {@code false} also without priorities
	 */
	public boolean isPrioritySuspended() {
		return consumers().starvationGuard().isSuspended();
	}

	/**
	 * The backlog that is read beside new records.
	 * @return the figures of this instance
	 */
	public BacklogFigures freshFirst() {
		return BacklogFigures.of(partitions(), time().now());
	}

	/**
	 * Whether the queue is paused because record after record failed.
	 * @return {@code true} during such a pause
	 */
	public boolean isPaused() {
		return lanes().isPaused();
	}

	/**
	 * Bytes of unsettled records, over all partitions.
	 * @return the budget
	 */
	public ByteBudget bytes() {
		return lanes().bytes();
	}

	/**
	 * Maximum number of records in flight, over all lanes.
	 * @return the number
	 */
	public int limit() {
		return lanes().sum((engine) -> engine.concurrencyLimit().limit().tasks());
	}

	/**
	 * Maximum number of records in flight, over all lanes, if no service is busy.
	 * @return the configured number, or that of an operator
	 */
	public int maxInFlight() {
		return lanes().sum((engine) -> engine.limits().maxInFlight());
	}

	/**
	 * Whether records wait only because all slots of a lane are in use.
	 * @return {@code false} if more slots would start no further record
	 */
	public boolean isShortOfSlots() {
		return lanes().engines()
			.stream()
			.anyMatch((engine) -> engine.dispatcher().waiting() > 0 && !engine.dispatcher().isPaused()
					&& engine.dispatcher().inFlight() + engine.dispatcher().reserved() >= FULL
							* engine.limits().maxInFlight());
	}

	public int consumerCount() {
		return consumers().count();
	}

	/**
	 * Whether this instance has no work, and knows of none.
	 * @return {@code true} also without partitions
	 */
	public boolean isIdle() {
		return partitions().stream().allMatch((view) -> view.unfinished() == view.notDue());
	}

	/**
	 * Partitions of the source topics, on all instances.
	 * @return their number by topic, as of the last rebalance
	 */
	public Map<String, Integer> sourcePartitions() {
		return consumers().partitionCounts();
	}

	/**
	 * Part of the group's source partitions that this instance reads.
	 * @return a number from 0 to 1
	 */
	public double partOfGroup() {
		return consumers().share();
	}

	/**
	 * Why no more records may be in flight.
	 * @return the reason for the current limit; with several lanes, the most serious one
	 */
	public LimitReason limitReason() {
		return lanes().limitReason();
	}

	/**
	 * Records in flight.
	 * @return the number
	 */
	public int inFlight() {
		return lanes().sum((engine) -> engine.dispatcher().inFlight());
	}

	/**
	 * Buffered records, which wait for a thread.
	 * @return the number
	 */
	public int buffered() {
		return lanes().sum((engine) -> engine.dispatcher().waiting());
	}

	/**
	 * Records that wait for an earlier record of their key or partition.
	 * @return the number; 0 if the queue is unordered
	 */
	public int waitingForTurn() {
		return lanes().sum((engine) -> engine.dispatcher().waitingForKey());
	}

	/**
	 * Records waiting for retry or for the end of a pause.
	 * @return the number
	 */
	public int retryWaiting() {
		return lanes().sum((engine) -> engine.parkedRecords().waiting());
	}

	/**
	 * Counters of polled records.
	 * @return the counters
	 */
	public IntakeCounts intakeCounts() {
		return lanes().intakeCounts();
	}

	/**
	 * Circuit breakers of the queue.
	 * @return one state per circuit breaker
	 */
	public List<CircuitState> circuitStates() {
		return lanes().circuitStates();
	}

	/**
	 * Circuit breakers of which many records time out, while others succeed.
	 * @return for each, when that began
	 */
	public List<Instant> partialOutages() {
		return lanes().engines().stream().flatMap((engine) -> engine.circuits().partialOutages()).toList();
	}

	/**
	 * Stuck handlers whose slots were released.
	 * @return the number
	 */
	public int leaked() {
		return lanes().sum((engine) -> engine.stuckHandlers().leaked());
	}

	/**
	 * Slots that stuck handlers keep.
	 * @return one entry for each lane that has such slots
	 */
	public List<StuckHandlers.Blockage> blockages() {
		return lanes().blockages();
	}

	/**
	 * Outcomes of the attempts so far.
	 * @return the counters
	 */
	public Outcomes outcomes() {
		return lanes().outcomes();
	}

	/**
	 * Writes records to dead-letter, side and forward topics.
	 * @return the publisher with its counters
	 */
	public KafkaCopyWriter deadLetters() {
		return lanes().copyWriter();
	}

	/**
	 * Topic ids, which reveal topics that were deleted and created again.
	 * @return the topic ids
	 */
	public TopicIdTracker topicIds() {
		return consumers().topicIds();
	}

	/**
	 * Limits per second.
	 * @return the limits of all lanes
	 */
	public Rates rates() {
		return lanes().rates();
	}

	/**
	 * Decides whether a record runs.
	 * @return the rules of the queue
	 */
	public Admission admission() {
		return lanes().admission();
	}

	/**
	 * Engines of the lanes that this instance serves, in index order. A queue without
	 * lanes has one.
	 * @return one engine per lane
	 */
	public List<LaneEngine> engines() {
		return lanes().engines();
	}

	/** How the latest records have ended. */
	public RecordJournal journal() {
		return deadLetters().journal();
	}

}
