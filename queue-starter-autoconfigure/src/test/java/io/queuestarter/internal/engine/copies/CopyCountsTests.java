package io.queuestarter.internal.engine.copies;

import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.engine.copies.Destination.Kind;
import io.queuestarter.internal.engine.journal.RecordEvent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

/**
 * What meters and the journal learn about copies.
 */
class CopyCountsTests {

	private final CopyRig rig = new CopyRig();

	@Test
	void copiesCountAsPendingUntilTheyAreAcknowledged() {
		CopyCounts counts = this.rig.writer().counts();
		this.rig.deadLetter();
		this.rig.publish(this.rig.poll(), CopyRig.NACK, CopyRig.SIDE);
		this.rig.publish(this.rig.poll(), Failure.NONE, CopyRig.LANE);
		this.rig.publish(this.rig.poll(), Failure.NONE, CopyRig.SCHEDULE);
		this.rig.publish(this.rig.poll(), Failure.DUE_NOW, CopyRig.SIDE);
		assertThat(counts.waiting()).isEqualTo(3);
		assertThat(counts.moving()).isEqualTo(2);
		assertThat(counts.published()).isZero();

		IntStream.range(0, 5).forEach(this.rig::acknowledge);

		assertThat(counts.waiting()).isZero();
		assertThat(counts.moving()).isZero();
		assertThat(counts.published()).isOne();
		assertThat(counts.copied(Kind.SIDE)).isEqualTo(2);
	}

	@ParameterizedTest
	@CsvSource({ "DEAD_LETTER, NACK, DEAD_LETTERED, java.lang.IllegalStateException",
			"DEAD_LETTER, OPERATOR, DEAD_LETTERED,", "DEAD_LETTER, FOREIGN_LANE, DEAD_LETTERED,",
			"FORWARD, FOREIGN_LANE, OTHER_LANE," })
	void journalHasTheOutcomeOfARecordThatLeftTheQueue(Kind kind, DeadLetterReason reason, RecordEvent.Kind outcome,
			@Nullable String cause) {
		this.rig.move(this.rig.poll(), 5);
		this.rig.publish(this.rig.poll(), new Failure(reason, 1, CopyRig.NACK.error()), new Destination(kind, "other"));

		this.rig.acknowledge(0);
		this.rig.acknowledge(1);

		assertThat(this.rig.writer().journal().take())
			.extracting((block) -> block.key().kind(), (block) -> block.key().cause())
			.containsExactly(tuple(outcome, cause));
	}

}
