package io.queuestarter.internal.view.report.status;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.outage.CircuitState;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Takes a {@link Sample} of one queue on this instance every ten seconds, for the charts.
 * The rates come from the growth of the queue's counters since the previous sample. The
 * steps are aligned to the brokers' clock, so that the samples of all instances can be
 * added. <em>For one thread</em>, except {@link #perSecond()} and
 * {@link #unchangedSince}.
 */
public final class Sampler {

	private final Queue queue;

	private final AtomicReference<Change> change = new AtomicReference<>(new Change(List.of(), Instant.EPOCH));

	private Counts last;

	/**
	 * Volatile; records processed per second in the last sample or, before the first
	 * sample, since the start.
	 */
	private volatile double perSecond;

	private boolean hasSampled;

	public Sampler(Queue queue) {
		this.queue = queue;
		this.last = count(this.queue.time().brokerNow());
	}

	public double perSecond() {
		return this.perSecond;
	}

	/**
	 * Returns a sample at the first call in each new step of ten seconds, and otherwise
	 * null.
	 */
	public @Nullable Sample sampleIfDue(Instant now) {
		unchangedSince(now);
		Counts before = this.last;
		long step = now.getEpochSecond() / Sample.STEP.toSeconds();
		double seconds = Duration.between(before.time(), now).toMillis() / 1000.0;
		Counts counts = count(now);
		boolean isDue = step != before.time().getEpochSecond() / Sample.STEP.toSeconds();
		if (seconds > 0 && (isDue || !this.hasSampled)) {
			this.perSecond = (counts.processed() - before.processed()) / seconds;
		}
		if (!isDue) {
			return null;
		}
		this.last = counts;
		this.hasSampled = true;
		List<PartitionView> views = this.queue.partitions();
		// The clock may have been set back.
		return (seconds <= 0) ? null : new Sample(Instant.ofEpochSecond(step * Sample.STEP.toSeconds()), this.perSecond,
				(counts.failed() - before.failed()) / seconds,
				(counts.deadLettered() - before.deadLettered()) / seconds,
				views.stream().mapToLong((view) -> view.unfinished() - view.early()).sum(),
				this.queue.figures().longestWait().toMillis() / 1000.0, this.queue.consumers().share(), List.of());
	}

	/**
	 * The time at which this instance last noticed a change that alters the queue's pace:
	 * of its state, partitions, pauses, limits or outages. Earlier samples say nothing
	 * about the present pace.
	 */
	public Instant unchangedSince(Instant now) {
		List<Object> conditions = List.of(this.queue.state(),
				this.queue.partitions()
					.stream()
					.map(PartitionView::partition)
					.filter((partition) -> this.queue.topics().consumes(partition.topic()))
					.toList(),
				QueueControl.of(this.queue).commands().followed(), this.queue.pausesAndLimits().container().targets(),
				this.queue.figures()
					.circuitStates()
					.stream()
					.filter(CircuitState::paused)
					.map(CircuitState::name)
					.toList());
		Change latest = this.change.get();
		if (latest.conditions().equals(conditions)) {
			return latest.time();
		}
		this.change.set(new Change(conditions, now));
		return now;
	}

	private Counts count(Instant now) {
		return new Counts(now, this.queue.outcomes().acknowledgedCount(), this.queue.outcomes().retriedCount(),
				this.queue.copyWriter().counts().published());
	}

	private record Change(List<Object> conditions, Instant time) {
	}

	private record Counts(Instant time, long processed, long failed, long deadLettered) {
	}

}
