package io.queuestarter.internal.view.search;

import java.util.Set;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.engine.journal.RecordEvent;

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
	}

}
