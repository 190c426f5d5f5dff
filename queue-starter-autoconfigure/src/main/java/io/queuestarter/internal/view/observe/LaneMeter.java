package io.queuestarter.internal.view.observe;

import java.util.function.ToDoubleFunction;

import io.queuestarter.internal.engine.queue.QueueLane;
import io.queuestarter.internal.view.observe.Measure.Kind;

/**
 * Meters of a lane. Each has the tags {@code queue} (its id) and {@code lane} (the
 * configured name, never a header value).
 */
public enum LaneMeter {

	/** Records in flight. */
	IN_FLIGHT("in.flight", Kind.GAUGE, QueueLane::inFlight),

	/** Slots that may be used now. */
	LIMIT("limit", Kind.GAUGE, QueueLane::limit),

	/** Polled records that wait for a slot. */
	BUFFERED("buffered", Kind.GAUGE, QueueLane::buffered),

	/**
	 * Records that wait in memory for a retry.
	 */
	RETRY_WAITING("retry.waiting", Kind.GAUGE, QueueLane::retryWaiting),

	/** Records polled but not settled. */
	OUTSTANDING("outstanding", Kind.GAUGE, QueueLane::outstanding),

	/** Records processed. */
	ACKED("acked", Kind.COUNTER, (lane) -> lane.outcomes().acknowledgedCount()),

	/** Failed attempts that are retried. */
	RETRIES("retries", Kind.COUNTER, (lane) -> lane.outcomes().retriedCount()),

	/** Attempts that timed out. */
	TIMEOUTS("timeouts", Kind.COUNTER, (lane) -> lane.outcomes().timedOutCount()),

	/** Circuit breakers that currently pause their records. */
	CIRCUITS_PAUSED("circuits.paused", Kind.GAUGE, (lane) -> QueueMeter.paused(lane.circuitStates()));

	private final Measure<QueueLane> measure;

	LaneMeter(String name, Kind kind, ToDoubleFunction<QueueLane> value) {
		this.measure = new Measure<>("kafka.queue.lane." + name, kind, null, value);
	}

	Measure<QueueLane> measure() {
		return this.measure;
	}

}
