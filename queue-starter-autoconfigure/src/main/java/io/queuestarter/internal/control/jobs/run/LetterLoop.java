package io.queuestarter.internal.control.jobs.run;

import java.time.Duration;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.jobs.model.Job;
import io.queuestarter.internal.control.jobs.model.JobFailedException;
import io.queuestarter.internal.control.jobs.model.SkipReason;
import io.queuestarter.internal.control.jobs.move.MoveResult;
import io.queuestarter.internal.control.jobs.move.Mover;
import io.queuestarter.internal.control.jobs.resolved.ResolvedLog;
import io.queuestarter.internal.engine.dispatch.RateLimiter;

/**
 * Main loop of a job: moves dead letters, oldest first, and commits which are resolved.
 * <em>Job thread only.</em>
 */
/*
 * After a crash, the next job repeats all dead letters that were in flight or resolved
 * but not committed. The batch size limits their number. A merge or replay resolves a
 * dead letter only after the queue has processed or skipped it, or after the broker has
 * acknowledged its copy or its new dead letter. A purge resolves it at once.
 */
final class LetterLoop {

	private static final Logger LOGGER = LoggerFactory.getLogger(LetterLoop.class);

	/**
	 * The job fails after this many consecutive moves with the result {@code FAILED}. A
	 * letter that the handler fails again, or that the target refuses, does not count.
	 */
	private static final int MAX_FAILURES_IN_A_ROW = 20;

	private static final Duration POLL_TIMEOUT = Duration.ofMillis(50);

	private static final Duration MAX_TIME_BETWEEN_POLLS = Duration.ofSeconds(1);

	private static final Duration BUSY_POLL_TIMEOUT = Duration.ofMillis(2);

	private static final Duration COMMIT_INTERVAL = Duration.ofMillis(200);

	private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

	private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(10);

	private final Job job;

	private final int batch;

	private final Runnable lockCheck;

	private final LetterFeed feed;

	private final ResolvedLog resolved;

	private final Mover mover;

	private final JobJournal journal;

	private final LetterSelector selector;

	private final JobSelection selection;

	private final NextLetters next;

	private final @Nullable SupersededLetters order;

	private final ListenerWait listener;

	private final FirstLetters firstLetters;

	private final @Nullable RateLimiter<DeadLetter> limiter;

	private long startedMoves;

	private int failuresInARow;

	private boolean finishing;

	private boolean warnedOld;

	private long nextCommit;

	private long nextLog;

	private final TimeSource time;

	/**
	 * Creates a loop.
	 * @param batch maximum number of dead letters in flight or resolved but not committed
	 * @param lockCheck throws if the partitions no longer belong to this job
	 * @param order finds the superseded letters, or {@code null} if they run, too
	 */
	LetterLoop(Job job, int batch, Runnable lockCheck, LetterFeed feed, ResolvedLog resolved, Mover mover,
			LetterSelector selector, JobSelection selection, ListenerWait listener, JobJournal journal,
			FirstLetters firstLetters, @Nullable SupersededLetters order) {
		this.order = order;
		this.listener = listener;
		this.journal = journal;
		this.time = job.time();
		this.nextCommit = this.time.nanoTime();
		this.nextLog = this.time.nanoTime() + LOG_INTERVAL.toNanos();
		this.job = job;
		this.batch = batch;
		this.lockCheck = lockCheck;
		this.feed = feed;
		this.resolved = resolved;
		this.mover = mover;
		this.selector = selector;
		this.selection = selection;
		this.next = new NextLetters(feed, (letter) -> !isMovedEarly(letter) && selection.isToMove(letter), journal,
				this.time);
		this.firstLetters = firstLetters;
		this.limiter = (job.request().rate() > 0) ? RateLimiter.ofTasks(job.request().rate(), this.time.nanoTime())
				: null;
	}

	/** Runs the job. Even if it fails, it tries to commit the resolved offsets. */
	void run() {
		try {
			moveAll();
		}
		catch (RuntimeException ex) {
			try {
				finish();
			}
			catch (RuntimeException later) {
				ex.addSuppressed(later);
			}
			throw ex;
		}
		finish();
	}

	private void moveAll() {
		while (!this.job.isCancelled() && !(isDone() && this.mover.inFlight() == 0)) {
			this.lockCheck.run();
			collect();
			String obstacle = this.job.isPaused() ? "action resume" + this.firstLetters.pauseReason()
					: this.mover.obstacle();
			boolean more = obstacle == null && takeAll();
			this.job.progress(this.feed.positions(), this.mover.inFlight(), obstacle,
					(obstacle != null) ? null : stallReason());
			commitIfDue();
			this.selection.count();
			logIfDue();
			boolean busy = more || this.mover.inFlight() > 0 || this.resolved.unsaved() > 0 || this.journal.isWaiting();
			this.feed.poll(busy ? BUSY_POLL_TIMEOUT : POLL_TIMEOUT, !isDone());
		}
		// The last poll may have found the end.
		if (!this.job.isCancelled()) {
			this.selection.count();
		}
	}

	private @Nullable String stallReason() {
		String awaited = (this.listener.obstacle() != null) ? this.listener.obstacle() : this.firstLetters.obstacle();
		awaited = (awaited == null && this.order != null) ? this.order.obstacle() : awaited;
		awaited = (awaited != null) ? awaited : this.journal.obstacle();
		return (awaited != null) ? awaited : this.mover.stallReason();
	}

	private boolean isDone() {
		return this.feed.isExhausted() || this.startedMoves >= this.job.request().max();
	}

	/**
	 * Moves as many dead letters as possible. Returns after a second at the latest,
	 * because the consumer must poll. Returns true if more can be moved after the next
	 * poll.
	 */
	private boolean takeAll() {
		long deadlineNanos = this.time.nanoTime() + MAX_TIME_BETWEEN_POLLS.toNanos();
		this.next.lineUp(this.job.request().max() - this.startedMoves);
		while (this.startedMoves < this.job.request().max()) {
			if (this.time.nanoTime() - deadlineNanos > 0) {
				return true;
			}
			ConsumerRecord<byte[], byte[]> record = this.feed.peek();
			if (record == null) {
				return !this.feed.isExhausted();
			}
			if (!take(record)) {
				return false;
			}
		}
		return false;
	}

	/**
	 * Moves or skips the next record. Returns false if it must wait for the rate, other
	 * letters, the journal or the dead-letter listener, and stays in the feed.
	 */
	private boolean take(ConsumerRecord<byte[], byte[]> record) {
		DeadLetter letter = DeadLetter.of(record);
		TopicPartition partition = letter.partition();
		boolean matches = !isMovedEarly(letter) && this.selection.matches(letter);
		SkipReason reason = matches ? this.selector.skipReason(letter) : null;
		String refusal = (matches && reason == null) ? this.selector.refusal(letter) : null;
		if (this.order != null && matches && reason == null && refusal == null) {
			if (!this.order.isReadyFor(letter)) {
				return false;
			}
			reason = this.order.skipReason(letter);
			DeadLetter earlier = (reason != null) ? null : this.order.earlierThan(letter);
			if (earlier != null) {
				return takeEarly(earlier, this.order);
			}
		}
		boolean moves = matches && reason == null && refusal == null;
		boolean isKept = this.selector.keeps(letter);
		if ((moves && !mayMove(letter)) || (!isKept && this.listener.holds(letter))) {
			return false;
		}
		long expected = this.feed.take(record);
		this.next.taken(record);
		this.selection.passed(letter, matches && !moves);
		// Offsets without a record count as resolved, so that the watermark can pass
		// them.
		if (expected < record.offset()) {
			this.resolved.of(partition).add(expected, record.offset() - 1);
		}
		// A note is no dead letter, but a list of resolved offsets that a job has
		// written.
		if (!matches && letter.isNote()) {
			this.resolved.of(partition).add(record.offset(), record.offset());
		}
		this.job.scanned(moves && isKept);
		if (reason != null) {
			this.job.skipped(letter, reason);
		}
		if (refusal != null) {
			this.job.failed(letter, refusal, refusal);
		}
		if (moves) {
			move(letter);
		}
		else {
			this.journal.skipped(letter);
		}
		return true;
	}

	private boolean isMovedEarly(DeadLetter letter) {
		return this.order != null && this.order.isMoved(letter);
	}

	/**
	 * Moves a letter out of turn, because a later one of its key would supersede it. If
	 * it must stay, it is counted when the job reaches it.
	 */
	private boolean takeEarly(DeadLetter letter, SupersededLetters check) {
		boolean moves = this.selection.matches(letter) && this.selector.refusal(letter) == null
				&& check.skipReason(letter) == null;
		if (moves && !mayMove(letter)) {
			return false;
		}
		check.tookEarly(letter, moves);
		if (moves) {
			move(letter);
		}
		return true;
	}

	private void move(DeadLetter letter) {
		this.startedMoves++;
		this.job.began();
		warnIfOld(letter);
		this.journal.begins(letter);
		this.mover.move(letter);
	}

	private void warnIfOld(DeadLetter letter) {
		if (!this.warnedOld && this.selector.isOld(letter)) {
			this.warnedOld = true;
			LOGGER.warn(
					"{} moves dead letters older than {}, for example {}@{}; services may have forgotten their "
							+ "idempotency keys and charge again",
					this.job, this.selector.warnAge(), letter.partition(), letter.offset());
		}
	}

	private boolean mayMove(DeadLetter letter) {
		return this.firstLetters.allowsNext(this.startedMoves)
				&& this.mover.inFlight() + this.resolved.unsaved() < this.batch && this.mover.hasCapacity()
				&& this.journal.allows(letter)
				&& (this.limiter == null || this.limiter.tryStart(letter, this.time.nanoTime()));
	}

	private void collect() {
		this.mover.collect((letter, result) -> {
			this.firstLetters.ended(letter, result.end());
			this.journal.ended(letter, result);
			boolean isCancelled = result.end() == MoveResult.End.RELEASED || result.end() == MoveResult.End.NOT_BEGUN;
			if (isCancelled && this.finishing) {
				return;
			}
			this.job.finished();
			switch (result.end()) {
				case PROCESSED, DONE, FAILED_AGAIN -> {
					this.failuresInARow = 0;
					this.resolved.resolved(letter.partition(), letter.offset());
					this.job.moved(result.end() == MoveResult.End.FAILED_AGAIN);
				}
				case RELEASED, NOT_BEGUN -> this.job.failed(letter, "cancelled", "cancelled because the queue stopped");
				case SUPERSEDED -> this.job.skipped(letter, SkipReason.SUPERSEDED);
				case UNFIT -> this.job.failed(letter, name(result), String.valueOf(result.error()));
				case FAILED -> failed(letter, result);
			}
		});
	}

	private void failed(DeadLetter letter, MoveResult result) {
		this.job.failed(letter, name(result), String.valueOf(result.error()));
		if (++this.failuresInARow >= MAX_FAILURES_IN_A_ROW && !this.finishing) {
			throw new JobFailedException(MAX_FAILURES_IN_A_ROW
					+ " dead letters in a row could not be moved; they stay. Last error: " + result.error(), null);
		}
	}

	private static String name(MoveResult result) {
		return (result.error() != null) ? result.error().getClass().getSimpleName() : "unknown";
	}

	private void commitIfDue() {
		long now = this.time.nanoTime();
		// No move starts while a whole batch is uncommitted, so the commit begins at
		// half a batch.
		if (now - this.nextCommit >= 0 || this.resolved.unsaved() >= this.batch / 2) {
			this.nextCommit = now + COMMIT_INTERVAL.toNanos();
			this.resolved.commit();
		}
	}

	private void logIfDue() {
		long now = this.time.nanoTime();
		if (now - this.nextLog >= 0) {
			this.nextLog = now + LOG_INTERVAL.toNanos();
			LOGGER.info("{} so far: {}", this.job, this.job.summary());
		}
	}

	/**
	 * Waits for dead letters in flight and cancels those that take too long. Then commits
	 * the resolved offsets, last, so that the commit includes every result.
	 */
	private void finish() {
		this.finishing = true;
		this.mover.stop();
		long deadlineNanos = this.time.nanoTime() + DRAIN_TIMEOUT.toNanos();
		collect();
		while (this.mover.inFlight() > 0 && this.time.nanoTime() - deadlineNanos < 0) {
			this.feed.poll(BUSY_POLL_TIMEOUT, false);
			collect();
		}
		this.mover.close();
		collect();
		this.job.progress(this.feed.positions(), this.mover.inFlight(), null, null);
		this.feed.tails().forEach((partition, tail) -> this.resolved.of(partition).add(tail.start(), tail.end() - 1));
		this.resolved.save();
	}

}
