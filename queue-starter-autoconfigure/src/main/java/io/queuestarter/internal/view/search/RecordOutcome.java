package io.queuestarter.internal.view.search;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.engine.journal.RecordEvent;

/**
 * Answers an operator's question whether the work for a record was done. A commit does
 * not show that, so the answer is derived from the journal, which stores events such as
 * "processed" or "skipped" for each record. The outcome claims only what the journal or a
 * dead letter proves, and is unknown otherwise.
 *
 * @param kind the answer
 * @param text the answer in words, with any warnings
 * @param events the record's events in the journal
 * @param mayHaveRun whether the handler may have had its effect, although the kind is not
 * a success
 */
public record RecordOutcome(Kind kind, String text, List<RecordEvent> events, boolean mayHaveRun) {

	/** The outcome of every record that is not settled. */
	public static final RecordOutcome UNFINISHED = new RecordOutcome(Kind.UNFINISHED, Kind.UNFINISHED.text, List.of(),
			false);

	/**
	 * Outcomes that follow from one event of the same name. If a record was delivered
	 * twice and has several such events, the first in this list counts.
	 */
	private static final List<Kind> DECIDED = List.of(Kind.PROCESSED, Kind.DUPLICATE, Kind.SKIPPED, Kind.RECOVERED,
			Kind.UNACKNOWLEDGED, Kind.SUPERSEDED, Kind.TOO_OLD, Kind.FILTERED, Kind.OTHER_LANE);

	/** Events after which the handler's work may be done. */
	private static final Set<RecordEvent.Kind> POSSIBLE_EFFECTS = Set.of(RecordEvent.Kind.PROCESSED,
			RecordEvent.Kind.LATE, RecordEvent.Kind.MAY_HAVE_RUN, RecordEvent.Kind.UNACKNOWLEDGED,
			RecordEvent.Kind.BATCH_FAILED, RecordEvent.Kind.PARTLY_COMMITTED, RecordEvent.Kind.MERGE_BEGUN);

	/**
	 * Events that prove an attempt. If a filtered or superseded record has one, only a
	 * later attempt was left out.
	 */
	private static final Set<RecordEvent.Kind> ATTEMPTS = Set.of(RecordEvent.Kind.ATTEMPTED, RecordEvent.Kind.LATE,
			RecordEvent.Kind.BATCH_FAILED, RecordEvent.Kind.DEAD_LETTERED);

	/** Events that only decide how others are read. */
	private static final Set<RecordEvent.Kind> NOT_SHOWN = Set.of(RecordEvent.Kind.ATTEMPTED,
			RecordEvent.Kind.MERGE_RESERVED, RecordEvent.Kind.MERGE_WITHDRAWN);

	/** Events that say how a begun merge has ended for the record. */
	private static final Set<RecordEvent.Kind> MERGE_RESULTS = Set.of(RecordEvent.Kind.MERGED,
			RecordEvent.Kind.REPLAYED, RecordEvent.Kind.MERGE_WITHDRAWN);

	/**
	 * Judges a settled record. Unless it has succeeded, it "may have run" if an event
	 * shows a possible effect, if events may be missing, or if no event decides the
	 * outcome.
	 * @param problem why events may be missing, or {@code null}
	 */
	static RecordOutcome of(RecordStatus.State state, Set<RecordEvent> found, @Nullable String problem) {
		List<RecordEvent> events = shown(found);
		List<RecordEvent> results = events.stream()
			.filter((event) -> event.kind() != RecordEvent.Kind.MERGE_BEGUN)
			.toList();
		Kind kind = (state != RecordStatus.State.DEAD_LETTERED) ? kindOf(results) : Kind.DEAD_LETTERED;
		String text = (kind != Kind.UNKNOWN) ? kind.text : whyUnknown(state, results, problem);
		boolean ranBefore = (kind == Kind.FILTERED || kind == Kind.SUPERSEDED)
				&& found.stream().map(RecordEvent::kind).anyMatch(ATTEMPTS::contains);
		if (ranBefore) {
			text = "An earlier attempt ran, and may have had its effect. "
					+ ((kind == Kind.FILTERED) ? "A filter or interceptor then dropped the record." : kind.text);
		}
		boolean isInDoubt = ranBefore || problem != null || kind == Kind.UNKNOWN
				|| events.stream().map(RecordEvent::kind).anyMatch(POSSIBLE_EFFECTS::contains);
		return new RecordOutcome(kind, text + warnings(kind, events, problem), events,
				isInDoubt && kind != Kind.PROCESSED && kind != Kind.MERGED);
	}

	/**
	 * The events that matter to an operator, in their order. Only the actions of
	 * operators have a time, so the other events go first or last according to their
	 * kind.
	 */
	private static List<RecordEvent> shown(Set<RecordEvent> found) {
		return found.stream()
			.filter((event) -> !NOT_SHOWN.contains(event.kind()))
			.filter((event) -> event.kind() != RecordEvent.Kind.MERGE_BEGUN || !hasResult(event, found))
			.map((event) -> (event.kind() != RecordEvent.Kind.ACKNOWLEDGED) ? event
					: new RecordEvent(RecordEvent.Kind.PROCESSED, null, null, null, null, null))
			.distinct()
			.sorted(Comparator
				.comparing((RecordEvent event) -> Objects.requireNonNullElse(event.at(),
						(event.kind().compareTo(RecordEvent.Kind.MERGED) < 0) ? Instant.MIN : Instant.MAX))
				.thenComparing(RecordEvent::kind))
			.toList();
	}

	private static boolean hasResult(RecordEvent begun, Set<RecordEvent> found) {
		return found.stream()
			.filter((event) -> Objects.equals(event.job(), begun.job()))
			.anyMatch((event) -> MERGE_RESULTS.contains(event.kind()));
	}

	private static String warnings(Kind kind, List<RecordEvent> events, @Nullable String problem) {
		boolean hasSucceeded = has(events, RecordEvent.Kind.PROCESSED);
		String text = "";
		if (kind == Kind.DEAD_LETTERED && hasSucceeded) {
			text += " But its handler has also succeeded, so a retry would process it twice.";
		}
		else if (has(events, RecordEvent.Kind.LATE)) {
			text += " At least one attempt went on after it was cancelled, so it may have had its effect.";
		}
		if (!hasSucceeded && has(events, RecordEvent.Kind.MAY_HAVE_RUN)) {
			text += " It may have run before a crash or rebalance.";
		}
		if (!hasSucceeded && has(events, RecordEvent.Kind.BATCH_FAILED)) {
			text += " Its batch failed, and this record may have been processed before that.";
		}
		if (!hasSucceeded && kind != Kind.UNACKNOWLEDGED && has(events, RecordEvent.Kind.UNACKNOWLEDGED)) {
			text += " One call of its listener returned without acknowledging it, and may have had its effect.";
		}
		if (has(events, RecordEvent.Kind.PARTLY_COMMITTED)) {
			text += " Its database work is committed, but its sends or other work after that commit may be missing.";
		}
		if (has(events, RecordEvent.Kind.MERGE_BEGUN)) {
			text += " A merge may have reached the record, and has left no result: it still runs, or was cut short.";
		}
		if (problem != null && kind != Kind.UNKNOWN && !hasSucceeded) {
			text += " A success may be missing here. " + problem;
		}
		return text;
	}

	/**
	 * Derives the outcome of a record without an unresolved dead letter. An event has a
	 * target only if it comes from a merge or replay, so a success with such an event is
	 * {@code MERGED}. A merge to the handler without a success proves nothing.
	 */
	private static Kind kindOf(List<RecordEvent> events) {
		List<String> targets = events.stream().flatMap((event) -> Stream.ofNullable(event.target())).toList();
		for (Kind kind : DECIDED) {
			if (has(events, RecordEvent.Kind.valueOf(kind.name()))) {
				return (kind == Kind.PROCESSED && !targets.isEmpty()) ? Kind.MERGED : kind;
			}
		}
		if (targets.stream().anyMatch((target) -> !target.equals(JobTarget.HANDLER.toString()))) {
			return Kind.SENT;
		}
		// Only the last job counts, because a purge that was not committed leaves its
		// dead letter to the next merge.
		boolean isPurgedLast = events.stream()
			.filter((event) -> event.job() != null)
			.reduce((first, later) -> later)
			.filter((last) -> last.kind() == RecordEvent.Kind.PURGED)
			.isPresent();
		return isPurgedLast ? Kind.PURGED : Kind.UNKNOWN;
	}

	private static String whyUnknown(RecordStatus.State state, List<RecordEvent> events, @Nullable String problem) {
		String more = (problem != null) ? " " + problem : "";
		if (events.stream().anyMatch((event) -> event.target() != null)) {
			return "Its dead letter was merged, but nothing shows that its handler then succeeded." + more;
		}
		if (state == RecordStatus.State.RESOLVED) {
			return "Its dead letter was merged or purged, but nothing shows which." + more;
		}
		if (has(events, RecordEvent.Kind.DEAD_LETTERED)) {
			return "It was dead-lettered. Its dead letter was not found, and nothing shows a merge." + more;
		}
		return Kind.UNKNOWN.text + ((problem != null) ? more
				: " That is usual after a week, for records of an earlier version, and for the last seconds before a crash. Otherwise, the group's offsets may have been set past it.");
	}

	private static boolean has(List<RecordEvent> events, RecordEvent.Kind kind) {
		return events.stream().anyMatch((event) -> event.kind() == kind);
	}

	/** How a record has ended. */
	public enum Kind {

		/** It waits or runs. */
		UNFINISHED("It is not finished."),

		/** Processed without an operator. */
		PROCESSED("Its handler succeeded."),

		/** Processed after a merge or replay. */
		MERGED("It was dead-lettered and merged, and then its handler succeeded."),

		/** Merged to a topic. */
		SENT("Its dead letter was merged to a topic. The new record there has its own outcome."),

		/** Its dead letter waits for an operator. */
		DEAD_LETTERED("Its dead letter is unresolved."),

		/** An operator discarded its dead letter. */
		PURGED("It was dead-lettered, and an operator purged it."),

		/** An operator skipped it while it waited or ran. */
		SKIPPED("An operator skipped it. An attempt before that may have done a part of its work."),

		/**
		 * Taken by the error handler of a plain {@code @KafkaListener} that runs as a
		 * queue.
		 */
		RECOVERED("Its listener failed, and an error handler or recoverer took the record."),

		/**
		 * A plain {@code @KafkaListener} that runs as a queue returned without
		 * acknowledging it.
		 */
		UNACKNOWLEDGED(
				"Its listener returned without an error, but did not acknowledge it. It may have been processed."),

		/** Dropped by the application's filter or interceptor. */
		FILTERED("A filter or interceptor dropped it before its handler."),

		/** Dropped because of {@code max-age}. */
		TOO_OLD("It was skipped, because it was older than max-age. An attempt before that may have done a part of its work."),

		/** Replaced by a newer record of its key, with {@code ordering = "latest"}. */
		SUPERSEDED("A newer record of its key superseded it while it waited. That record has its own outcome."),

		/** Stopped by the inbox. */
		DUPLICATE("Its handler was not called, because the inbox already had its id."),

		/** Meant for another deployment. */
		OTHER_LANE("It was skipped or forwarded, because this group does not serve its lane."),

		/** The journal has no event that decides the outcome. */
		UNKNOWN("The queue is past it, but nothing shows that its handler succeeded.");

		private final String text;

		Kind(String text) {
			this.text = text;
		}

	}

}
