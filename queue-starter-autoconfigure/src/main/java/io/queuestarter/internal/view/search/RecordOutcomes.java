package io.queuestarter.internal.view.search;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.Deadline;
import io.queuestarter.internal.control.browse.LetterSource;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.JournalLookup;
import io.queuestarter.internal.view.report.Reports;

/**
 * Tells the outcomes of records from the journal. <em>Thread-safe.</em>
 *
 * @param reports has the journal
 * @param browser provides a consumer
 */
public record RecordOutcomes(Reports reports, DeadLetterBrowser browser) {

	/** A commit can come before its page, which an instance writes within two seconds. */
	private static final Duration NEXT_PAGE = Duration.ofMillis(2_500);

	private static final Duration PAUSE = Duration.ofMillis(500);

	public Map<Origin, RecordOutcome> of(Queue queue, List<Hit> hits) {
		return of(queue, hits.stream().collect(Collectors.toMap(Hit::origin, (hit) -> hit.fate().state())));
	}

	/** Looks up the settled ones among records in these states. Waits for the broker. */
	public Map<Origin, RecordOutcome> of(Queue queue, Map<Origin, RecordStatus.State> states) {
		Map<Origin, RecordStatus.State> settled = new HashMap<>(states);
		settled.values().removeIf((state) -> !state.isSettled());
		Map<Origin, RecordOutcome> outcomes = new HashMap<>();
		JournalLookup journal = this.reports.journal(queue, settled.keySet());
		Deadline written = new Deadline(NEXT_PAGE, queue.time()::nanoTime);
		for (long pauses = NEXT_PAGE.dividedBy(PAUSE); !settled.isEmpty(); pauses--) {
			boolean isLast = pauses == 0 || written.isOver();
			this.browser.lend(LetterSource.of(queue), (scanner, letters) -> {
				journal.read(scanner, this.browser.settings().timeout());
				return journal;
			});
			settled.forEach((record, state) -> outcomes.put(record,
					RecordOutcome.of(state, journal.eventsOf(record), journal.problem())));
			if (isLast
					|| outcomes.values().stream().noneMatch((outcome) -> outcome.kind() == RecordOutcome.Kind.UNKNOWN)
					|| !hasOtherWriters(queue)) {
				break;
			}
			queue.time().sleep(PAUSE);
		}
		return outcomes;
	}

	private boolean hasOtherWriters(Queue queue) {
		return this.reports.of(queue).fresh().size() > 1;
	}

}
