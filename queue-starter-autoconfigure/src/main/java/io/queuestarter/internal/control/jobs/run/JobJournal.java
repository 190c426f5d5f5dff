package io.queuestarter.internal.control.jobs.run;

import org.springframework.util.StringUtils;

import io.queuestarter.internal.control.browse.DeadLetter;
import io.queuestarter.internal.control.jobs.model.Job;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.engine.journal.OperatorAction;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.journal.RecordJournal;

/**
 * Notes in the journal of a queue which dead letters a job resolves.
 *
 * @param journal the journal
 * @param kind what the job does
 * @param action who has started it
 */
record JobJournal(RecordJournal journal, RecordEvent.Kind kind, OperatorAction action) {

	/** The reason is stored once for each source partition. */
	private static final int LONGEST_REASON = 300;

	static JobJournal of(Job job, RecordJournal journal) {
		JobView view = job.view();
		RecordEvent.Kind kind = switch (view.action()) {
			case MERGE -> RecordEvent.Kind.MERGED;
			case REPLAY -> RecordEvent.Kind.REPLAYED;
			case PURGE -> RecordEvent.Kind.PURGED;
		};
		String reason = (view.reason() != null) ? StringUtils.truncate(view.reason(), LONGEST_REASON) : null;
		return new JobJournal(journal, kind,
				new OperatorAction(view.created(), view.by(), reason, view.id(), view.target()));
	}

	/** The handler may run although the job never learns the result. */
	void begins(DeadLetter letter) {
		if (this.kind != RecordEvent.Kind.PURGED) {
			this.journal.ofJob(letter.record(), RecordEvent.Kind.MERGE_BEGUN, this.action);
		}
	}

	void resolved(DeadLetter letter) {
		this.journal.ofJob(letter.record(), this.kind, this.action);
	}

}
