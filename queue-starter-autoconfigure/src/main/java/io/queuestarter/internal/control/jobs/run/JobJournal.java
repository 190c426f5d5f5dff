package io.queuestarter.internal.control.jobs.run;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.jobs.model.Job;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.control.jobs.move.MoveResult;
import io.queuestarter.internal.control.jobs.order.OwnerAnswers.Position;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.journal.JournalBlock;
import io.queuestarter.internal.engine.journal.OperatorAction;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Records in the journal of a queue what a job does with dead letters. The journal stores
 * how records have ended, so a later search can show who merged, replayed or purged a
 * record, and why. <em>Job thread only.</em>
 * <p>
 * A crash loses the last second of the journal. So a merge or replay first reserves a
 * letter, and passes it on only when the broker has stored that. After a crash, no other
 * letter can have run.
 */
final class JobJournal {

	private static final Logger LOGGER = LoggerFactory.getLogger(JobJournal.class);

	/** After this time without a stored reservation, letters go on without one. */
	private static final Duration PATIENCE = Duration.ofSeconds(30);

	/** From then on, the job shows that it waits. */
	private static final Duration SLOW = Duration.ofSeconds(2);

	private static final Duration REQUEST_INTERVAL = Duration.ofMillis(100);

	private final Job job;

	private final Queue queue;

	private final MergeResults results;

	/** The event for a resolved letter. */
	private final RecordEvent.Kind kind;

	/** Who has started the job, when and why. */
	private final OperatorAction action;

	/**
	 * For withdrawals, which have no target.
	 */
	private final OperatorAction jobOnly;

	/**
	 * For reservations, which name their job only by its time. After a crash, an event
	 * with the job's id would count as the result of the letter.
	 */
	private final OperatorAction timeOnly;

	/** The reservations of letters that have not begun. */
	private final Map<Position, JournalBlock> reserved = new HashMap<>();

	/**
	 * The number of begun letters without a result, by record. A record can have several
	 * letters, and one that is withdrawn must not hide that another may have run.
	 */
	private final Map<Origin, Integer> begun = new HashMap<>();

	/** Null unless the next letter waits for its reservation. */
	private @Nullable Deadline patience;

	private Deadline nextRequest;

	/**
	 * Whether waiting is of any use. Once a reservation is stored, searches rely on the
	 * later ones, so a failed write does not end the wait.
	 */
	private boolean canStore;

	private boolean hasStored;

	private boolean hasWarned;

	JobJournal(Job job, Queue queue, MergeResults results) {
		JobView view = job.view();
		this.job = job;
		this.queue = queue;
		this.results = results;
		this.kind = switch (view.action()) {
			case MERGE -> RecordEvent.Kind.MERGED;
			case REPLAY -> RecordEvent.Kind.REPLAYED;
			case PURGE -> RecordEvent.Kind.PURGED;
		};
		this.action = new OperatorAction(view.created(), view.by(), view.reason(), view.id(), view.target());
		this.jobOnly = new OperatorAction(view.created(), null, null, view.id(), null);
		this.timeOnly = new OperatorAction(view.created(), null, null, null, null);
		this.nextRequest = deadline(Duration.ZERO);
	}

	/** Records that the job will soon pass a letter on. */
	void reserve(DeadLetter letter) {
		if (!isPurge()) {
			this.reserved.computeIfAbsent(Position.of(letter), (position) -> this.queue.journal()
				.addJobEvent(letter.record(), RecordEvent.Kind.MERGE_RESERVED, this.timeOnly));
		}
	}

	/** Whether a letter may begin now. Reserves it, unless that is done. */
	boolean allows(DeadLetter letter) {
		if (isPurge()) {
			return true;
		}
		reserve(letter);
		JournalBlock reservation = this.reserved.get(Position.of(letter));
		if (reservation != null && reservation.isStored()) {
			this.hasStored = true;
			this.patience = null;
			return true;
		}
		if ((this.patience == null && this.canStore) || this.nextRequest.isOver()) {
			this.canStore = this.results.storeJournal(this.queue) || this.hasStored;
			this.nextRequest = deadline(REQUEST_INTERVAL);
		}
		if (!this.canStore) {
			this.patience = null;
			return true;
		}
		this.patience = (this.patience != null) ? this.patience : deadline(PATIENCE);
		if (this.patience.isOver() && !this.hasWarned) {
			this.hasWarned = true;
			LOGGER.warn("{} could not write to the report topic for {} s, and continues. If this instance crashes "
					+ "now, a search does not show which letters may have run", this.job, PATIENCE.toSeconds());
		}
		return this.patience.isOver();
	}

	/** Whether the next letter waits for its reservation. */
	boolean isWaiting() {
		return this.patience != null && !this.patience.isOver();
	}

	/** What the job waits for, if that takes long; or null. */
	@Nullable String obstacle() {
		return (this.patience != null && isWaiting() && this.patience.remaining().compareTo(PATIENCE.minus(SLOW)) < 0)
				? "the report topic, in which it notes its next letters" : null;
	}

	/**
	 * Records that a merge or replay of a letter begins, because the handler may run
	 * although the job never learns the result.
	 */
	void begins(DeadLetter letter) {
		if (!isPurge()) {
			this.reserved.remove(Position.of(letter));
			this.begun.merge(Origin.ofCopy(letter.record()), 1, Integer::sum);
			this.queue.journal().addJobEvent(letter.record(), RecordEvent.Kind.MERGE_BEGUN, this.action);
		}
	}

	/** Withdraws the reservation of a letter that the job skips, if it has one. */
	void skipped(DeadLetter letter) {
		if (this.reserved.remove(Position.of(letter)) != null) {
			this.patience = null;
			withdraw(letter);
		}
	}

	/** Records the result of a begun letter, unless its effect is unknown. */
	void ended(DeadLetter letter, MoveResult result) {
		if (result.isInDoubt()) {
			return;
		}
		if (!isPurge()) {
			this.begun.computeIfPresent(Origin.ofCopy(letter.record()),
					(record, letters) -> (letters > 1) ? letters - 1 : null);
		}
		if (result.end().resolves()) {
			this.queue.journal().addJobEvent(letter.record(), this.kind, this.action);
		}
		else {
			withdraw(letter);
		}
	}

	private void withdraw(DeadLetter letter) {
		if (!this.begun.containsKey(Origin.ofCopy(letter.record()))) {
			this.queue.journal().addJobEvent(letter.record(), RecordEvent.Kind.MERGE_WITHDRAWN, this.jobOnly);
		}
	}

	private boolean isPurge() {
		return this.kind == RecordEvent.Kind.PURGED;
	}

	private Deadline deadline(Duration time) {
		return new Deadline(time, this.job.time()::nanoTime);
	}

}
