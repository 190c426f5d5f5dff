package io.queuestarter.internal.engine.delivery.range;

import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.ledger.AckedSet;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Compares {@link UnacknowledgedOffsets} with a set.
 */
class UnacknowledgedOffsetsTests {

	@Test
	void acknowledgementCoversItsOffsetAndAllBelow() {
		UnacknowledgedOffsets offsets = new UnacknowledgedOffsets();
		LongStream.of(10, 12, 13, 14).forEach(offsets::add);

		offsets.acknowledge(12);
		assertThat(offsets.first()).isEqualTo(13);
		offsets.acknowledge(14);
		assertThat(offsets.first()).isEqualTo(Long.MAX_VALUE);
	}

	@Test
	void settledOffsetsBetweenUpTo500RunsAreCommitted() {
		UnacknowledgedOffsets offsets = new UnacknowledgedOffsets();
		Progress progress = new Progress(2_001, AckedSet.EMPTY, 0);

		for (long first = 0; first < 2_000; first += 4) {
			LongStream.of(first + 1, first, first + 2).forEach(offsets::add);
		}
		assertThat(offsets.excludeFrom(progress).above().settled().size()).isEqualTo(500);
		offsets.add(2_000);
		assertThat(offsets.excludeFrom(progress).above().settled().size()).isEqualTo(499);
	}

	@ParameterizedTest
	@ValueSource(ints = { 10, 200, 5_000 })
	void commitLeavesOutTheUnacknowledgedOffsetsAndOthersOnlyIfThereAreTooMany(int records) {
		Random random = new Random(records);
		UnacknowledgedOffsets offsets = new UnacknowledgedOffsets();
		TreeSet<Long> model = new TreeSet<>();
		for (int round = 0; round < 50; round++) {
			random.longs(random.nextInt(records / 2), 0, records).filter(model::add).forEach(offsets::add);
			long acknowledged = random.nextInt(records);
			offsets.acknowledge(acknowledged);
			model.headSet(acknowledged, true).clear();

			Progress commit = offsets.excludeFrom(new Progress(records, AckedSet.EMPTY, 0));

			Set<Long> again = LongStream.range(commit.watermark(), records)
				.filter((offset) -> !commit.above().settled().contains(offset))
				.boxed()
				.collect(Collectors.toSet());
			assertThat(model).allMatch(again::contains);
			if (records < 1_000) {
				assertThat(again).isEqualTo(model);
			}
		}
	}

}
