package io.queuestarter.internal.control.jobs.run;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.control.jobs.model.Job;
import io.queuestarter.internal.control.jobs.model.JobOptions;
import io.queuestarter.internal.control.jobs.move.MoveResult;

/**
 * Holds a merge back until one of its {@link JobOptions#tryFirst() first letters} has
 * succeeded, and pauses it if none does. A merge that starts before the fix is deployed
 * then costs only these letters one of their merges. An operator who resumes the job
 * overrules this check. <em>Job thread only.</em>
 */
final class FirstLetters {

	private static final Logger LOGGER = LoggerFactory.getLogger(FirstLetters.class);

	private final Job job;

	private final int count;

	private boolean isHolding;

	private int ended;

	/**
	 * Whether a letter was written to a topic, so that the job does not learn its result.
	 */
	private boolean hasPassedOn;

	private String pauseReason = "";

	FirstLetters(Job job) {
		this.job = job;
		this.count = job.request().options().tryFirst();
		this.isHolding = this.count > 0;
	}

	/**
	 * Whether the next letter may start. Pauses the job if all first letters have ended
	 * without a success.
	 * @param started number of letters that the job has started
	 */
	boolean allowsNext(long started) {
		this.pauseReason = "";
		if (!this.isHolding || started < this.count) {
			return true;
		}
		if (this.ended == this.count) {
			pause();
		}
		return false;
	}

	private void pause() {
		this.isHolding = false;
		String letters = (this.count == 1) ? "its first letter" : "its first " + this.count + " letters";
		this.pauseReason = this.hasPassedOn ? ", because it has passed on " + letters + " and cannot see the result"
				: ", because " + letters + " failed again";
		if (this.job.pause(true)) {
			LOGGER.warn("{} has paused{}. Resume or cancel it; no other job can start meanwhile", this.job,
					this.pauseReason);
		}
	}

	void ended(MoveResult.End end) {
		if (this.isHolding) {
			this.ended++;
			this.hasPassedOn |= end == MoveResult.End.DONE;
			this.isHolding = end != MoveResult.End.PROCESSED;
		}
	}

	/** A clause that starts with a comma; empty unless this check has paused the job. */
	String pauseReason() {
		return this.pauseReason;
	}

}
