package io.queuestarter.observe;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

import io.queuestarter.consumer.PartitionView;
import io.queuestarter.queue.Queue;

/**
 * Estimates how many records a queue should process at a time, so that its backlog is
 * gone within a minute. Rises at once, and falls after some minutes. <em>For one
 * thread</em>, except {@link #wanted()}.
 */
/*
 * Little's law: the number in flight is the rate times the time that each record takes.
 * That time follows from how many were in flight, and how many were finished.
 */
final class Demand {

	private static final double TARGET_SECONDS = 60;

	/** Number of estimates of which the highest counts. */
	private static final int REMEMBERED = 10;

	private final Deque<Double> estimates = new ArrayDeque<>();

	private double inFlight;

	private int samples;

	private long finished;

	private long unfinished;

	private long lookedNanos;

	/** Written by the checking thread. */
	private volatile double wanted;

	/** Starts to watch a queue. */
	Demand(long finished, long unfinished, long nowNanos) {
		this.finished = finished;
		this.unfinished = unfinished;
		this.lookedNanos = nowNanos;
	}

	static long finishedBy(Queue queue) {
		return queue.outcomes().acknowledgedCount() + queue.deadLetters().published();
	}

	static long unfinishedIn(Queue queue) {
		return queue.partitions().stream().filter((view) -> !view.scheduled()).mapToLong(Demand::unfinished).sum();
	}

	private static long unfinished(PartitionView view) {
		return view.outstanding() - view.scheduledInMemory() + Math.max(0, view.end() - Math.max(view.next(), 0));
	}

	/** Notes how many records are in flight. Call it several times between two looks. */
	void sample(int number) {
		this.inFlight += number;
		this.samples++;
	}

	/**
	 * Estimates again.
	 * @param finishedSoFar number of finished records since the start
	 * @param unfinishedNow number of records that wait or run
	 * @param nowNanos current time
	 */
	void look(long finishedSoFar, long unfinishedNow, long nowNanos) {
		double seconds = (double) (nowNanos - this.lookedNanos) / TimeUnit.SECONDS.toNanos(1);
		if (this.samples == 0 || seconds <= 0) {
			return;
		}
		long done = finishedSoFar - this.finished;
		double arrived = Math.max(0, done + unfinishedNow - this.unfinished);
		double secondsPerRecord = this.inFlight / this.samples * seconds / Math.max(1, done);
		boolean stands = secondsPerRecord == 0 && unfinishedNow > 0;
		this.estimates
			.add(stands ? this.wanted : secondsPerRecord * (arrived / seconds + unfinishedNow / TARGET_SECONDS));
		if (this.estimates.size() > REMEMBERED) {
			this.estimates.remove();
		}
		this.wanted = this.estimates.stream().mapToDouble(Double::doubleValue).max().orElse(0);
		this.inFlight = 0;
		this.samples = 0;
		this.finished = finishedSoFar;
		this.unfinished = unfinishedNow;
		this.lookedNanos = nowNanos;
	}

	/** Number of records that should be in flight. Thread-safe. */
	double wanted() {
		return this.wanted;
	}

}
