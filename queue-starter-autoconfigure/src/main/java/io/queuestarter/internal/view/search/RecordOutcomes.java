package io.queuestarter.internal.view.search;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.report.journal.JournalLookup;

/**
 * Looks up how settled records have ended, such as processed or skipped. It reads the
 * journal: the events of all records, which the instances write to the report topic in
 * batches called pages. If an outcome is unknown, it reads again for up to 2.5 seconds,
 * because another instance may not have written its page yet. <em>Thread-safe.</em>
 *
 * @param reports gives access to the journal
 */
public record RecordOutcomes(Reports reports, DeadLetterBrowser browser) {

	/**
	 * A record can be committed before its page is written, which takes up to two
	 * seconds.
	 */
	static final Duration MAX_PAGE_DELAY = Duration.ofMillis(2_500);

	private static final Duration PAUSE = Duration.ofMillis(500);

	/** By how much the clock of a producer may be ahead. */
	private static final Duration CLOCK_SKEW = Duration.ofMinutes(1);

	public Map<Origin, RecordOutcome> of(Queue queue, List<Hit> hits) {
		return of(queue, hits.stream().collect(Collectors.toMap(Hit::origin, (hit) -> hit.status().state())));
	}

	/**
	 * Looks up the outcomes of those records whose state is settled. Waits for the
	 * broker.
	 */
	public Map<Origin, RecordOutcome> of(Queue queue, Map<Origin, RecordStatus.State> states) {
		Map<Origin, RecordStatus.State> settled = new HashMap<>(states);
		settled.values().removeIf((state) -> !state.isSettled());
		Map<Origin, RecordOutcome> outcomes = new HashMap<>();
		JournalLookup journal = this.reports.journal(queue, settled.keySet());
		SingletonSupplier<List<JobView>> silent = SingletonSupplier.of(() -> this.reports.silentMerges(queue));
		Deadline deadline = new Deadline(MAX_PAGE_DELAY, queue.time()::nanoTime);
		for (long pauses = MAX_PAGE_DELAY.dividedBy(PAUSE); !settled.isEmpty(); pauses--) {
			boolean isLast = pauses == 0 || deadline.isOver();
			this.browser.lend(LetterSource.of(queue), (scanner, letters) -> {
				journal.read(scanner, this.browser.settings().timeout());
				return journal;
			});
			settled.forEach((record, state) -> outcomes.put(record, RecordOutcome.of(state,
					withSilentMerges(record, state, journal.eventsOf(record), silent::obtain), journal.problem())));
			if (isLast
					|| outcomes.values().stream().noneMatch((outcome) -> outcome.kind() == RecordOutcome.Kind.UNKNOWN)
					|| !hasOtherWriters(queue)) {
				break;
			}
			queue.time().sleep(PAUSE);
		}
		return outcomes;
	}

	/**
	 * Adds a {@code MERGE_BEGUN} event for each silent merge that has reserved the
	 * record. A merge is silent if its instance stopped reporting before the end. A crash
	 * loses the last second of the journal, but a letter is passed on only after its
	 * reservation is stored.
	 */
	static Set<RecordEvent> withSilentMerges(Origin record, RecordStatus.State state, Set<RecordEvent> found,
			Supplier<List<JobView>> silent) {
		if (state != RecordStatus.State.DEAD_LETTERED && found.stream().allMatch((event) -> event.at() == null)) {
			return found;
		}
		Set<RecordEvent> events = new HashSet<>(found);
		for (JobView job : silent.get()) {
			if (found.stream().noneMatch((event) -> job.id().equals(event.job()))
					&& (hasReserved(job, found) || mayHaveTakenUnreserved(job, record, state, found))) {
				events.add(new RecordEvent(RecordEvent.Kind.MERGE_BEGUN, job.created(), job.by(), job.reason(),
						job.id(), job.target()));
			}
		}
		return events;
	}

	private static boolean hasReserved(JobView job, Set<RecordEvent> found) {
		return found.stream()
			.anyMatch((event) -> event.kind() == RecordEvent.Kind.MERGE_RESERVED && job.created().equals(event.at()));
	}

	/**
	 * Jobs of earlier versions reserve nothing, and report no {@code finished}. Once such
	 * a job runs, it may take any letter that exists and is not yet purged.
	 */
	private static boolean mayHaveTakenUnreserved(JobView job, Origin record, RecordStatus.State state,
			Set<RecordEvent> found) {
		return job.finished() == null && job.started() != null
				&& record.timestamp() < job.created().plus(CLOCK_SKEW).toEpochMilli()
				&& (state == RecordStatus.State.DEAD_LETTERED || found.stream()
					.filter((event) -> event.kind() == RecordEvent.Kind.PURGED)
					.flatMap((event) -> Stream.ofNullable(event.at()))
					.anyMatch(job.created()::isBefore));
	}

	/**
	 * Whether other instances run. If not, waiting is useless, because this instance's
	 * unwritten pages are read from memory.
	 */
	private boolean hasOtherWriters(Queue queue) {
		return this.reports.of(queue).fresh().size() > 1;
	}

}
