package io.queuestarter.internal.engine.ledger;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.ledger.AckedSetCodec.Encoded;
import io.queuestarter.testkit.Seeds;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Properties of the codec that hold for random sets, ledgers and texts.
 */
class AckedSetCodecRandomTests {

	/** One for all, so that what an earlier text left in its buffers would show. */
	private final AckedSetCodec codec = new AckedSetCodec();

	@Test
	void randomSetsComeBack() {
		SplittableRandom random = Seeds.random("AckedSetCodecRandomTests");
		for (int round = 0; round < 3_000; round++) {
			long watermark = random.nextLong(1L << random.nextInt(1, 62));

			OffsetRanges settled = randomRanges(random, watermark, 10_000);
			assertComesBack(watermark, settled);
		}
	}

	@Test
	void whatDoesNotFitIsCutOffAtTheFarEndAndFlagged() {
		SplittableRandom random = Seeds.random("AckedSetCodecRandomTests");
		int truncated = 0;
		for (int round = 0; round < 500; round++) {
			long watermark = random.nextLong(1L << 40);
			OffsetRanges settled = randomRanges(random, watermark, 200_000);

			Encoded encoded = encode(watermark, settled);

			assertThat(encoded.text()).hasSizeLessThanOrEqualTo(AckedSetCodec.MAX_LENGTH);
			OffsetRanges decoded = decode(watermark, encoded.text()).orElseThrow();
			assertThat(encoded.truncated()).isEqualTo(!decoded.equals(settled));
			assertThat(decoded).isEqualTo(upTo(settled, decoded.last(decoded.size() - 1)));
			truncated += encoded.truncated() ? 1 : 0;
		}
		assertThat(truncated).isPositive();
	}

	@Test
	void equalSetsHaveEqualTexts() {
		SplittableRandom random = Seeds.random("AckedSetCodecRandomTests");
		OffsetRanges settled = randomRanges(random, 100, 10_000);
		String text = encode(100, settled).text();

		OffsetRanges decoded = decode(100, text).orElseThrow();

		assertThat(encode(100, decoded).text()).isEqualTo(text);
	}

	@Test
	void damagedTextIsNeverAnotherSet() {
		SplittableRandom random = Seeds.random("AckedSetCodecRandomTests");
		int refused = 0;
		for (int round = 0; round < 20_000; round++) {
			long watermark = random.nextLong(1L << 40);
			OffsetRanges settled = randomRanges(random, watermark, 500);
			String text = encode(watermark, settled).text();

			String damaged = damage(random, text);

			// What has become empty is as good as no metadata.
			decode(watermark, damaged).ifPresent((decoded) -> assertThat(decoded).isIn(settled, OffsetRanges.EMPTY));
			refused += decode(watermark, damaged).isEmpty() ? 1 : 0;
		}
		assertThat(refused).isGreaterThan(10_000);
	}

	@Test
	void randomTextIsNeverASetAndNeverThrows() {
		SplittableRandom random = Seeds.random("AckedSetCodecRandomTests");
		for (int round = 0; round < 50_000; round++) {
			StringBuilder text = new StringBuilder(random.nextBoolean() ? "qs2r" : "qs2b");
			if (random.nextInt(4) == 0) {
				text.setLength(random.nextInt(4));
			}
			text.append((char) random.nextInt(0x21, 0x7F));
			for (int i = random.nextInt(100); i > 0; i--) {
				text.append(random.nextBoolean() ? (char) random.nextInt(0x10000) : (char) random.nextInt(0x80));
			}

			assertThat(decode(random.nextLong(), text.toString())).isEmpty();
		}
	}

	@Test
	void ledgerIsEncodedLikeItsSet() {
		SplittableRandom random = Seeds.random("AckedSetCodecRandomTests");
		for (int round = 0; round < 200; round++) {
			PartitionLedger<String> ledger = new PartitionLedger<>(10_000, 7, ranges(2_000_000, 2_000_003));
			long offset = 7;
			for (int i = random.nextInt(10_000); i > 0; i--) {
				offset += random.nextInt(1, 4);
				long sequence = ledger.append(offset, "");
				if (random.nextInt(3) > 0) {
					ledger.settle(sequence);
				}
			}
			ledger.advance();
			long watermark = ledger.watermark();

			assertThat(this.codec.encode(ledger, watermark + 9, PartitionStamp.NONE, CrashMark.NONE, CopyMark.NONE))
				.isEqualTo(this.codec.encode(watermark, new AckedSet(ledger.settledAboveWatermark(), watermark + 9)));
		}
	}

	@Test
	@Variant(of = "ledgerIsEncodedLikeItsSet")
	void whatALedgerTakesWhileThereIsRoomAlwaysFits() {
		SplittableRandom random = Seeds.random("AckedSetCodecRandomTests");
		for (int round = 0; round < 100; round++) {
			int widest = 1 << random.nextInt(1, 20);
			int longest = 1 << random.nextInt(12);
			PartitionLedger<String> ledger = new PartitionLedger<>(Integer.MAX_VALUE, 0,
					(round % 2 == 0) ? OffsetRanges.EMPTY : randomRanges(random, 100, 20_000));
			List<Long> open = new ArrayList<>();
			for (int records = 0; records < 60_000; records++) {
				if (!this.codec.hasRoomFor(ledger, open.size(), 0)) {
					ledger.settle(open.remove(random.nextInt(open.size())));
					ledger.advance();
					continue;
				}
				long offset = Math.max(ledger.next(), 0) + ((random.nextInt(20) == 0) ? random.nextInt(widest) : 0);
				if (random.nextInt(longest) == 0) {
					open.add(ledger.append(offset, ""));
				}
				else {
					ledger.appendSettled(offset);
				}
				if (records % 500 == 0) {
					assertThat(
							this.codec.encode(ledger, ledger.next(), PartitionStamp.NONE, CrashMark.NONE, CopyMark.NONE)
								.truncated())
						.isFalse();
				}
			}
		}
	}

	private Encoded encode(long watermark, OffsetRanges settled) {
		return this.codec.encode(watermark, new AckedSet(settled, 0));
	}

	private static Optional<OffsetRanges> decode(long watermark, String text) {
		return AckedSetCodec.decode(watermark, text).map(AckedSet::settled);
	}

	private void assertComesBack(long watermark, OffsetRanges settled) {
		Encoded encoded = encode(watermark, settled);

		assertThat(encoded.text()).hasSizeLessThanOrEqualTo(AckedSetCodec.MAX_LENGTH);
		assertThat(encoded.truncated()).isFalse();
		assertThat(decode(watermark, encoded.text())).contains(settled);
	}

	/** At least one range, spread over not much more than {@code span} offsets. */
	private static OffsetRanges randomRanges(SplittableRandom random, long watermark, int span) {
		OffsetRanges.Builder ranges = new OffsetRanges.Builder();
		int longest = 1 << random.nextInt(10);
		int widest = 1 << random.nextInt(10);
		long end = watermark + 1 + random.nextInt(span);
		long offset = watermark + random.nextInt(widest);
		do {
			long last = offset + random.nextInt(longest);
			ranges.add(offset, last);
			offset = last + 2 + random.nextInt(widest);
		}
		while (offset < end);
		return ranges.build();
	}

	private static OffsetRanges upTo(OffsetRanges settled, long last) {
		OffsetRanges.Builder ranges = new OffsetRanges.Builder();
		for (int range = 0; range < settled.size() && settled.first(range) <= last; range++) {
			ranges.add(settled.first(range), Math.min(settled.last(range), last));
		}
		return ranges.build();
	}

	private static String damage(SplittableRandom random, String text) {
		StringBuilder damaged = new StringBuilder(text);
		int at = random.nextInt(text.length());
		switch (random.nextInt(4)) {
			case 0 -> damaged.setCharAt(at, (char) random.nextInt(0x80));
			case 1 -> damaged.setLength(at);
			case 2 -> damaged.deleteCharAt(at);
			default -> damaged.insert(at, (char) random.nextInt(0x21, 0x7F));
		}
		return damaged.toString();
	}

	private static OffsetRanges ranges(long... bounds) {
		return OffsetRangesTests.ranges(bounds);
	}

}
