package io.queuestarter.internal.control.jobs.run;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.control.browse.scan.DeadLetter;

/**
 * Lines up the records of a job's feed, and reserves the letters among them that the job
 * will move in about the next two seconds. Reports are written every second, so a job at
 * a steady pace never waits for its {@link JobJournal}. <em>Job thread only.</em>
 */
final class NextLetters {

	/** The number of letters for a job that is slow, or has just begun. */
	private static final int MIN_LETTERS = 20;

	private static final Duration SECOND = Duration.ofSeconds(1);

	/** The job must poll, and a filter may decode slowly. */
	private static final Duration SLICE = Duration.ofMillis(500);

	private final LetterFeed feed;

	private final Predicate<DeadLetter> isToMove;

	private final JobJournal journal;

	private final TimeSource time;

	/** The letters to move among the records in line. */
	private final Deque<ConsumerRecord<byte[], byte[]>> letters = new ArrayDeque<>();

	private Deadline second;

	private int takenInThisSecond;

	private int takenInLastSecond;

	NextLetters(LetterFeed feed, Predicate<DeadLetter> isToMove, JobJournal journal, TimeSource time) {
		this.feed = feed;
		this.isToMove = isToMove;
		this.journal = journal;
		this.time = time;
		this.second = new Deadline(SECOND, time::nanoTime);
	}

	/**
	 * Fills the line.
	 * @param max how many more letters the job may move
	 */
	void lineUp(long max) {
		// A wait for the journal must not shorten the line, or the job would wait more
		// often.
		if (this.second.isOver() && !this.journal.isWaiting()) {
			this.second = new Deadline(SECOND, this.time::nanoTime);
			this.takenInLastSecond = this.takenInThisSecond;
			this.takenInThisSecond = 0;
		}
		long wanted = Math.min(max,
				Math.max(MIN_LETTERS, 2L * Math.max(this.takenInThisSecond, this.takenInLastSecond)));
		Deadline slice = new Deadline(SLICE, this.time::nanoTime);
		while (this.letters.size() < wanted) {
			ConsumerRecord<byte[], byte[]> record = this.feed.lineUp();
			if (record == null) {
				return;
			}
			DeadLetter letter = DeadLetter.of(record);
			if (this.isToMove.test(letter)) {
				this.letters.add(record);
				this.journal.reserve(letter);
			}
			if (slice.isOver()) {
				return;
			}
		}
	}

	/** Notes that the job has taken the first record of the line. */
	void taken(ConsumerRecord<byte[], byte[]> record) {
		if (record.equals(this.letters.peek())) {
			this.letters.remove();
			this.takenInThisSecond++;
		}
	}

}
