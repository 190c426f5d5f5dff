package io.queuestarter.internal.engine.ledger;

import java.time.Instant;
import java.util.List;
import java.util.stream.LongStream;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class PauseMarkTests {

	private static final PartitionStamp STAMP = PartitionStamp.of("trips", 0);

	private static final List<PauseMark> PAUSES = List.of(PauseMark.of("", null),
			PauseMark.of("test", Instant.parse("2030-01-01T00:00:00.100Z")));

	private final AckedSetCodec codec = new AckedSetCodec();

	@Test
	void marksChangeNothingElseInAnyEncoding() {
		List<AckedSet> sets = List.of(AckedSet.EMPTY, new AckedSet(everyOther(3), 50),
				new AckedSet(everyOther(1_000), 42), new AckedSet(everyOther(3), 50, List.of(44L), List.of()),
				new AckedSet(everyOther(3), 50, List.of(), List.of(new DeferredKey(7, 42, 2))));
		for (AckedSet set : sets) {
			for (OwnerMark owner : List.of(CrashMark.NONE, CrashMark.START, EndMark.ORDERLY, new HandoverMark(1, 45))) {
				for (int padding = 0; padding < 4; padding++) {
					CopyMark copies = CopyMark.ofPadding(padding);
					AckedSetCodec.Encoded plain = this.codec.encode(42, set, STAMP, owner, copies);
					AckedSetText before = AckedSetText.read(42, plain.text()).orElseThrow();

					String text = this.codec.withPauses(42, plain, STAMP, PAUSES).text();

					AckedSetText after = AckedSetText.read(42, text).orElseThrow();
					assertThat(before.pauses()).isEmpty();
					assertThat(after.pauses()).isEqualTo(PAUSES);
					assertThat(after.set().settled()).isEqualTo(before.set().settled());
					assertThat(after.set().gapEnds()).isEqualTo(before.set().gapEnds());
					assertThat(after.set().deferred()).isEqualTo(before.set().deferred());
					assertThat(after.mark()).isEqualTo(owner);
					assertThat(after.stamp()).isEqualTo(STAMP);
					assertThat(AckedSetText.copiesIn(text)).isEqualTo(copies);
				}
			}
		}
	}

	@Test
	void bitmapOnlySaysThatThereIsAPause() {
		AckedSet set = new AckedSet(everyOther(10_000), 50);
		CopyMark copies = new CopyMark(true, false);

		String text = this.codec
			.withPauses(42, this.codec.encode(42, set, STAMP, CrashMark.NONE, copies), STAMP, PAUSES)
			.text();

		assertThat(AckedSetText.read(42, text))
			.contains(new AckedSetText(set, STAMP, CrashMark.NONE, List.of(PauseMark.UNSPECIFIED)));
		assertThat(AckedSetText.copiesIn(text)).isEqualTo(copies);
	}

	@Test
	void marksDisplaceNoSettledOffset() {
		for (int halvings = 0; halvings < 12; halvings++) {
			AckedSetCodec.Encoded full = this.codec.encode(42, new AckedSet(everyOther(20_000), 50), STAMP);

			AckedSetCodec.Encoded marked = this.codec.withPauses(42, full, STAMP, PAUSES);

			assertThat(marked).isEqualTo(full);
			this.codec.limitTo(AckedSetCodec.MAX_LENGTH >> (halvings + 1));
		}
	}

	@Test
	void pauseNeverEndsEarly() {
		assertThat(PAUSES.get(1).until()).isEqualTo(Instant.parse("2030-01-01T00:00:01Z"));
		assertThat(PauseMark.of("", Instant.parse("9999-01-01T00:00:00Z")).until()).isNull();
	}

	private static OffsetRanges everyOther(int count) {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		LongStream.rangeClosed(1, count).forEach((number) -> settled.add(42 + 2 * number, 42 + 2 * number));
		return settled.build();
	}

}
