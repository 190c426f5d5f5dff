package io.queuestarter.internal.view.search;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.view.report.transport.ReportText;
import io.queuestarter.testkit.Broker;

import static org.assertj.core.api.Assertions.assertThat;

class RecordOutcomeTests {

	@ParameterizedTest
	@CsvSource({ "PURGED, RESOLVED, true", "SKIPPED, PROCESSED, true", "DEAD_LETTERED, DEAD_LETTERED, true",
			"PROCESSED, PROCESSED, false" })
	void onlyASuccessIsCertainWithAPartOfTheJournal(RecordEvent.Kind kind, RecordStatus.State state, boolean warns) {
		RecordOutcome outcome = RecordOutcome.of(state, Set.of(new RecordEvent(kind, null, null, null, "j1", null)),
				"A page is damaged.");
		assertThat(outcome.kind().name()).isEqualTo(kind.name());
		assertThat(outcome.text().contains("A page is damaged.")).isEqualTo(warns);
		assertThat(outcome.mayHaveRun()).isEqualTo(warns);
	}

	@ParameterizedTest
	@CsvSource(textBlock = """
			PURGED:2,                          PURGED,         false, 1, purged it.
			MERGE_BEGUN:1 PURGED:2,            PURGED,         true,  2, cut short.
			PURGED:1 MERGE_BEGUN:2,            PURGED,         true,  2, cut short.
			MERGE_BEGUN:1 MERGED:1 PURGED:2,   PURGED,         false, 2, purged it.
			MERGE_BEGUN:1 REPLAYED:1 PURGED:2, PURGED,         false, 2, purged it.
			MERGE_BEGUN:1 MERGED:2 PURGED:3,   PURGED,         true,  3, cut short.
			MERGE_BEGUN:1 PROCESSED,           PROCESSED,      false, 2, cut short.
			MERGE_BEGUN:1,                     UNKNOWN,        true,  1, cut short.
			MERGE_RESERVED:1 PURGED:2,         PURGED,         false, 1, purged it.
			MERGE_BEGUN:1 MERGE_WITHDRAWN:1 PURGED:2, PURGED,  false, 1, purged it.
			MERGE_BEGUN:1 MERGE_WITHDRAWN:2 PURGED:3, PURGED,  true,  2, cut short.
			LATE SKIPPED,                      SKIPPED,        true,  2, its effect.
			FILTERED,                          FILTERED,       false, 1, before its handler.
			ATTEMPTED FILTERED,                FILTERED,       true,  1, then dropped the record.
			DEAD_LETTERED MERGED:1 FILTERED,   FILTERED,       true,  3, then dropped the record.
			ATTEMPTED RECOVERED,               RECOVERED,      false, 1, took the record.
			BATCH_FAILED PURGED:1,             PURGED,         true,  2, processed before that.
			PARTLY_COMMITTED PURGED:1,         PURGED,         true,  2, may be missing.
			UNACKNOWLEDGED FILTERED,           UNACKNOWLEDGED, true,  2, may have been processed.
			UNACKNOWLEDGED RECOVERED,          RECOVERED,      true,  2, its effect.
			UNACKNOWLEDGED ACKNOWLEDGED,       PROCESSED,      false, 2, succeeded.
			""")
	void tellsWhetherTheHandlerMayHaveRun(String events, RecordOutcome.Kind kind, boolean mayHaveRun, int shown,
			String end) {
		RecordOutcome outcome = RecordOutcome.of(RecordStatus.State.SETTLED,
				Stream.of(events.split(" ")).map(RecordOutcomeTests::event).collect(Collectors.toSet()), null);

		assertThat(outcome.kind()).isEqualTo(kind);
		assertThat(outcome.mayHaveRun()).isEqualTo(mayHaveRun);
		assertThat(outcome.events()).hasSize(shown);
		assertThat(outcome.text()).endsWith(end);
	}

	/** A report without {@code finished} is from an earlier version. */
	@ParameterizedTest
	@CsvSource(textBlock = """
			started finished, DEAD_LETTERED,                      false
			started finished, MERGE_RESERVED:1,                   true
			finished,         MERGE_RESERVED:1,                   true
			started finished, MERGE_RESERVED:2,                   false
			started finished, MERGE_RESERVED:1 MERGE_WITHDRAWN:1, false
			started finished, MERGE_RESERVED:1 MERGED:1,          false
			started,          DEAD_LETTERED,                      true
			'',               DEAD_LETTERED,                      false
			""")
	void mergeThatHasDiedCastsDoubtOnlyOnLettersThatItMayHaveTaken(String reported, String events, boolean mayHaveRun) {
		JobView job = ReportText.read(Broker.bytes("""
				id=1
				queue=billing
				action=MERGE
				status=PENDING
				target=handler
				instance=7@billing
				created=1970-01-01T00:00:01Z
				""" + (reported.contains("started") ? "started=1970-01-01T00:00:02Z\n" : "")
				+ (reported.contains("finished") ? "finished=0" : "")), JobView.class);
		Set<RecordEvent> found = RecordOutcomes.withSilentMerges(new Origin("trips", 0, 7, 1_000),
				RecordStatus.State.DEAD_LETTERED,
				Stream.of(events.split(" ")).map(RecordOutcomeTests::event).collect(Collectors.toSet()),
				() -> List.of(job));

		assertThat(RecordOutcome.of(RecordStatus.State.DEAD_LETTERED, found, null).mayHaveRun()).isEqualTo(mayHaveRun);
	}

	/** The number of a job follows the colon. */
	private static RecordEvent event(String text) {
		String[] parts = text.split(":");
		RecordEvent.Kind kind = RecordEvent.Kind.valueOf(parts[0]);
		if (kind == RecordEvent.Kind.MERGE_RESERVED) {
			return new RecordEvent(kind, Instant.ofEpochSecond(Long.parseLong(parts[1])), null, null, null, null);
		}
		return (parts.length > 1)
				? new RecordEvent(kind, Instant.ofEpochSecond(Long.parseLong(parts[1])), "ana", null, parts[1],
						(kind != RecordEvent.Kind.PURGED) ? "handler" : null)
				: new RecordEvent(kind, null, null, null, null, null);
	}

}
