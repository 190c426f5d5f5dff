package io.queuestarter.report;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.consumer.OpenRecord;
import io.queuestarter.consumer.PartitionView;
import io.queuestarter.delivery.WaitReason;
import io.queuestarter.queue.Queue;

/**
 * Takes the samples of one queue on this instance. <em>For one thread</em>, except
 * {@link #perSecond()}.
 */
final class Sampler {

	private final Queue queue;

	private Counts last;

	/** Volatile; the throughput of the last sample, or since the start. */
	private volatile double perSecond;

	private boolean hasSampled;

	Sampler(Queue queue) {
		this.queue = queue;
		this.last = count(Instant.now());
	}

	double perSecond() {
		return this.perSecond;
	}

	/** Returns a sample once in each step. */
	@Nullable Sample sampleIfDue(Instant now) {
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
						views.stream().mapToLong((view) -> view.unfinished() - view.notDue()).sum(),
						views.stream().mapToDouble((view) -> waitingSeconds(view, now)).max().orElse(0));
	}

	private static double waitingSeconds(PartitionView view, Instant now) {
		OpenRecord head = view.head();
		boolean isHalted = head != null
				&& (head.waitsFor() == WaitReason.OUTAGE || head.waitsFor() == WaitReason.PAUSE);
		Instant since = (head != null && isHalted && head.record().timestamp() > 0) ? head.timestamp()
				: view.waitsSince();
		return (since != null) ? Math.max(0, Duration.between(since, now).toMillis() / 1000.0) : 0;
	}

	private Counts count(Instant now) {
		return new Counts(now, this.queue.outcomes().acknowledgedCount(), this.queue.outcomes().retriedCount(),
				this.queue.deadLetters().published());
	}

	private record Counts(Instant time, long processed, long failed, long deadLettered) {
	}

}
