package io.queuestarter.internal.view.observe;

import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Estimates how many records a queue should process at a time, so that its backlog is
 * gone within a minute. A gauge shows the estimate for autoscaling. <em>Thread-safe.</em>
 */
/*
 * Little's law: the number in flight is the rate times the time that each record takes.
 * That time follows from how many records were in flight, and how many attempts ended.
 * For example, with 0.5 s for each record, 100 new records a second and a backlog of
 * 6,000, the estimate is 0.5 * (100 + 6,000 / 60) = 100.
 *
 * More slots help only while records wait for a slot. An outage, a pause, a rate limit,
 * ordering and an overloaded service all leave slots free. So unless slots were short in
 * most samples, the estimate is the number of slots in use.
 *
 * Nothing is remembered for long, because after a scale-out the old estimate of one
 * instance would be added to the new estimates of the others.
 */
final class ConcurrencyDemand {

	private static final double TARGET_SECONDS = 60;

	private double inFlightSum;

	private int samples;

	/** Samples in which records waited because all slots were in use. */
	private int fullSamples;

	/**
	 * Total time that records have spent in flight since the last update that found ended
	 * attempts.
	 */
	private double busySeconds;

	/** Records per second that arrived in the interval before the last update. */
	private double previousArrivalRate;

	private Counts last;

	private long updatedNanos;

	/** Written by the checking thread. */
	private volatile double wanted;

	/** Starts to watch a queue. */
	ConcurrencyDemand(Counts counts, long nowNanos) {
		this.last = counts;
		this.updatedNanos = nowNanos;
	}

	/**
	 * Notes how many records are in flight. Call it several times between two updates.
	 */
	synchronized void sample(int number, boolean isShortOfSlots) {
		this.inFlightSum += number;
		this.samples++;
		this.fullSamples += isShortOfSlots ? 1 : 0;
	}

	/** Computes a new estimate from the samples since the last update. */
	synchronized void update(Counts counts, long nowNanos) {
		double seconds = (double) (nowNanos - this.updatedNanos) / TimeUnit.SECONDS.toNanos(1);
		if (this.samples == 0 || seconds <= 0) {
			return;
		}
		double used = this.inFlightSum / this.samples;
		long ended = counts.attempts() - this.last.attempts();
		this.busySeconds += used * seconds;
		// If no attempt has ended, each takes at least as long as it has run so far.
		double secondsPerRecord = this.busySeconds / ((ended > 0) ? ended : Math.max(1, used));
		double arrivalRate = Math.max(0,
				counts.finished() - this.last.finished() + counts.unfinished() - this.last.unfinished()) / seconds;
		// Uses the lower of the last two arrival rates, because a single burst already
		// counts as backlog and is not expected to continue.
		double needed = secondsPerRecord
				* (Math.min(arrivalRate, this.previousArrivalRate) + counts.runnable() / TARGET_SECONDS);
		this.wanted = (2 * this.fullSamples > this.samples) ? Math.min(needed, (double) counts.runnable()) : used;
		this.busySeconds = (ended > 0 || used == 0) ? 0 : this.busySeconds;
		this.previousArrivalRate = arrivalRate;
		this.inFlightSum = 0;
		this.samples = 0;
		this.fullSamples = 0;
		this.last = counts;
		this.updatedNanos = nowNanos;
	}

	/** Number of records that should be in flight. Thread-safe. */
	double wanted() {
		return this.wanted;
	}

	/**
	 * Records of a queue on this instance.
	 *
	 * @param finished records processed or dead-lettered since the start
	 * @param attempts attempts ended since the start
	 * @param unfinished records that are not settled, without those scheduled for later
	 * @param runnable how many of them run, or would with more slots; unread records
	 * count unless their partition is paused or waits for the queue's delay
	 */
	record Counts(long finished, long attempts, long unfinished, long runnable) {

		static Counts of(Queue queue) {
			long finished = queue.outcomes().acknowledgedCount() + queue.copyWriter().counts().published();
			List<PartitionView> views = queue.partitions().stream().filter((view) -> !view.scheduled()).toList();
			long unread = views.stream()
				.filter((view) -> !view.held() && view.delayedUntil() == null)
				.mapToLong((view) -> view.unfinished() - view.outstanding())
				.sum();
			Map<WaitReason, Integer> waiting = queue.figures().waiting();
			return new Counts(finished, finished + queue.outcomes().retriedCount(),
					views.stream().mapToLong((view) -> view.unfinished() - view.notDue()).sum(),
					unread + queue.figures().inFlight() + waiting.getOrDefault(WaitReason.SLOT, 0));
		}

	}

}
