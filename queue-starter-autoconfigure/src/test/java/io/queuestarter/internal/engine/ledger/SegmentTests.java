package io.queuestarter.internal.engine.ledger;

import java.util.stream.IntStream;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

class SegmentTests {

	@ParameterizedTest
	@ValueSource(ints = { 0, 63, 64, 255 })
	void settlingARecordSettlesNoOther(int index) {
		Segment<String> segment = new Segment<>();

		segment.settle(index);

		assertThat(IntStream.range(0, Segment.SIZE).filter(segment::isSettled)).containsExactly(index);
	}

}
