package io.queuestarter.internal.engine.ledger;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.stream.LongStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

/**
 * The commit metadata of a partition with deferred keys, whose watermark is 100.
 */
class DeferredKeysTextTests {

	private static final DeferredKey FAILING = new DeferredKey(0x8123456789ABCDEFL, 100, 70_000);

	private static final DeferredKey BUSY = new DeferredKey(42, 90_000, 3);

	private static final PartitionStamp STAMP = PartitionStamp.of("topic", 0);

	private final AckedSetCodec codec = new AckedSetCodec();

	@Test
	void keysAndSettledOffsetsAreReadAsTheyWereWritten() {
		AckedSet set = new AckedSet(scatteredAfter(1_000_000, 3), 1_000_400, List.of(), List.of(FAILING, BUSY));

		AckedSetCodec.Encoded encoded = encode(set);

		assertThat(encoded.truncated()).isFalse();
		assertThat(encoded.text()).as("the stored format")
			.isEqualTo("qs5rVJ_FgeyGvYDA_4qJJ9yDPQKBI0VniavN7wDwogQAAAAAAAAAKqy-BQPoBwHnBwHnBwE");
		assertThat(AckedSetText.read(100, encoded.text()))
			.contains(new AckedSetText(set, STAMP, CrashMark.NONE, List.of()));
	}

	@Test
	void nothingIsLeftOverFromTheTextBefore() {
		encode(new AckedSet(scatteredAfter(5_000, 3), 0, List.of(), List.of(FAILING)));
		AckedSet set = new AckedSet(scatteredAfter(200, 0), 200, List.of(), List.of(FAILING));

		assertThat(AckedSetCodec.decode(100, encode(set).text())).contains(set);
	}

	@Test
	void textWithThePrefixOfEarlierVersionsIsRefused() {
		String text = encode(new AckedSet(scatteredAfter(200, 0), 200, List.of(), List.of(FAILING))).text();

		assertThat(AckedSetText.read(100, text.replace("qs5", "qs2"))).isEmpty();
	}

	@Test
	void recordsWithoutAKeyAreDeferredUnderAPrefixOfTheirOwn() {
		AckedSet set = withDigest(DeferredKey.NO_KEY);

		String text = encode(set).text();

		assertThat(text).startsWith("qs6");
		assertThat(AckedSetCodec.decode(100, text)).contains(set);
		assertThat(AckedSetText.read(100, text.replace("qs6", "qs5"))).isEmpty();
		assertThat(AckedSetText.copiesIn(text)).isEqualTo(CopyMark.NONE);
	}

	/** Up to format 21, any number could be the digest of a key. */
	@Test
	void keyWhoseHashIsTheDigestOfNoKeyDoesNotCoverRecordsWithoutAKey() {
		long digest = DeferredKey.digestOfHash(DeferredKey.NO_KEY);
		byte[] body = Base64.getUrlDecoder().decode(encode(withDigest(DeferredKey.NO_KEY)).text().substring(4));
		ByteBuffer.wrap(body).putInt(new AckedSetCodec.Checksum().of(100, (char) ('b' | 0x100), body, 4, body.length));

		AckedSet read = AckedSetCodec.decode(100, "qs5b" + Base64.getUrlEncoder().withoutPadding().encodeToString(body))
			.orElseThrow();

		assertThat(read.covers(digest, 150)).isTrue();
		assertThat(read.covers(DeferredKey.NO_KEY, 150)).isFalse();
		assertThat(encode(read).text()).as("a reader of qs5 would not find that key").startsWith("qs6");
		assertThat(AckedSetCodec.decode(100, encode(read).text())).contains(read);
	}

	/** Otherwise the records between that offset and the key's would run out of order. */
	@Test
	void keysBeginNoLaterThanTheSettledOffsetsThatDidNotFit() {
		DeferredKey late = new DeferredKey(7, 9_000_000, 1);
		OffsetRanges settled = scatteredAfter(200, 5_000);

		AckedSetCodec.Encoded encoded = encode(new AckedSet(settled, 200, List.of(), List.of(FAILING, late)));

		AckedSet read = AckedSetCodec.decode(100, encoded.text()).orElseThrow();
		long end = read.settled().end();
		assertThat(encoded.truncated()).isTrue();
		assertThat(end).isBetween(1_000_000L, 2_000_000L);
		assertThat(read.settled()).isEqualTo(settled.below(end));
		assertThat(read.deferred()).containsExactly(FAILING, new DeferredKey(7, end, 1));
	}

	/** Nothing would cover the settled records of a key that is left out. */
	@Test
	void keysThatDoNotFitEndTheSettledOffsets() {
		List<DeferredKey> keys = LongStream.range(0, 64)
			.mapToObj((digest) -> new DeferredKey(digest, 100 + digest, 1))
			.toList();
		AckedSet set = new AckedSet(scatteredAfter(200, 0), 200, List.of(), keys);
		this.codec.limitTo(512);

		AckedSetCodec.Encoded encoded = encode(set);

		assertThat(encoded.truncated()).isTrue();
		assertThat(AckedSetCodec.decode(100, encoded.text()))
			.contains(new AckedSet(set.settled().below(136), 200, List.of(), keys.subList(0, 36)));
	}

	@Test
	void markStaysIfNoKeyFits() {
		List<DeferredKey> keys = LongStream.range(0, 64).mapToObj((digest) -> new DeferredKey(digest, 100, 1)).toList();
		this.codec.limitTo(512);

		AckedSetCodec.Encoded encoded = this.codec.encode(100,
				new AckedSet(scatteredAfter(200, 0), 200, List.of(), keys), STAMP, CrashMark.START, CopyMark.NONE);

		assertThat(encoded.truncated()).isTrue();
		assertThat(AckedSetText.read(100, encoded.text())).contains(new AckedSetText(
				new AckedSet(OffsetRanges.EMPTY, 200), PartitionStamp.NONE, CrashMark.START, List.of()));
	}

	@Test
	void keyCoversOnlyItsOwnRecordsFromItsOffsetOn() {
		AckedSet set = new AckedSet(OffsetRanges.EMPTY, 0, List.of(), List.of(FAILING, BUSY));

		assertThat(set.covers(BUSY.digest(), 90_000)).isTrue();
		assertThat(set.covers(BUSY.digest(), 89_999)).isFalse();
		assertThat(set.covers(43, 90_000)).isFalse();
		assertThat(set.recordsInBacklogs()).isEqualTo(70_003);
	}

	@Test
	void keysLeaveLessRoomForSettledOffsets() {
		assertThat(this.codec.bitmapLoad(8 * 3_045)).isEqualTo(1);
		assertThat(this.codec.load(8 * 3_045, 10_000, 0)).isEqualTo(1);
		assertThat(this.codec.load(8 * (3_045 - 10 - 64 * 16), 10_000, 64)).isCloseTo(1, within(1e-9));
	}

	@ParameterizedTest
	@CsvSource({ "4096, 183", "1024, 39", "512, 15", "256, 3", "100, 0" })
	void keysLeaveRoomForTheSmallestWindow(int limit, int keys) {
		this.codec.limitTo(limit);

		assertThat(this.codec.maxKeys()).isEqualTo(keys);
	}

	private static AckedSet withDigest(long digest) {
		return new AckedSet(scatteredAfter(200, 0), 200, List.of(), List.of(FAILING, new DeferredKey(digest, 150, 2)));
	}

	private AckedSetCodec.Encoded encode(AckedSet set) {
		return this.codec.encode(100, set, STAMP, CrashMark.NONE, CopyMark.NONE);
	}

	/** All offsets from the watermark to the front, and then every thousandth. */
	private static OffsetRanges scatteredAfter(long front, int count) {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		settled.add(100, front - 1);
		LongStream.rangeClosed(1, count).forEach((step) -> settled.add(front + 1_000 * step, front + 1_000 * step));
		return settled.build();
	}

}
