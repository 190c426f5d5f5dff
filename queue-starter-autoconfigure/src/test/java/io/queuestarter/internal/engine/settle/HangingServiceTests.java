package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The queue's own timeout counts as an outage.
 */
class HangingServiceTests {

	private final ManualLane lane = new ManualLane(250);

	@Test
	void recordThatHangsAloneIsRetriedForAnHour() {
		Delivery delivery = this.lane.submit();

		hangFor(59);
		assertThat(delivery.failures().lastDecision()).isEqualTo("counted as an outage");
		assertThat(this.lane.copies).isEmpty();

		hangFor(2);
		assertThat(this.lane.copies).hasSize(1);
	}

	@Test
	void severalRecordsThatHangPauseAQuietQueueAfterThatHour() {
		this.lane.start(3);

		hangFor(70);

		assertThat(this.lane.copies).isEmpty();
		assertThat(this.lane.circuit().isPaused()).isTrue();
	}

	@ParameterizedTest
	@ValueSource(ints = { 7, 8 })
	void operatorsHearOfEightRecordsThatHang(int count) {
		List<Attempt> attempts = this.lane.start(count);
		this.lane.timeOut();
		this.lane.pass(Duration.ofSeconds(1));
		assertThat(this.lane.parkedRecords.limits().hanging().manyHangSince() != null).isEqualTo(count == 8);

		ManualLane.running(attempts.getFirst().delivery()).ack();
		this.lane.pass(Duration.ofSeconds(1));

		assertThat(this.lane.parkedRecords.limits().hanging().manyHangSince()).isNull();
	}

	private void hangFor(int minutes) {
		for (int minute = 0; minute < minutes; minute++) {
			this.lane.timeOut();
			this.lane.pass(Duration.ofSeconds(30));
		}
	}

}
