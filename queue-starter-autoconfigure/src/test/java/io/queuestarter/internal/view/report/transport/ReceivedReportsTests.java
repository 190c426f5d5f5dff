package io.queuestarter.internal.view.report.transport;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.view.report.status.Sample;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A {@link ReceivedReports} stays small whatever the report topic holds.
 */
class ReceivedReportsTests {

	private final ReceivedReports board = new ReceivedReports(TimeSource.SYSTEM);

	private final Instant minute = Instant.now().truncatedTo(ChronoUnit.MINUTES).minusSeconds(60);

	@Test
	void samplesOfTheFutureOrBetweenStepsDisplaceNothing() {
		this.board.add("own", sample(this.minute));

		for (int number = 1; number < 100_000; number++) {
			this.board.add("other", sample(this.minute.plusSeconds(3_600 + 10L * number)));
			this.board.add("other", sample(this.minute.plusNanos(number)));
		}

		assertThat(this.board.history(true)).containsExactly(sample(this.minute));
	}

	@Test
	void manyInstancesShortenTheHistory() {
		for (int number = 0; number < 100_000; number++) {
			this.board.add("run" + number % 500, sample(this.minute.minusSeconds(10L * (199 - number / 500))));
		}

		assertThat(this.board.history(true)).hasSize(180).allMatch((sample) -> sample.backlog() == 500);
	}

	@ParameterizedTest
	@CsvSource({ "1, 1100, 1000", "100000, 40, 16" })
	void statusesAreLimitedInNumberAndSize(int length, int written, int kept) {
		byte[] status = ReportText.write(ReportTextTests.status("x".repeat(length)));

		for (int run = 0; run < written; run++) {
			this.board.add(new ReportKey(ReportKey.Kind.STATUS, "billing", "billing", "run" + run, ""), status,
					Instant.MAX);
		}

		assertThat(this.board.reports().size()).isEqualTo(kept);
		QueueApp.eventually().until(() -> !this.board.reports().get(0).age().isZero());
	}

	private static Sample sample(Instant time) {
		return new Sample(time, 0, 0, 0, 1, 0, 0, List.of());
	}

}
