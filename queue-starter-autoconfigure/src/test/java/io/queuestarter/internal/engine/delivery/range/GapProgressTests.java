package io.queuestarter.internal.engine.delivery.range;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.testkit.Seeds;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Gaps in the commit metadata, and what the next owner makes of them.
 */
class GapProgressTests {

	@Test
	void partsLeaveExactlyTheUnsettledOffsets() {
		SplittableRandom random = Seeds.random("partsLeaveExactlyTheUnsettledOffsets");
		for (int round = 0; round < 2_000; round++) {
			OffsetRanges.Builder settled = new OffsetRanges.Builder();
			List<Long> gapEnds = new ArrayList<>();
			long position = 100;
			for (int count = random.nextInt(12); count > 0; count--) {
				long first = position + 1 + random.nextLong(random.nextBoolean() ? 3 : 5_000_000_000L);
				if (random.nextInt(3) == 0) {
					gapEnds.add(first);
				}
				position = first + 1 + random.nextInt(300);
				settled.add(first, position - 1);
			}
			AckedSet set = new AckedSet(settled.build(), 101, gapEnds);

			assertThat(AckedSetCodec.decode(100, new AckedSetCodec().encode(100, set).text())).contains(set);
			long end = position + 5;
			List<Progress.Part> parts = new Progress(100, set, 3).parts();
			assertThat(parts).hasSize(gapEnds.size() + 1);
			assertThat(OffsetRanges.union(parts.stream()
				.map((part) -> part.progress()
					.above()
					.settled()
					.missing(part.progress().watermark(), Math.min(part.end(), end)))
				.toList())).isEqualTo(set.settled().missing(100, end));
		}
	}

	@Test
	void gapIsFoundAgainInACommitWithoutMarks() {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		settled.add(12, 14);
		settled.add(20_000, 20_010);
		settled.add(1_000_000, 1_000_500);

		assertThat(new Progress(10, new AckedSet(settled.build(), 16), 3).withLongGaps().parts())
			.extracting((part) -> part.progress().watermark())
			.containsExactly(10L, 1_000_501L);
	}

}
