package io.queuestarter.internal.view.report.status;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.LongAccumulator;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.outage.CircuitState;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Takes a {@link Sample} of one queue on this instance every ten seconds, for the charts.
 * The rates come from the growth of the queue's counters since the previous sample. The
 * steps are aligned to the brokers' clock, so that the samples of all instances can be
 * added. <em>For one thread</em>, except {@link #perSecond()}.
 */
public final class Sampler {

	private final Queue queue;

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
		return (seconds <= 0) ? null
				: new Sample(Instant.ofEpochSecond(step * Sample.STEP.toSeconds()), this.perSecond,
						(counts.failed() - before.failed()) / seconds,
						(counts.deadLettered() - before.deadLettered()) / seconds,
						views.stream().mapToLong((view) -> view.unfinished() - view.early()).sum(),
						waitingSeconds(views, now), this.queue.consumers().share(), List.of());
	}

	/**
	 * The age of the oldest record that is due and waits for its start, including records
	 * that wait for their key or for a pause to end.
	 */
	private double waitingSeconds(List<PartitionView> views, Instant now) {
		LongAccumulator oldest = new LongAccumulator(Math::min, now.toEpochMilli());
		views.stream()
			.map(PartitionView::waitsSince)
			.filter(Objects::nonNull)
			.forEach((since) -> oldest.accumulate(since.toEpochMilli()));
		// Each record is visited only if one may wait for its key or for a pause.
		if (this.queue.settings().properties().isOrdered() || !QueueControl.of(this.queue).commands().pauses().isEmpty()
				|| !this.queue.pausesAndLimits().container().targets().isEmpty()
				|| this.queue.figures().circuitStates().stream().anyMatch(CircuitState::paused)) {
			this.queue.records().forEach((records) -> records.forEach((delivery) -> {
				// Asking for the reason takes a lock.
				WaitReason reason = (delivery.timestamp() > 0 && delivery.timestamp() < oldest.get())
						? delivery.waitsFor() : null;
				if (reason == WaitReason.OUTAGE || reason == WaitReason.PAUSE || reason == WaitReason.KEY
						|| reason == WaitReason.CALL) {
					oldest.accumulate(dueMillis(delivery));
				}
			}));
		}
		return (now.toEpochMilli() - oldest.get()) / 1000.0;
	}

	private long dueMillis(Delivery delivery) {
		ConsumerRecord<byte[], byte[]> record = delivery.record();
		long scheduled = (record != null && this.queue.settings().followsSchedules())
				? Schedule.dueMillis(record, this.queue.time()) : 0;
		return Math.max(scheduled, delivery.timestamp() + delivery.range().role().delay().toMillis());
	}

	private Counts count(Instant now) {
		return new Counts(now, this.queue.outcomes().acknowledgedCount(), this.queue.outcomes().retriedCount(),
				this.queue.copyWriter().counts().published());
	}

	private record Counts(Instant time, long processed, long failed, long deadLettered) {
	}

}
