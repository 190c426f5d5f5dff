package io.queuestarter.internal.control.jobs.run;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.jobs.model.Job;
import io.queuestarter.internal.control.jobs.model.JobOptions;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.move.MoveResult;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.queue.Queue;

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

	private final Queue queue;

	private final MergeResults results;

	/**
	 * The originals of the letters that were written to a topic, and have not run here.
	 */
	private final List<Origin> passedOn = new ArrayList<>();

	/** Null until all first letters have left the job. */
	private @Nullable HandedOverLetters handedOver;

	private String pauseReason = "";

	private final BooleanSupplier isStoring;

	/** The first letters that were superseded, for which others are tried. */
	private int leftOut;

	/**
	 * Creates the check of a job.
	 * @param isStoring whether the job begins in a pause, and stores its letters. None of
	 * them can run then, and the rest must not stay behind the waiting records
	 */
	FirstLetters(Job job, Queue queue, MergeResults results, BooleanSupplier isStoring) {
		this.isStoring = isStoring;
		this.job = job;
		this.queue = queue;
		this.results = results;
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
		this.isHolding = this.isHolding && (started > 0 || !this.isStoring.getAsBoolean());
		if (!this.isHolding || started - this.leftOut < this.count) {
			return true;
		}
		if (this.ended == this.count) {
			decide();
		}
		return false;
	}

	private void decide() {
		if (this.handedOver == null && !this.passedOn.isEmpty()
				&& this.job.request().target().kind() == JobTarget.Kind.HANDLER) {
			BooleanSupplier hasSucceeded = this.results.watch(this.queue, this.passedOn);
			this.handedOver = (hasSucceeded != null) ? new HandedOverLetters(this.queue, hasSucceeded) : null;
		}
		if (this.handedOver == null) {
			pause(this.passedOn.isEmpty() ? letters() + " failed again"
					: "it has passed on " + letters() + " and cannot see the result");
			return;
		}
		switch (this.handedOver.look()) {
			case OPEN -> {
			}
			case SUCCEEDED -> this.isHolding = false;
			case FAILED -> pause(letters() + " failed again");
			case UNKNOWN -> pause("it has seen no success of " + letters() + " within "
					+ HandedOverLetters.MAX_WAIT.toMinutes() + " minutes");
		}
	}

	private String letters() {
		return (this.count == 1) ? "its first letter" : "its first " + this.count + " letters";
	}

	private void pause(String why) {
		this.isHolding = false;
		this.pauseReason = ", because " + why;
		if (this.job.pause(true)) {
			LOGGER.warn("{} has paused{}. Resume or cancel it; no other job can start meanwhile", this.job,
					this.pauseReason);
		}
	}

	void ended(DeadLetter letter, MoveResult.End end) {
		if (end == MoveResult.End.SUPERSEDED) {
			this.leftOut++;
		}
		else if (this.isHolding) {
			this.ended++;
			if (end == MoveResult.End.DONE) {
				this.passedOn.add(Origin.ofCopy(letter.record()));
			}
			this.isHolding = end != MoveResult.End.PROCESSED;
		}
	}

	/** What the job waits for while other instances run the first letters, or null. */
	@Nullable String obstacle() {
		return (this.isHolding && this.handedOver != null) ? "the result of " + letters() : null;
	}

	/** A clause that starts with a comma; empty unless this check has paused the job. */
	String pauseReason() {
		return this.pauseReason;
	}

}
