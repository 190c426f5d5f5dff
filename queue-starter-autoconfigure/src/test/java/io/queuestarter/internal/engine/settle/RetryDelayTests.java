package io.queuestarter.internal.engine.settle;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.QueueBusyException;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.headers.RetryState;
import io.queuestarter.internal.engine.settle.ManualLane.Option;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * How long a failed record waits for its next attempt, and where.
 */
class RetryDelayTests {

	private ManualLane lane = new ManualLane(250);

	@ParameterizedTest
	@CsvSource({ "PT0S, PT0.1S", "PT7S, PT7S", "PT11M, PT10M" })
	void busyServiceChoosesTheDelayWithinBounds(Duration asked, Duration delay) {
		Attempt attempt = this.lane.start();

		attempt.failed(new QueueBusyException(asked, null));

		assertWaitsInMemory(attempt, delay);
	}

	@ParameterizedTest
	@CsvSource({ "PT0S, PT0.2S", "PT2S, PT2.2S", "PT20S, PT5.1S" })
	void delayForABusyResourceGrowsWithTheTimeSinceTheFirstRefusal(Duration call, Duration delay) {
		Attempt second = this.lane.failAndRetry(this.lane.start(), new RejectedExecutionException());
		this.lane.pass(call);

		second.failed(new RejectedExecutionException());

		assertWaitsInMemory(second, delay);
	}

	@ParameterizedTest
	@CsvSource({ ", PT0.2S", "PT0S, PT0.2S", "PT7S, PT7S", "PT11M, PT10M" })
	void pushEndpointCanOnlyProlongTheBackoff(Duration asked, Duration delay) {
		Attempt second = this.lane.failAndRetry(this.lane.start(), new IOException());
		second.beginRequest().answered(true, asked);

		second.failed(new IOException());

		assertWaitsInMemory(second, delay);
	}

	@Test
	void backoffContinuesInTheSideTopic() {
		Attempt sixth = this.lane.submitCopy(0, 5, Duration.ZERO).attempt();

		sixth.failed(new IOException());

		assertWaitsInMemory(sixth, Duration.ofSeconds(1));
	}

	@Test
	void delayOfAMinuteIsSpentInMemory() {
		Attempt attempt = this.lane.start();

		attempt.retryAfter(Duration.ofMinutes(1));

		assertWaitsInMemory(attempt, Duration.ofMinutes(1));
	}

	@Test
	void longerDelayMovesTheRecordToTheSideTopic() {
		Attempt attempt = this.lane.start();
		long now = this.lane.clock.now().toEpochMilli();

		attempt.retryAfter(Duration.ofSeconds(61));

		assertThat(this.lane.onlyCopy().topic()).isEqualTo("orders-side");
		assertThat(this.lane.onlyCopy().failure().retry()).isEqualTo(new RetryState(1, 0, 0, now, now + 61_001));
		assertThat(attempt.delivery().waitsFor()).isEqualTo(WaitReason.MOVE);
		assertThat(this.lane.timer.delaysNanos()).isEmpty();
	}

	@Test
	void restOfALongDelayIsSpentInMemoryIfTheWriteFails() {
		Attempt attempt = this.lane.start();
		attempt.retryAfter(Duration.ofMinutes(5));
		this.lane.pass(Duration.ofMinutes(1));

		this.lane.copies.remove(0).notWritten();

		assertWaitsInMemory(attempt, Duration.ofMinutes(4));
	}

	@Test
	void longDelayInAnOrderedQueueKeepsTheKey() {
		this.lane = new ManualLane(250, Option.ORDERED);
		Attempt attempt = this.lane.start("key", "a");
		Delivery next = this.lane.submit("key", "a");

		attempt.retryAfter(Duration.ofMinutes(5));

		assertWaitsInMemory(attempt, Duration.ofMinutes(5));
		assertThat(next.isBegun()).isFalse();
	}

	@Test
	void longDelayOfAMergedDeadLetterIsSpentInMemory() {
		Attempt attempt = this.lane.startMerged();

		attempt.retryAfter(Duration.ofMinutes(5));

		assertWaitsInMemory(attempt, Duration.ofMinutes(5));
	}

	@Test
	void recordThatCouldNotStartRunsASecondLater() {
		this.lane.dispatcher.pause(true);
		Delivery delivery = this.lane.submit();

		this.lane.settler.notStarted(delivery, new IllegalStateException());
		this.lane.dispatcher.pause(false);

		assertThat(this.lane.waitOf(delivery)).hasSeconds(1);
		this.lane.pass(Duration.ofSeconds(1));
		assertThat(ManualLane.running(delivery).attempt()).isOne();
	}

	private void assertWaitsInMemory(Attempt attempt, Duration delay) {
		assertThat(this.lane.copies).isEmpty();
		assertThat(this.lane.waitOf(attempt.delivery())).isEqualTo(delay);
		this.lane.pass(delay.minusNanos(1));
		assertThat(attempt.delivery().state()).isEqualTo(DeliveryState.WAITING);
		this.lane.pass(Duration.ofNanos(1));
		assertThat(attempt.delivery().state()).isEqualTo(DeliveryState.IN_FLIGHT);
	}

}
