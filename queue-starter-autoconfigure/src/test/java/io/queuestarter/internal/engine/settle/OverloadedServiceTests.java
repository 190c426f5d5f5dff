package io.queuestarter.internal.engine.settle;

import java.time.Duration;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which failures lower the limit after a service's calls have slowed from 1 s to 20 s.
 */
class OverloadedServiceTests {

	private final ManualLane lane = new ManualLane(250);

	@BeforeEach
	void slowDown() {
		callFor(Duration.ofSeconds(1)).ack();
		callFor(Duration.ofSeconds(20)).ack();
	}

	@Test
	void tenthTimeoutInARowUsesUpNoAttempt() {
		this.lane.start(9);
		this.lane.pass(Duration.ofMillis(1));
		Delivery atItsLastAttempt = this.lane.submitCopy(2, 0, Duration.ZERO);

		this.lane.pass(Duration.ofSeconds(30).minusMillis(1));
		assertThat(this.lane.dispatcher.limit()).isEqualTo(241);
		this.lane.pass(Duration.ofMillis(1));

		assertThat(atItsLastAttempt.failures().lastDecision()).isEqualTo("not counted: the service is overloaded");
		assertThat(this.lane.copies).isEmpty();
	}

	@ParameterizedTest
	@CsvSource({ "PT20S, 249", "PT15S, 250" })
	void anyExceptionLowersTheLimitIfItComesAsLateAsTheSlowestSuccess(Duration call, int limit) {
		callFor(call).failed(new IllegalStateException());

		assertThat(this.lane.dispatcher.limit()).isEqualTo(limit);
	}

	@Test
	void rejectedAndUnreadableRecordsKeepTheLimit() {
		callFor(Duration.ofSeconds(20)).reject("declined");
		callFor(Duration.ofSeconds(20)).failed(ManualLane.unreadable());

		assertThat(this.lane.dispatcher.limit()).isEqualTo(250);
	}

	@Test
	void cancelledCallLowersTheLimitBecauseTheServiceMayStillWorkOnIt() {
		this.lane.submit().release();

		assertThat(this.lane.dispatcher.limit()).isEqualTo(249);
	}

	private Attempt callFor(Duration time) {
		Attempt attempt = this.lane.start();
		this.lane.pass(time);
		return attempt;
	}

}
