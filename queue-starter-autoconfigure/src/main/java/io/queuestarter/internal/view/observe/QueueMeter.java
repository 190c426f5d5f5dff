package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.outage.CircuitState;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.observe.Measure.Kind;

/**
 * Meters of a queue. Each has the tag {@code queue}, its id. Partition gauges cover the
 * partitions assigned to this instance.
 */
public enum QueueMeter {

	/** Records in flight. */
	IN_FLIGHT("in.flight", Kind.GAUGE, (queue) -> queue.figures().inFlight()),

	/**
	 * Slots that may be used now. After the limit falls, more records can be in flight
	 * until their handlers return.
	 */
	LIMIT("limit", Kind.GAUGE, (queue) -> queue.figures().limit()),

	/** Polled records that wait for a slot. */
	BUFFERED("buffered", Kind.GAUGE, (queue) -> queue.figures().buffered()),

	/** Records waiting for earlier records because of the queue's ordering. */
	TURN_WAITING("turn.waiting", Kind.GAUGE, (queue) -> queue.figures().waitingForTurn()),

	/**
	 * With {@code ordering: key} or {@code latest}, the
	 * <a href="operate/troubleshooting.md#which-key-is-stuck">keys</a> whose first record
	 * has failed, or has superseded one that failed.
	 */
	KEYS_FAILING("keys.failing", Kind.GAUGE, (queue) -> queue.figures().keys().failing()),

	/**
	 * Longest time for which the first record of a key has failed on this instance.
	 */
	KEYS_FAILING_AGE("keys.failing.age", Kind.GAUGE, "seconds",
			(queue) -> (double) queue.figures().keys().longestFailing().toSeconds()),

	/** Highest number of unfinished records of one key. */
	KEYS_DEEPEST("keys.deepest", Kind.GAUGE, (queue) -> (double) queue.figures().keys().deepest()),

	/**
	 * <a href="concepts/order.md#a-failing-or-busy-key">Deferred keys</a>.
	 */
	KEYS_DEFERRED("keys.deferred", Kind.GAUGE, sum((view) -> view.deferred().keys())),

	/** Size of the records polled but not settled, without those of side topics. */
	BUFFERED_BYTES("buffered.size", Kind.GAUGE, "bytes", (queue) -> queue.lanes().bytes().held()),

	/**
	 * Records that wait in memory for a retry, the end of a pause, or the limit of a busy
	 * service.
	 */
	RETRY_WAITING("retry.waiting", Kind.GAUGE, (queue) -> queue.figures().retryWaiting()),

	/**
	 * End of the log minus committed offset, in source and side topics. It includes
	 * finished records: if one record hangs and the 999 after it are finished, the lag is
	 * 1,000. Only the finished records behind a deferred key are left out.
	 */
	LAG("lag", Kind.GAUGE, sum(PartitionView::backlog)),

	/**
	 * Records that are <a href="recipes/reminder.md">scheduled</a> for later. They are
	 * not part of the lag.
	 */
	SCHEDULED("scheduled", Kind.GAUGE, sum(PartitionView::notDue)),

	/** Records polled but not settled. */
	OUTSTANDING("outstanding", Kind.GAUGE, sum(PartitionView::outstanding)),

	/**
	 * How much of its <a href="concepts/commits.md#the-window">window</a> the fullest
	 * partition uses, from 0 to 1. At 1, it is not fetched.
	 */
	LEDGER_FILL("ledger.fill", Kind.GAUGE, max(PartitionView::fill)),

	/**
	 * Time until the broker may delete an unsettled record; {@code NaN} if none is at
	 * risk.
	 */
	RETENTION_LEFT("retention.left", Kind.GAUGE, "seconds", QueueMeter::secondsLeft),

	/**
	 * Time since the oldest record that holds back a committed offset was polled.
	 */
	HEAD_AGE("head.age", Kind.GAUGE, "seconds", (queue) -> queue.figures().headAge().toMillis() / 1000.0),

	/**
	 * Longest time for which a failing record has held a committed offset. Pauses,
	 * outages, requested delays, backlogs and first calls within their timeout do not
	 * count.
	 */
	STUCK("stuck", Kind.GAUGE, "seconds",
			(queue) -> max((view) -> (double) view.stuckFor(queue.time().now()).toSeconds()).applyAsDouble(queue)),

	/** 1 while an operator has paused the whole queue. */
	OPERATOR_PAUSED("operator.paused", Kind.GAUGE,
			(queue) -> QueueControl.of(queue).commands().pauses().stream().anyMatch((pause) -> pause.target().isEmpty())
					? 1 : 0),

	/** Partitions assigned to this instance. */
	PARTITIONS("partitions", Kind.GAUGE, (queue) -> queue.partitions().size()),

	/**
	 * Partitions that are not fetched, because a buffer or window is full.
	 */
	PAUSED("paused", Kind.GAUGE, (queue) -> queue.partitions().stream().filter(PartitionView::paused).count()),

	/**
	 * 1 while <a href="recipes/priority.md">topic priorities</a> are suspended, because
	 * lower ones have waited too long.
	 */
	PRIORITY_SUSPENDED("priority.suspended", Kind.GAUGE, (queue) -> queue.figures().isPrioritySuspended() ? 1 : 0),

	/**
	 * With <a href="recipes/fresh-first.md">{@code fresh-first}</a>, the age of the
	 * oldest waiting record among the new ones. While it has no old records, and without
	 * it, this is the longest wait of any record that is due.
	 */
	FRESH_AGE("fresh.age", Kind.GAUGE, "seconds", (queue) -> queue.figures().freshFirst().ageSeconds()),

	/**
	 * Old records that {@code fresh-first} has jumped over, and that still have to run.
	 */
	FRESH_BACKLOG("fresh.backlog", Kind.GAUGE, (queue) -> queue.figures().oldRecords().backlog()),

	/**
	 * Time to finish the old records of {@code fresh-first} at the speed of the last ten
	 * seconds; {@code NaN} while that speed is zero or changes.
	 */
	FRESH_CATCH_UP("fresh.catch.up", Kind.GAUGE, "seconds",
			(queue) -> Objects.requireNonNullElse(queue.figures().oldRecords().secondsLeft(), Double.NaN)),

	/**
	 * Records polled again that a handler may have started before. It is an estimate: if
	 * the former owner had started offset 50, each unfinished record before it counts,
	 * too.
	 */
	REDELIVERED("redelivered", Kind.COUNTER, (queue) -> queue.lanes().intakeCounts().redelivered()),

	/** Records skipped because the inbox contains their id. */
	DUPLICATES("duplicates", Kind.COUNTER, (queue) -> queue.outcomes().duplicateCount()),

	/**
	 * Failed records that the recoverer of an adopted {@code @KafkaListener} has taken.
	 */
	RECOVERED("recovered", Kind.COUNTER, (queue) -> queue.outcomes().recoveredCount()),

	/** Polled records from other zones. */
	ZONE_OTHER("zone.other", Kind.COUNTER, (queue) -> queue.lanes().intakeCounts().otherZone()),

	/** Failed attempts that are retried. */
	RETRIES("retries", Kind.COUNTER, (queue) -> queue.outcomes().retriedCount()),

	/** Attempts that timed out. */
	TIMEOUTS("timeouts", Kind.COUNTER, (queue) -> queue.outcomes().timedOutCount()),

	/**
	 * Results that arrived after their attempt had timed out or was cancelled. That work
	 * is done twice.
	 */
	LATE("late", Kind.COUNTER, (queue) -> queue.outcomes().lateCount()),

	/** Attempts cancelled by a rebalance or stop; their records run again. */
	ABANDONED("abandoned", Kind.COUNTER, (queue) -> queue.outcomes().abandonedCount()),

	/**
	 * Records that retention deleted before they ran, and waiting records that compaction
	 * removed. For a deferred key, it is a lower bound until the key has caught up.
	 */
	RETENTION_LOST("retention.lost", Kind.COUNTER, (queue) -> queue.lanes().intakeCounts().lost().total()),

	/**
	 * <a href="concepts/failures.md#stuck-handlers">Stuck handlers</a> whose slot was
	 * released.
	 */
	LEAKED("leaked", Kind.GAUGE, (queue) -> queue.figures().leaked()),

	/**
	 * <a href="start/failures.md#pauses">Outage pauses</a> in force: 0 or 1, or the
	 * number of paused circuit keys or tenants.
	 */
	CIRCUITS_PAUSED("circuits.paused", Kind.GAUGE, (queue) -> paused(queue.figures().circuitStates())),

	/**
	 * Records that are not yet written to the dead-letter, side or schedule topic.
	 */
	DLQ_WAITING("dlq.waiting", Kind.GAUGE, (queue) -> queue.copyWriter().counts().waiting()),

	/**
	 * Failed writes to the dead-letter, side or schedule topic. Each is retried.
	 */
	DLQ_PUBLISH_FAILURES("dlq.publish.failures", Kind.COUNTER, (queue) -> queue.copyWriter().counts().failures());

	private final Measure<Queue> measure;

	QueueMeter(String name, Kind kind, ToDoubleFunction<Queue> value) {
		this(name, kind, null, value);
	}

	QueueMeter(String name, Kind kind, @Nullable String unit, ToDoubleFunction<Queue> value) {
		this.measure = new Measure<>("kafka.queue." + name, kind, unit, value);
	}

	Measure<Queue> measure() {
		return this.measure;
	}

	static long paused(Collection<CircuitState> circuits) {
		return circuits.stream().filter(CircuitState::paused).count();
	}

	/** Seconds until the first record at a watermark may expire, or NaN if none can. */
	private static double secondsLeft(Queue queue) {
		Instant now = queue.time().now();
		return queue.partitions()
			.stream()
			.map(PartitionView::expiry)
			.filter(Objects::nonNull)
			.mapToDouble((expiry) -> Duration.between(now, expiry).toMillis() / 1000.0)
			.min()
			.orElse(Double.NaN);
	}

	private static ToDoubleFunction<Queue> sum(ToLongFunction<PartitionView> part) {
		return (queue) -> queue.partitions().stream().mapToLong(part).sum();
	}

	private static ToDoubleFunction<Queue> max(ToDoubleFunction<PartitionView> part) {
		return (queue) -> queue.partitions().stream().mapToDouble(part).max().orElse(0);
	}

}
