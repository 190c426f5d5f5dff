package io.queuestarter.internal.engine.ledger;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The commit metadata that names deferred tenants and lanes.
 */
class DeferredPartiesTextTests {

	private static final long WATERMARK = 1_000;

	private static final long FRONT = 2_000_000;

	@Test
	void storedTextKeepsItsMeaning() {
		OffsetRanges.Builder dense = new OffsetRanges.Builder();
		LongStream.range(0, 40).forEach((number) -> dense.add(5_001 + 2 * number, 5_001 + 2 * number));
		AckedSet set = progress(List.of(
				new DeferredKey(-7, WATERMARK, 50_000,
						new DeferredKey.Party(List.of("kunde-ä"), OffsetRanges.EMPTY.missing(1_010, 1_900), 4_000,
								false)),
				new DeferredKey(8, 5_000, 3,
						new DeferredKey.Party(List.of("lane", "tenant"), dense.build(), Long.MAX_VALUE)),
				new DeferredKey(9, 6_000, 0,
						new DeferredKey.Party(List.of("lane", "tenant"), OffsetRanges.EMPTY, Long.MAX_VALUE))));
		String text = "qs7bcKvgtpiBepiBegP_________-QDQhgMLAQhrdW5kZS3DpLgXCvoGAAAAAAAAAAigHwNVAgRsYW5lBnRlbmFudAFVVVVVVVVVVVVVAAAAAAAAAAmIJwAA";

		assertThat(encode(set, AckedSetCodec.MAX_LENGTH).text()).isEqualTo(text);
		assertThat(AckedSetCodec.decode(WATERMARK, text)).contains(set);
		assertThat(AckedSetCodec.decode(WATERMARK, text.replace("qs7", "qs5"))).isEmpty();
	}

	@Test
	@Variant(of = "storedTextKeepsItsMeaning")
	void textThatDoesNotFitCallsNoUnfinishedRecordFinished() {
		int truncated = 0;
		for (int seed = 0; seed < 200; seed++) {
			SplittableRandom random = new SplittableRandom(seed);
			AckedSet set = progress(
					IntStream.range(0, 1 + random.nextInt(40)).mapToObj((digest) -> draw(digest, random)).toList());
			int limit = List.of(64, 512, 1024, 4096).get(seed % 4);
			AckedSetCodec.Encoded encoded = encode(set, limit);
			AckedSet read = AckedSetCodec.decode(WATERMARK, encoded.text()).orElseThrow();

			assertThat(encoded.text().length()).isLessThanOrEqualTo(limit);
			assertThat(read.equals(set)).as("seed %d", seed).isEqualTo(!encoded.truncated());
			for (DeferredKey key : set.deferred()) {
				assertThat(LongStream.range(key.from(), key.from() + 500)
					.filter((offset) -> key.covers(offset) && read.settled().contains(offset)
							&& !read.covers(key.digest(), offset)))
					.as("seed %d", seed)
					.isEmpty();
			}
			truncated += encoded.truncated() ? 1 : 0;
		}
		assertThat(truncated).isBetween(50, 180);
	}

	@Test
	void storedTextOfAnOrderedSourceKeepsItsMeaning() {
		AckedSet set = progress(List.of(new DeferredKey(DeferredKey.NO_KEY, 1_500, 7),
				new DeferredKey(-7, WATERMARK, 50_000,
						new DeferredKey.Party(List.of("tenant"), OffsetRanges.EMPTY.missing(1_010, 1_900),
								Long.MAX_VALUE, true)),
				new DeferredKey(8, 5_000, 3), new DeferredKey(9, 6_000, 0,
						new DeferredKey.Party(List.of("tenant"), OffsetRanges.EMPTY, 7_000, true))));
		String text = "qs8b8SukKpiBepiBegSAAAAAAAAAAPQDBwD_________-QDQhgMBCQEGdGVuYW50CvoGAAAAAAAAAAigHwMAAAAAAAAAAAmIJwABAvAu";

		assertThat(encode(set, AckedSetCodec.MAX_LENGTH).text()).isEqualTo(text);
		assertThat(AckedSetCodec.decode(WATERMARK, text)).contains(set);
		assertThat(AckedSetCodec.decode(WATERMARK, text.replace("qs8", "qs7"))).isEmpty();
	}

	@Test
	void orderedTextThatDoesNotFitReopensAllOffsetsFromOneOn() {
		OffsetRanges.Builder scattered = new OffsetRanges.Builder();
		LongStream.range(1, 2_000)
			.forEach((number) -> scattered.add(WATERMARK + 300 * number, WATERMARK + 300 * number));
		DeferredKey party = new DeferredKey(1, WATERMARK, 9,
				new DeferredKey.Party(List.of("tenant"), scattered.build(), Long.MAX_VALUE, true));
		AckedSet set = progress(List.of(party, new DeferredKey(2, FRONT - 5, 3)));

		AckedSet read = AckedSetCodec.decode(WATERMARK, encode(set, AckedSetCodec.MAX_LENGTH).text()).orElseThrow();

		assertThat(read.settled().end()).isBetween(WATERMARK + 300 * 400, WATERMARK + 300 * 2_000);
		assertThat(read.deferred()).isEqualTo(set.below(read.settled().end()).deferred());
	}

	private static DeferredKey draw(int digest, SplittableRandom random) {
		long from = (digest == 0) ? WATERMARK : WATERMARK + random.nextInt(100_000);
		OffsetRanges.Builder finished = new OffsetRanges.Builder();
		int spread = random.nextBoolean() ? 3 : 300;
		long position = from;
		for (int left = random.nextInt((random.nextInt(10) != 0) ? 20 : 3_000); left > 0; left--) {
			long first = position + 1 + random.nextInt(spread);
			position = first + 1 + random.nextInt(spread);
			finished.add(first, position - 1);
		}
		return new DeferredKey(digest, from, random.nextInt(1_000_000),
				new DeferredKey.Party(List.of("tenant" + random.nextInt(2)), finished.build(),
						random.nextBoolean() ? FRONT : Long.MAX_VALUE));
	}

	private static AckedSet progress(List<DeferredKey> parties) {
		return new AckedSet(OffsetRanges.EMPTY.missing(WATERMARK, FRONT), FRONT, List.of(), parties);
	}

	private static AckedSetCodec.Encoded encode(AckedSet set, int limit) {
		AckedSetCodec codec = new AckedSetCodec();
		codec.limitTo(limit);
		return codec.encode(WATERMARK, set, PartitionStamp.NONE, CrashMark.NONE, CopyMark.NONE);
	}

}
