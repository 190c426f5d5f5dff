package io.queuestarter.internal.control.jobs.run;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.control.browse.resolved.ListenerProgress;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.jobs.model.Job;
import io.queuestarter.internal.control.jobs.model.JobFailedException;
import io.queuestarter.internal.control.jobs.model.JobOptions;

/**
 * Holds a purge of all at each letter that the dead-letter listener has not finished. So
 * if the job fails or is cancelled, that letter is neither resolved nor deleted. <em>Job
 * thread only.</em>
 */
final class ListenerWait {

	private static final Duration MIN_STALL = Duration.ofMinutes(1);

	private static final Duration REBALANCE_TIME = Duration.ofSeconds(15);

	private static final Duration REFRESH_INTERVAL = Duration.ofMillis(500);

	private final Job job;

	private final ListenerProgress progress;

	/** Where the job ends. Progress on later letters does not prolong the wait. */
	private final Map<TopicPartition, Long> ends;

	/** Longer than the listener's group needs to replace a crashed member. */
	private final Duration stall;

	private long unfinished = -1;

	private long progressNanos;

	private long refreshedNanos;

	private @Nullable String obstacle;

	private long ignored;

	ListenerWait(Job job, ListenerProgress progress, Map<TopicPartition, Long> ends, Duration session) {
		this.stall = Collections.max(List.of(MIN_STALL, session.plus(REBALANCE_TIME)));
		this.job = job;
		this.progress = progress;
		this.ends = ends;
		this.refreshedNanos = job.time().nanoTime() - REFRESH_INTERVAL.toNanos();
	}

	/**
	 * Whether the job must wait before it takes a letter.
	 * @throws JobFailedException if the listener stalls, or its group is denied
	 */
	boolean holds(DeadLetter letter) {
		this.obstacle = null;
		if (!this.job.request().isPurgeOfAll() || !this.progress.needs(letter)) {
			return false;
		}
		if (this.job.request().options().ignoresListener()) {
			this.ignored++;
			return false;
		}
		String place = letter.partition() + "@" + letter.offset();
		this.obstacle = this.progress + ", which has not finished " + place;
		long now = this.job.time().nanoTime();
		if (now - this.refreshedNanos >= REFRESH_INTERVAL.toNanos()) {
			this.refreshedNanos = now;
			requireProgress(place, now);
		}
		return true;
	}

	private void requireProgress(String place, long now) {
		this.progress.refresh();
		long left = this.progress.unfinishedBelow(this.ends);
		if (left != this.unfinished) {
			this.unfinished = left;
			this.progressNanos = now;
		}
		boolean isStalled = now - this.progressNanos >= this.stall.toNanos();
		ClusterException failure = this.progress.failure();
		if (failure != null && (isStalled || failure.isDenied())) {
			throw notDeleted("the progress of " + this.progress + " is unknown. " + failure.getMessage());
		}
		if (isStalled) {
			throw notDeleted(this.progress + " has not finished " + place + ", and has made no progress for "
					+ this.stall.toSeconds() + " s. Start, resume or repair the listener");
		}
	}

	private static JobFailedException notDeleted(String why) {
		return new JobFailedException(
				"Nothing was erased: " + why + ". Then purge again. To erase the letters anyway, purge with \""
						+ JobOptions.IGNORE_LISTENER + "\": true",
				null);
	}

	/** What the last letter waits for, or null. */
	@Nullable String obstacle() {
		return this.obstacle;
	}

	/** Number of unfinished letters that the job does not wait for. */
	long ignored() {
		return this.ignored;
	}

}
