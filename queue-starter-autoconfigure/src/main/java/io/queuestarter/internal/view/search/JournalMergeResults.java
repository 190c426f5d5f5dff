package io.queuestarter.internal.view.search;

import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.run.MergeResults;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.report.journal.JournalLookup;

/**
 * Finds the results of merged letters in the journal, which all instances write to the
 * report topic. <em>Thread-safe.</em>
 */
public record JournalMergeResults(Reports reports, DeadLetterBrowser browser) implements MergeResults {

	/** The ends that a job counts as a success if it runs a letter itself. */
	private static final Set<RecordEvent.Kind> SUCCESSES = EnumSet.of(RecordEvent.Kind.PROCESSED,
			RecordEvent.Kind.ACKNOWLEDGED, RecordEvent.Kind.UNACKNOWLEDGED, RecordEvent.Kind.DUPLICATE,
			RecordEvent.Kind.FILTERED);

	/** Whether a job can learn if the letters that it sends to a target succeed. */
	public static boolean areKnown(Queue queue, JobTarget target, Reports reports) {
		return target.kind() == JobTarget.Kind.HANDLER
				&& (!queue.settings().properties().isOrdered() || reports.of(queue).problem() == null);
	}

	@Override
	public boolean storeJournal(Queue queue) {
		boolean hasTopic = this.reports.journal(queue, List.of()).hasTopic();
		if (hasTopic) {
			this.reports.reportNow(queue);
		}
		return hasTopic;
	}

	@Override
	public @Nullable BooleanSupplier watch(Queue queue, Collection<Origin> records) {
		if (this.reports.of(queue).problem() != null) {
			return null;
		}
		JournalLookup journal = this.reports.journal(queue, records);
		return () -> this.browser.lend(ReadAccess.of(queue), (scanner) -> {
			journal.readMerged(scanner, this.browser.settings().timeout());
			return records.stream()
				.flatMap((record) -> journal.eventsOf(record).stream())
				.anyMatch((event) -> SUCCESSES.contains(event.kind()));
		});
	}

}
