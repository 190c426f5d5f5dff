package io.queuestarter.internal.engine.queue;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.admission.MaxAgeRule;
import io.queuestarter.internal.engine.consumer.snapshot.BacklogFigures;
import io.queuestarter.internal.engine.consumer.snapshot.KeyFigures;
import io.queuestarter.internal.engine.consumer.snapshot.KeyQuestion;
import io.queuestarter.internal.engine.consumer.snapshot.KeyWatch;
import io.queuestarter.internal.engine.consumer.snapshot.LongestWait;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.delivery.RecordAge;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.outage.CircuitState;
import io.queuestarter.internal.engine.outage.FailedInARow;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.settle.StuckHandlers;

/**
 * What operators can read of a queue: sums over its lanes and consumers. Reading changes
 * nothing. <em>Thread-safe.</em>
 */
public final class QueueFigures {

	/**
	 * Share of the slots from which all count as used; a few are always free for a moment
	 * between two records.
	 */
	private static final double FULL = 0.9;

	private final QueueLanes lanes;

	private final Consumers consumers;

	private final TimeSource time;

	private final RecordAge age;

	/** Null unless the ordering is by key. */
	private final @Nullable KeyWatch keys;

	QueueFigures(QueueLanes lanes, Consumers consumers, QueueSettings settings, TimeSource time) {
		this.keys = settings.properties().isOrderedByKey() ? new KeyWatch(time) : null;
		this.age = new RecordAge(settings.properties().delay(), settings.followsSchedules(), time);
		this.lanes = lanes;
		this.consumers = consumers;
		this.time = time;
	}

	/**
	 * Counts the polled records that wait. It is slow, because it visits each of them.
	 * @return their number by reason, without reasons for which none waits
	 */
	public Map<WaitReason, Integer> waiting() {
		Map<WaitReason, Integer> counts = new EnumMap<>(WaitReason.class);
		this.consumers.records().forEach((partition) -> partition.countWaiting(counts));
		return counts;
	}

	/** The keys that wait. It is slow, because it may visit each polled record. */
	public KeyFigures keys() {
		return (this.keys != null) ? this.keys.figures(this.consumers.records(), this.consumers.partitions())
				: KeyFigures.NONE;
	}

	/** The keys that wait, and the keys that operators have asked for. */
	public KeyFigures keys(List<KeyQuestion> questions) {
		if (this.keys != null) {
			this.keys.ask(questions);
		}
		return keys();
	}

	/**
	 * Age of the oldest record that holds a watermark.
	 * @return the age, or zero if there is none
	 */
	public Duration headAge() {
		return this.consumers.partitions()
			.stream()
			.map(PartitionView::head)
			.filter(Objects::nonNull)
			.map(OpenRecord::age)
			.max(Comparator.naturalOrder())
			.orElse(Duration.ZERO);
	}

	/**
	 * Whether topic priorities are suspended, because records of a lower priority have
	 * waited too long.
	 * @return {@code false} also without priorities
	 */
	public boolean isPrioritySuspended() {
		return this.consumers.starvationGuard().isSuspended();
	}

	/**
	 * The progress of {@code fresh-first} on this instance: the old records that are read
	 * beside the new records. Without old records, all count as new.
	 */
	public BacklogFigures freshFirst() {
		BacklogFigures figures = oldRecords();
		return (figures.backlog() > 0) ? figures
				: new BacklogFigures(0, figures.secondsLeft(), longestWait().toMillis() / 1000.0);
	}

	/** The backlog of {@code fresh-first}. It visits no record, so it is quick. */
	public BacklogFigures oldRecords() {
		return BacklogFigures.of(this.consumers.partitions(), this.time.now());
	}

	/**
	 * The longest time for which a record has been due without running, wherever it
	 * waits. It is slow, because it visits each polled record.
	 */
	public Duration longestWait() {
		return LongestWait.of(this.consumers.records(), this.consumers.partitions(), this.age);
	}

	/** Whether all lanes are in an outage pause. */
	public boolean isPausedByOutage() {
		return this.lanes.engines().stream().allMatch((engine) -> engine.circuits().isPaused());
	}

	/**
	 * The number of slots that may be used now, over all lanes. It is below
	 * {@link #maxInFlight()} while the queue has lowered it, for example after timeouts.
	 */
	public int limit() {
		return this.lanes.sum((engine) -> engine.limiters().ofSlots().tasks());
	}

	/**
	 * The {@code max-in-flight} in force, including changes by operators, summed over all
	 * lanes.
	 */
	public int maxInFlight() {
		return this.lanes.sum((engine) -> engine.limits().maxInFlight());
	}

	/**
	 * Whether more slots would start more records: in some lane that is not paused,
	 * records wait for a slot, and at least 90% of {@code max-in-flight} is in use or
	 * reserved for small tenants.
	 */
	public boolean isShortOfSlots() {
		return this.lanes.engines()
			.stream()
			.anyMatch((engine) -> engine.dispatcher().waiting() > 0 && !engine.dispatcher().isPaused()
					&& engine.dispatcher().inFlight() + engine.dispatcher().reserved() >= FULL
							* engine.limits().maxInFlight());
	}

	/**
	 * Whether records of some lane wait for a processor. More instances would help then,
	 * but more slots would not.
	 */
	public boolean isShortOfProcessors() {
		return this.lanes.engines().stream().anyMatch(LaneEngine::isShortOfProcessors);
	}

	/**
	 * Whether the partitions of this instance have no unfinished records, apart from
	 * those scheduled for later. Also true without partitions.
	 */
	public boolean isIdle() {
		return this.consumers.partitions().stream().allMatch((view) -> view.unfinished() == view.notDue());
	}

	/**
	 * Why no more records may be in flight.
	 * @return the reason for the current limit; with several lanes, the most serious one
	 */
	public LimitReason limitReason() {
		return this.lanes.engines()
			.stream()
			.map((engine) -> engine.limiters().reason())
			.max(Comparator.naturalOrder())
			.orElse(LimitReason.MAX_IN_FLIGHT);
	}

	public int inFlight() {
		return this.lanes.sum((engine) -> engine.dispatcher().inFlight());
	}

	/** Number of polled records that wait for a slot. */
	public int buffered() {
		return this.lanes.sum((engine) -> engine.dispatcher().waiting());
	}

	/**
	 * Records that wait for an earlier record of their key or partition.
	 * @return the number; 0 if the queue is unordered
	 */
	public int waitingForTurn() {
		return this.lanes.sum((engine) -> engine.dispatcher().waitingForKey());
	}

	/**
	 * Number of records that wait in memory for a retry, for the end of a pause, or
	 * because a busy service's limit of concurrent calls is reached. Records that wait
	 * for their scheduled time do not count.
	 */
	public int retryWaiting() {
		return this.lanes.sum((engine) -> engine.parkedRecords().waiting());
	}

	/** The state of each circuit breaker of the queue. */
	public List<CircuitState> circuitStates() {
		return this.lanes.engines().stream().flatMap((engine) -> engine.circuits().states().stream()).toList();
	}

	/** For each lane in which many records keep timing out, since when they do. */
	public List<Instant> partialOutages() {
		return this.lanes.engines()
			.stream()
			.flatMap((engine) -> Stream.ofNullable(engine.parkedRecords().limits().hanging().manyHangSince()))
			.toList();
	}

	/** The circuit breakers that are paused after many keys have failed in a row. */
	public List<CircuitState> pausedByFailingKeys() {
		return this.lanes.engines().stream().flatMap((engine) -> engine.circuits().pausedByFailingKeys()).toList();
	}

	/** The records that have failed since the last success of each circuit breaker. */
	public List<FailedInARow> failedInARow() {
		return this.lanes.engines().stream().flatMap((engine) -> engine.circuits().failedInARow()).toList();
	}

	/**
	 * Number of records that were skipped, because they were older than {@code max-age}.
	 */
	public long skippedAsTooOld() {
		return this.lanes.engines()
			.stream()
			.flatMap((engine) -> Stream.ofNullable(engine.parts().maxAge()))
			.mapToLong(MaxAgeRule::skipped)
			.sum();
	}

	/** The attempts in flight. It is slow, because it visits each of them. */
	public List<Attempt> attempts() {
		return this.lanes.engines().stream().flatMap((engine) -> engine.attempts().stream()).toList();
	}

	/** One attempt of each call that still runs, although it was cancelled. */
	public List<Attempt> stuckCalls() {
		return this.lanes.engines().stream().flatMap((engine) -> engine.stuckHandlers().calls().stream()).toList();
	}

	/**
	 * Stuck handlers whose slots were released.
	 */
	public int leaked() {
		return this.lanes.sum((engine) -> engine.stuckHandlers().leaked());
	}

	/**
	 * Slots that stuck handlers keep.
	 * @return one entry for each lane that has such slots
	 */
	public List<StuckHandlers.Blockage> blockages() {
		return this.lanes.engines()
			.stream()
			.flatMap((engine) -> Stream.ofNullable(engine.stuckHandlers().blockage()))
			.toList();
	}

}
