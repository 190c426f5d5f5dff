package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.SharedCall;
import io.queuestarter.internal.engine.settle.ManualLane.Copy;
import io.queuestarter.internal.engine.settle.ManualLane.Option;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * When timeouts count as a partial outage, in which they use up no attempts.
 */
class HangingServiceTests {

	private static final String AS_OUTAGE = "counted as an outage: many records time out";

	private ManualLane lane = new ManualLane(250);

	@Test
	void eighthTimeoutCountsAsAnOutage() {
		assertThat(hangEight(null)).extracting(Delivery::lastDecision).containsOnlyOnce(AS_OUTAGE);
	}

	@Test
	void timeoutsOfATenantAreCountedSeparately() {
		assertThat(hangEight("acme")).extracting(Delivery::lastDecision).containsOnlyOnce(AS_OUTAGE);
		assertThat(isInOutage("other")).isFalse();
	}

	@ParameterizedTest
	@NullSource
	@ValueSource(strings = "acme")
	void outageEndsWhenARecordThatTimedOutSucceeds(String tenant) {
		Delivery delivery = hangEight(tenant).get(0);
		this.lane.pass(Duration.ofMillis(100));

		ManualLane.running(delivery).ack();

		assertThat(isInOutage(tenant)).isFalse();
	}

	@ParameterizedTest
	@NullSource
	@ValueSource(strings = "acme")
	void outageLastsAsLongAsRetriesTimeOut(String tenant) {
		hangEight(tenant);

		for (int i = 0; i < 4; i++) {
			this.lane.pass(Duration.ofMinutes(5));
			this.lane.timeOut();
		}

		assertThat(this.lane.copies).isEmpty();
		assertThat(isInOutage(tenant)).isTrue();
		this.lane.clock.advance(Duration.ofMinutes(11));
		assertThat(isInOutage(tenant)).isFalse();
	}

	@ParameterizedTest
	@CsvSource({ "processed, false", "filtered, true", "unreadable, true", "released, true", "moved, true",
			"timed out in a batch, true" })
	void onlyAnsweredCallsShowARecovery(String result, boolean lasts) {
		hangEight(null).forEach(Delivery::release);
		List<Attempt> attempts = this.lane.start(41);
		this.lane.pass(Duration.ofSeconds(15));

		for (Attempt attempt : attempts) {
			Delivery delivery = attempt.delivery();
			switch (result) {
				case "processed" -> attempt.ack();
				case "filtered" -> attempt.filtered();
				case "unreadable" -> attempt.failed(ManualLane.unreadable());
				case "released" -> delivery.release();
				case "moved" -> this.lane.settler.interventions().moveAside(delivery, this.lane.routes.side(delivery));
				default -> attempt.enterBatch(() -> {
				}, new SharedCall());
			}
		}
		this.lane.timeOut();

		assertOutageLasts(lasts);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void outageLastsWhileRecordsWaitForAHangingKey(boolean waits) {
		this.lane = new ManualLane(250, Option.ORDERED);
		hangEight(null);
		if (waits) {
			this.lane.submit("key", "k0");
		}
		this.lane.pass(Duration.ofMillis(100));
		this.lane.timeOut();

		for (int i = 0; i < 41; i++) {
			this.lane.start("key", "healthy").ack();
		}

		assertOutageLasts(waits);
	}

	@ParameterizedTest
	@CsvSource({ "0, 1, true", "1, 0, false" })
	void copiesCountOnlyIfTheyHaveFailedInAnOutage(int faults, int outages, boolean isOutage) {
		for (int i = 0; i < 8; i++) {
			this.lane.submitCopy(faults, outages, Duration.ZERO);
		}

		this.lane.timeOut();

		assertThat(isInOutage(null)).isEqualTo(isOutage);
	}

	@Test
	void firstTimeoutCountsAfterAnotherFailure() {
		this.lane.start(8).forEach((attempt) -> attempt.failed(new IllegalStateException()));
		this.lane.pass(Duration.ofMillis(100));

		this.lane.timeOut();

		assertThat(isInOutage(null)).isTrue();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void orderedKeysThatHangAgainAfterADeadLetterShowAnOutage(boolean isOrdered) {
		this.lane = isOrdered ? new ManualLane(250, Option.ORDERED) : new ManualLane(250);
		List.of("a", "b").forEach((key) -> this.lane.start("key", key));
		for (int i = 0; i < 3; i++) {
			this.lane.pass(Duration.ofSeconds(1));
			this.lane.timeOut();
		}
		this.lane.copies.forEach(Copy::written);

		List.of("a", "b").forEach((key) -> this.lane.start("key", key));
		this.lane.timeOut();

		assertThat(isInOutage(null)).isEqualTo(isOrdered);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void fourTimeoutsOfATenantAtItsLimitAreEnough(boolean isOldestFirst) {
		this.lane = new ManualLane(250, Option.TENANTS);
		List<Attempt> attempts = new ArrayList<>(this.lane.start(4, "tenant", "acme"));
		if (!isOldestFirst) {
			Collections.reverse(attempts);
		}
		for (int i = 0; i < 4; i++) {
			attempts.get(i).setMaxTimeout(Duration.ofHours(1));
			attempts.get(i).extend(Duration.ofSeconds(30 * (i + 1)));
		}

		for (Attempt attempt : attempts) {
			assertThat(isInOutage("acme")).isFalse();
			this.lane.dispatcher.limit("acme", this.lane.dispatcher.inFlight("acme"));
			this.lane.timeOut();
			attempt.delivery().release();
		}

		assertThat(isInOutage("acme")).isTrue();
	}

	/** A tenant's records are so far apart that the lane as a whole has few timeouts. */
	private List<Delivery> hangEight(@Nullable String tenant) {
		if (tenant != null) {
			this.lane = new ManualLane(250, Option.TENANTS);
		}
		List<Delivery> hanging = new ArrayList<>();
		for (int i = 0; i < 8; i++) {
			hanging.add(this.lane.submit("key", "k" + i, "tenant", tenant));
			this.lane.start((tenant != null) ? 10 : 0, "tenant", "other").forEach(Attempt::ack);
		}
		this.lane.timeOut();
		return hanging;
	}

	/** An outage ends one and a half timeouts after a recovery was noticed. */
	private void assertOutageLasts(boolean lasts) {
		assertThat(isInOutage(null)).isTrue();
		this.lane.clock.advance(Duration.ofSeconds(46));
		assertThat(isInOutage(null)).isEqualTo(lasts);
	}

	private boolean isInOutage(@Nullable String tenant) {
		return this.lane.circuit().partialOutage().affects(tenant);
	}

}
