package io.queuestarter.troubles;

import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import io.queuestarter.testkit.Effort;

/** A plain listener is the floor: passing trouble costs a queue no good record. */
@Tag("slow")
class FloorTests {

	static Stream<Row> rows() {
		return Effort.HAS_VARIANTS ? Rows.all() : Rows.OF_EACH_RUN.stream();
	}

	@ParameterizedTest
	@MethodSource("rows")
	void queueFinishesNoFewerRecordsThanAPlainListener(Row row) throws Exception {
		Floor.check(row);
	}

}
