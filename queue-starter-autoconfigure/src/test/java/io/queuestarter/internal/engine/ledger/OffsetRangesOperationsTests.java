package io.queuestarter.internal.engine.ledger;

import java.util.BitSet;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Compares the operations on all sets of the offsets 0 to 5 with those on the bits of a
 * number.
 */
class OffsetRangesOperationsTests {

	private static final int OFFSETS = 6;

	private static final int SETS = 1 << OFFSETS;

	@Test
	void unionHasTheOffsetsOfEitherSet() {
		for (int left = 0; left < SETS; left++) {
			for (int right = 0; right < SETS; right++) {
				assertThat(OffsetRanges.union(List.of(setOf(left), setOf(right)))).isEqualTo(setOf(left | right));
			}
		}
	}

	@Test
	void unionTakesAnyNumberOfSets() {
		assertThat(OffsetRanges.union(List.of())).isEqualTo(OffsetRanges.EMPTY);
		assertThat(OffsetRanges.union(List.of(setOf(0b10000), setOf(0b1), setOf(0b100)))).isEqualTo(setOf(0b10101));
	}

	@Test
	void betweenAndMissingDivideTheOffsetsOfASpan() {
		forEachSetAndOffset((bits, from) -> {
			for (int end = from; end <= OFFSETS; end++) {
				int span = (1 << end) - (1 << from);
				assertThat(setOf(bits).between(from, end)).isEqualTo(setOf(span & bits));
				assertThat(setOf(bits).missing(from, end)).isEqualTo(setOf(span & ~bits));
			}
		});
	}

	@Test
	void belowExcludesItsLimit() {
		forEachSetAndOffset(
				(bits, limit) -> assertThat(setOf(bits).below(limit)).isEqualTo(setOf(bits % (1 << limit))));
	}

	@Test
	void nextMissingSkipsOnlyOffsetsOfTheSet() {
		forEachSetAndOffset(
				(bits, from) -> assertThat(setOf(bits).nextMissing(from)).isEqualTo(bitSet(bits).nextClearBit(from)));
	}

	@Test
	void endFollowsTheHighestOffset() {
		for (int bits = 0; bits < SETS; bits++) {
			assertThat(setOf(bits).end()).isEqualTo(bitSet(bits).length());
		}
	}

	@Test
	void differentSetsHaveDifferentHashes() {
		assertThat(IntStream.range(0, SETS).map((bits) -> setOf(bits).hashCode())).doesNotHaveDuplicates();
	}

	private static void forEachSetAndOffset(BiConsumer<Integer, Integer> check) {
		for (int bits = 0; bits < SETS; bits++) {
			for (int offset = 0; offset <= OFFSETS; offset++) {
				check.accept(bits, offset);
			}
		}
	}

	private static OffsetRanges setOf(int bits) {
		OffsetRanges.Builder set = new OffsetRanges.Builder();
		bitSet(bits).stream().forEach((offset) -> set.add(offset, offset));
		return set.build();
	}

	private static BitSet bitSet(int bits) {
		return BitSet.valueOf(new long[] { bits });
	}

}
