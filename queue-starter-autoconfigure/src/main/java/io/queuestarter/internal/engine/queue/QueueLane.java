package io.queuestarter.internal.engine.queue;

import java.util.List;

import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.outage.CircuitState;
import io.queuestarter.internal.engine.settle.Outcomes;

/**
 * Current state of one lane, for operators. <em>Thread-safe.</em>
 */
public record QueueLane(Consumers consumers, LaneEngine engine, int index) {

	public String name() {
		return this.engine.lane();
	}

	public int inFlight() {
		return this.engine.dispatcher().inFlight();
	}

	/**
	 * The number of slots that may be used now, which can be below {@code max-in-flight}.
	 */
	public int limit() {
		return this.engine.limiters().ofSlots().tasks();
	}

	/** Why no more records may be in flight. */
	public LimitReason limitReason() {
		return this.engine.limiters().reason();
	}

	/** Number of polled records that wait for a slot. */
	public int buffered() {
		return this.engine.dispatcher().waiting();
	}

	/**
	 * Number of records that wait in memory for a retry, for the end of a pause, or
	 * because a busy service's limit of concurrent calls is reached. Records that wait
	 * for their scheduled time do not count.
	 */
	public int retryWaiting() {
		return this.engine.parkedRecords().waiting();
	}

	/** Polled records that are not settled. */
	public int outstanding() {
		return this.consumers.partitions()
			.stream()
			.mapToInt((partition) -> partition.outstandingByLane().get(this.index))
			.sum();
	}

	/** Outcomes of the attempts so far. */
	public Outcomes outcomes() {
		return this.engine.outcomes();
	}

	public List<CircuitState> circuitStates() {
		return this.engine.circuits().states();
	}

}
