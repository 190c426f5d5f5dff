package io.queuestarter.internal.control.jobs.run;

import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.jobs.model.Job;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.engine.journal.OperatorAction;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.journal.RecordJournal;

/**
 * Records in the journal of a queue which dead letters a job resolves. The journal stores
 * how records have ended, so a later search can show who merged, replayed or purged a
 * record, and why.
 *
 * @param kind the event for a resolved letter
 * @param action who has started the job, when and why
 */
record JobJournal(RecordJournal journal, RecordEvent.Kind kind, OperatorAction action) {

	static JobJournal of(Job job, RecordJournal journal) {
		JobView view = job.view();
		RecordEvent.Kind kind = switch (view.action()) {
			case MERGE -> RecordEvent.Kind.MERGED;
			case REPLAY -> RecordEvent.Kind.REPLAYED;
			case PURGE -> RecordEvent.Kind.PURGED;
		};
		return new JobJournal(journal, kind,
				new OperatorAction(view.created(), view.by(), view.reason(), view.id(), view.target()));
	}

	/**
	 * Records that a merge or replay of a letter begins, because the handler may run
	 * although the job never learns the result.
	 */
	void begins(DeadLetter letter) {
		if (this.kind != RecordEvent.Kind.PURGED) {
			this.journal.addJobEvent(letter.record(), RecordEvent.Kind.MERGE_BEGUN, this.action);
		}
	}

	void resolved(DeadLetter letter) {
		this.journal.addJobEvent(letter.record(), this.kind, this.action);
	}

}
