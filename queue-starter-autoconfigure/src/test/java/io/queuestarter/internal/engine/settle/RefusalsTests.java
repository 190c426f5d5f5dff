package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueueBusyException;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.settle.ManualLane.Option;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which records are slowed or paused if a service or resource is busy.
 */
class RefusalsTests {

	private static final Exception BUSY = new QueueBusyException(Duration.ofSeconds(1), null);

	private static final Exception FULL = new RejectedExecutionException();

	private ManualLane lane = new ManualLane(100, Option.TENANTS);

	@ParameterizedTest
	@CsvSource({ "true, 70", "false, 99" })
	void serviceLowersTheLimitByThirtyPercentAndAResourceByOne(boolean isService, int limit) {
		this.lane = new ManualLane(100);

		this.lane.start(100).get(0).failed(isService ? BUSY : FULL);

		assertThat(this.lane.dispatcher.limit()).isEqualTo(limit);
	}

	@ParameterizedTest
	@CsvSource({ "acme,", ", visa", "acme, visa" })
	void onlyTheRefusedTenantOrKeyIsSlowed(String tenant, String provider) {
		refuse("tenant", tenant, "provider", provider);

		assertThat(startedOfTen("tenant", tenant, "provider", provider)).isEqualTo(7);
		assertThat(startedOfTen("tenant", "other", "provider", (tenant != null) ? provider : "amex")).isEqualTo(10);
	}

	@Test
	void refusalThatCountsAsAnOutageStillSlowsOnlyItsTenant() {
		this.lane.failAndRetry(this.lane.start("tenant", "acme"), new QueueBusyException(Duration.ofMinutes(10), null))
			.failed(BUSY);

		assertThat(startedOfTen("tenant", "acme")).isEqualTo(7);
		assertThat(this.lane.dispatcher.limit()).isEqualTo(100);
	}

	@Test
	void tenTenantsSlowTheLane() {
		assertLaneIsSlowedAtTenant(10);
	}

	@Test
	void tenTenantsOfAKeySlowThatKey() {
		for (int i = 0; i < 10; i++) {
			refuse("tenant", "t" + i, "provider", "visa");
		}

		assertThat(startedOfTen("tenant", "other", "provider", "visa")).isEqualTo(7);
		assertThat(this.lane.dispatcher.limit()).isEqualTo(100);
	}

	@Test
	void onlyASuccessStartsTheCountOfTenantsAgain() {
		refuse("tenant", "before");
		this.lane.start("tenant", "other").ack();
		refuse("tenant", "after");
		this.lane.start("tenant", "other").reject("declined");

		assertLaneIsSlowedAtTenant(9);
	}

	@Test
	void refusalIsForgottenAfterAMinute() {
		refuse("tenant", "old");
		this.lane.pass(Duration.ofSeconds(30));
		refuse("tenant", "recent");
		this.lane.pass(Duration.ofSeconds(30));

		assertLaneIsSlowedAtTenant(9);
	}

	@Test
	void tenantThatIsAlwaysRefusedSaysNothingAboutOthers() {
		this.lane.start(49, "tenant", "acme").forEach((attempt) -> attempt.failed(BUSY));
		this.lane.start("tenant", "other").ack();
		refuse("tenant", "acme");

		assertLaneIsSlowedAtTenant(10);
	}

	@Test
	void atMostAThousandTenantsGetALimitOfTheirOwn() {
		for (int i = 0; i < 1_000; i++) {
			refuse("tenant", "known" + i);
			if (i % 9 == 0) {
				this.lane.start("tenant", "other").ack();
			}
		}
		refuse("tenant", "known0");

		assertLaneIsSlowedAtTenant(1);
	}

	@ParameterizedTest
	@ValueSource(strings = { "processed", "filtered", "failed" })
	void recordThatWaitsForTheLimitOfItsKeyStartsWhenAnotherEnds(String result) {
		refuse("provider", "visa");
		Attempt attempt = this.lane.start(7, "provider", "visa").get(0);
		Delivery waiting = this.lane.submit("provider", "visa");
		assertThat(waiting.waitsFor()).isEqualTo(WaitReason.TENANT);

		switch (result) {
			case "processed" -> attempt.ack();
			case "filtered" -> attempt.filtered();
			default -> attempt.failed(new IllegalStateException());
		}

		assertThat(waiting.state()).isEqualTo(DeliveryState.IN_FLIGHT);
	}

	@Test
	void pauseOfAKeyRestoresTheLimitOfTheLane() {
		List<Attempt> attempts = this.lane.start(51, "provider", "visa");
		refuse();
		this.lane.pass(Duration.ZERO);
		assertThat(this.lane.dispatcher.limit()).isLessThan(100);

		attempts.forEach((attempt) -> attempt.failed(BUSY));
		this.lane.pass(Duration.ZERO);

		assertThat(attempts.get(0).circuit().isPaused()).isTrue();
		assertThat(this.lane.dispatcher.limit()).isEqualTo(100);
	}

	@Test
	void fiftyRefusalsOfOneTenantDoNotPause() {
		this.lane.start(50, "tenant", "acme").forEach((attempt) -> attempt.failed(BUSY));

		assertThat(this.lane.circuit().isPaused()).isFalse();
	}

	@Test
	void fiftyRefusalsOfOneRecordDoNotPause() {
		Attempt attempt = this.lane.start();
		for (int i = 0; i < 50; i++) {
			attempt = this.lane.failAndRetry(attempt, BUSY);
		}

		assertThat(this.lane.circuit().isPaused()).isFalse();
	}

	@ParameterizedTest
	@CsvSource({ ", 1, true", ", 100, false", "visa, 1, true", "visa, 100, false" })
	void resourcePausesOnlyIfItRefusesRecordsThatRunAlone(String provider, int slots, boolean pauses) {
		this.lane = new ManualLane(slots);
		List<Delivery> records = IntStream.range(0, 50)
			.mapToObj((index) -> this.lane.submit("provider", provider))
			.toList();

		records.forEach((delivery) -> ManualLane.running(delivery).failed(FULL));

		assertThat(records.get(0).attempt().circuit().isPaused()).isEqualTo(pauses);
	}

	/** The record is released, so that its retry takes no slot. */
	private void refuse(String... headers) {
		Attempt attempt = this.lane.start(headers);
		attempt.failed(BUSY);
		attempt.delivery().release();
	}

	private long startedOfTen(String... headers) {
		return IntStream.range(0, 10).filter((index) -> this.lane.submit(headers).isBegun()).count();
	}

	private void assertLaneIsSlowedAtTenant(int count) {
		for (int i = 0; i < count; i++) {
			assertThat(this.lane.dispatcher.limit()).isEqualTo(100);
			refuse("tenant", "t" + i);
		}
		assertThat(this.lane.dispatcher.limit()).isLessThan(100);
	}

}
