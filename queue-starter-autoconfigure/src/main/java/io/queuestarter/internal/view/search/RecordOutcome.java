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
 * Whether the work for a record was done. It claims only what the journal or a dead
 * letter shows.
 *
 * @param kind the answer
 * @param text the same in words
 * @param events what the journal has on the record
 */
public record RecordOutcome(Kind kind, String text, List<RecordEvent> events) {

	/** Of each record that is not settled. */
	public static final RecordOutcome UNFINISHED = new RecordOutcome(Kind.UNFINISHED, Kind.UNFINISHED.text, List.of());

	/**
	 * Outcomes that one event decides. If a record was delivered twice, the first of
	 * these counts.
	 */
	private static final List<Kind> DECIDED = List.of(Kind.PROCESSED, Kind.DUPLICATE, Kind.SKIPPED, Kind.RECOVERED,
			Kind.FILTERED, Kind.OTHER_LANE);

	/**
	 * Judges a settled record.
	 * @param problem why events may be missing, or {@code null}
	 */
	static RecordOutcome of(RecordStatus.State state, Set<RecordEvent> found, @Nullable String problem) {
		List<RecordEvent> events = found.stream()
			.sorted(Comparator
				.comparing((RecordEvent event) -> Objects.requireNonNullElse(event.at(),
						(event.kind().compareTo(RecordEvent.Kind.MERGED) < 0) ? Instant.MIN : Instant.MAX))
				.thenComparing(RecordEvent::kind))
			.toList();
		Kind kind = (state != RecordStatus.State.DEAD_LETTERED) ? kindOf(events) : Kind.DEAD_LETTERED;
		String text = (kind != Kind.UNKNOWN) ? kind.text : whyUnknown(state, events, problem);
		if (kind == Kind.DEAD_LETTERED && has(events, RecordEvent.Kind.PROCESSED)) {
			text += " But its handler has also succeeded, so a retry would process it twice.";
		}
		else if (has(events, RecordEvent.Kind.LATE)) {
			text += " At least one attempt returned without an error after it was cancelled, so it may have had its effect.";
		}
		if (problem != null && kind != Kind.UNKNOWN && !has(events, RecordEvent.Kind.PROCESSED)) {
			text += " A success may be missing here. " + problem;
		}
		return new RecordOutcome(kind, text, events);
	}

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
		// A purge that was not committed leaves its letter to the next merge.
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

		/** It waits for an operator. */
		DEAD_LETTERED("Its dead letter is unresolved."),

		/** Given up as a dead letter. */
		PURGED("It was dead-lettered, and an operator purged it. If a crash has cut a merge short before that, it may have been processed."),

		/** Given up while it waited or ran. */
		SKIPPED("An operator skipped it. An attempt before that may have done a part of its work."),

		/** Left to the error handler of an adopted listener. */
		RECOVERED("It failed, and the recoverer of the listener's error handler took it."),

		/** Unwanted by the application. */
		FILTERED("A filter or interceptor dropped it before its handler."),

		/** Stopped by the inbox. */
		DUPLICATE("Its handler was not called, because the inbox already had its id."),

		/** Meant for another deployment. */
		OTHER_LANE("It was skipped or forwarded, because this group does not serve its lane."),

		/** The evidence is gone. */
		UNKNOWN("The queue is past it, but nothing shows that its handler succeeded.");

		private final String text;

		Kind(String text) {
			this.text = text;
		}

	}

}
