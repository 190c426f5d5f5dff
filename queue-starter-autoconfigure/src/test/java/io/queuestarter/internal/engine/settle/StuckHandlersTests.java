package io.queuestarter.internal.engine.settle;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.CallSends;
import io.queuestarter.internal.engine.settle.ManualLane.Option;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Handlers that ignore their cancellation. One of them may lose its slot, after 5 s.
 */
class StuckHandlersTests {

	private final ManualLane lane = new ManualLane(4, Option.STUCK_HANDLERS, Option.ORDERED);

	private int keys;

	@ParameterizedTest
	@ValueSource(strings = { "timed out", "released", "skipped" })
	void slotIsKeptForTheGracePeriodAndTheKeyUntilTheCallReturnsOrIsSkipped(String cause) {
		Delivery delivery = this.lane.submit("key", "a");
		Attempt attempt = delivery.attempt();
		Delivery next = this.lane.submit("key", "a");
		switch (cause) {
			case "timed out" -> {
				this.lane.timeOut();
				delivery.release();
			}
			case "released" -> delivery.release();
			default -> this.lane.settler.interventions().skip(delivery, "INC-7");
		}

		this.lane.pass(Duration.ofSeconds(5).minusNanos(1));
		assertThat(next.isBegun()).isFalse();
		this.lane.pass(Duration.ofNanos(1));

		assertThat(next.isBegun()).isEqualTo(cause.equals("skipped"));
		assertThat(this.lane.stuckHandlers.leaked()).isOne();
		assertThat(this.lane.stuckHandlers.blockage()).isNull();
		attempt.leaveBatch();
		this.lane.pass(Duration.ZERO);
		assertThat(next.isBegun()).isTrue();
	}

	@Test
	void retryWaitsForTheCallThatHasAskedForIt() {
		Attempt attempt = this.lane.start("key", "a");

		attempt.retryAfter(Duration.ZERO);
		this.lane.pass(Duration.ofSeconds(10));
		assertThat(attempt.delivery().waitsFor()).isEqualTo(WaitReason.CALL);
		attempt.leaveBatch();
		this.lane.dispatcher.release(attempt.hold().slot());

		assertThat(ManualLane.running(attempt.delivery()).attempt()).isEqualTo(2);
	}

	/** The handler acknowledges in a callback of the send, which is never called. */
	@Test
	void sendThatFailsAfterTheTimeoutEndsTheWaitForAnAcknowledgment() {
		Attempt attempt = this.lane.start("key", "a");
		attempt.clock().setMaxTimeout(Duration.ofHours(1));
		CompletableFuture<String> send = new CompletableFuture<>();
		attempt.sends().enter();
		CallSends.track("A send", () -> send).thenRun(attempt::acknowledge);
		attempt.sends().leave();
		attempt.hold().awaitAcknowledgment();
		attempt.sends().then(List.of(attempt), () -> {
		});
		attempt.leaveBatch();
		this.lane.timeOut();
		this.lane.pass(Duration.ofSeconds(90));
		assertThat(attempt.delivery().waitsFor()).isEqualTo(WaitReason.CALL);

		send.completeExceptionally(new IOException("Kafka is down"));
		this.lane.pass(Duration.ZERO);

		assertThat(ManualLane.running(attempt.delivery()).attempt()).isEqualTo(2);
	}

	@Test
	void furtherHandlersKeepTheirSlotsAndAreReported() {
		cancel(3);
		this.lane.pass(Duration.ofSeconds(5));
		Instant since = this.lane.clock.now();
		cancel(1);

		this.lane.pass(Duration.ofSeconds(1));

		assertThat(this.lane.dispatcher.inFlight()).isEqualTo(3);
		assertThat(this.lane.stuckHandlers.blockage()).isEqualTo(new StuckHandlers.Blockage(2, since));
	}

	@Test
	void handlerThatReturnsLetsOneOtherLoseItsSlot() {
		List<Attempt> attempts = cancel(3);
		this.lane.pass(Duration.ofSeconds(5));

		attempts.get(0).leaveBatch();
		this.lane.pass(Duration.ofSeconds(1));
		this.lane.pass(Duration.ofSeconds(1));

		assertThat(this.lane.dispatcher.inFlight()).isOne();
		assertThat(this.lane.stuckHandlers.leaked()).isOne();
	}

	@Test
	void reportEndsWithoutACheckWhenAllHandlersHaveReturned() {
		List<Attempt> attempts = cancel(2);
		this.lane.pass(Duration.ofSeconds(5));

		attempts.forEach(Attempt::leaveBatch);

		assertThat(this.lane.stuckHandlers.blockage()).isNull();
	}

	private List<Attempt> cancel(int count) {
		List<Attempt> attempts = IntStream.range(0, count)
			.mapToObj((number) -> this.lane.start("key", "key-" + this.keys++))
			.toList();
		attempts.forEach((attempt) -> attempt.delivery().release());
		return attempts;
	}

}
