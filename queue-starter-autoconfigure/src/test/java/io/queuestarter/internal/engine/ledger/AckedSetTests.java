package io.queuestarter.internal.engine.ledger;

import java.util.List;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class AckedSetTests {

	@Test
	void belowDropsSettledOffsetsStartedOffsetsAndGapsFromTheLimitOn() {
		AckedSet set = new AckedSet(OffsetRangesTests.ranges(10, 12, 20, 25), 26, List.of(10L, 20L));

		assertThat(set.below(20)).isEqualTo(new AckedSet(OffsetRangesTests.ranges(10, 12), 20, List.of(10L)));
		assertThat(set.below(30)).isEqualTo(set);
	}

}
