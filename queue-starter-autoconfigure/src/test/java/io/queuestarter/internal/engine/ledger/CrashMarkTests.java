package io.queuestarter.internal.engine.ledger;

import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import io.queuestarter.internal.engine.ledger.CrashMark.Step;

import static org.assertj.core.api.Assertions.assertThat;

class CrashMarkTests {

	private static final PartitionStamp STAMP = new PartitionStamp(Integer.MAX_VALUE);

	private final PartitionLedger<String> ledger = new PartitionLedger<>(100, 52, OffsetRanges.EMPTY);

	static Stream<CrashMark> marks() {
		return Stream.of(CrashMark.NONE, CrashMark.START, new CrashMark(Step.START, 0), new CrashMark(Step.REPEAT, 2),
				new CrashMark(Step.SINGLE, 3), new CrashMark(Step.SINGLE, 3, 52), new CrashMark(Step.ALONE, 4, 9_000));
	}

	@ParameterizedTest
	@MethodSource("marks")
	void markIsReadWithAndWithoutSettledOffsets(CrashMark mark) {
		assertThat(read(encode(52, mark)).mark()).isEqualTo(mark);

		settleSecondRecord();

		AckedSetText text = read(encode(54, mark));
		assertThat(text.mark()).isEqualTo(mark);
		assertThat(text.stamp()).isEqualTo(STAMP);
		assertThat(text.set()).isEqualTo(read(encode(54, CrashMark.NONE)).set());
	}

	/** Earlier versions read numbers of up to ten bytes, with or without padding. */
	@Test
	void markOfAnOrderlyEndNamesNoOffset() {
		String text = new AckedSetCodec()
			.encode(0, AckedSet.EMPTY, PartitionStamp.of("trips", 0), EndMark.ORDERLY, CopyMark.NONE)
			.text();

		assertThat(AckedSetText.read(0, text))
			.contains(new AckedSetText(AckedSet.EMPTY, PartitionStamp.NONE, EndMark.ORDERLY, List.of()));
	}

	@Test
	void markOfEveryStartOnlyPadsTheFirstNumber() {
		settleSecondRecord();

		String marked = encode(54, CrashMark.START);

		assertThat(marked).startsWith("qs2b");
		assertThat(Base64.getUrlDecoder().decode(marked.substring(4))).hasSize(4 + 10 + 1);
	}

	@Test
	void textOfVersion6StaysTheSame() {
		settleSecondRecord();

		assertThat(encode(54, new CrashMark(Step.ALONE, 4, 52))).isEqualTo("qs2BwHdVb4KAgID8____PwQEAQI");
	}

	@Test
	void eachCrashMakesTheNextOwnerOneStepMoreCareful() {
		assertThat(Stream.iterate(CrashMark.NONE, CrashMark::next).limit(4)).containsExactly(CrashMark.NONE,
				CrashMark.START, new CrashMark(Step.REPEAT, 2), new CrashMark(Step.SINGLE, 3));
	}

	@ParameterizedTest
	@EnumSource(names = { "SINGLE", "ALONE" })
	void crashInTheLastStepsCountsOnlyIfARecordWasRunning(Step step) {
		assertThat(new CrashMark(step, 3).next()).isEqualTo(new CrashMark(step, 3));
		assertThat(new CrashMark(step, 3, 0).next()).isEqualTo(new CrashMark(Step.ALONE, 4, 0));
	}

	private void settleSecondRecord() {
		this.ledger.append(52, "open");
		this.ledger.settle(this.ledger.append(53, "settled"));
	}

	private String encode(long begun, CrashMark mark) {
		return new AckedSetCodec().encode(this.ledger, begun, STAMP, mark, CopyMark.NONE).text();
	}

	private static AckedSetText read(String text) {
		return AckedSetText.read(52, text).orElseThrow();
	}

}
