package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.settle.ManualLane.Option;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Calls on real threads, in simulated time. The lane may release one slot of a handler
 * that ignores its interrupt.
 */
class PostponedInterruptTests {

	private final CompletableFuture<Boolean> end = new CompletableFuture<>();

	private final List<Thread> threads = new ArrayList<>();

	private ManualLane lane = new ManualLane(4, Option.STUCK_HANDLERS, Option.ORDERED, Option.NO_PAUSES);

	@AfterEach
	void endCalls() throws InterruptedException {
		this.end.complete(true);
		for (Thread thread : this.threads) {
			thread.join();
		}
	}

	@Test
	void orderedCallIsInterruptedFiveMinutesAfterItsTimeout() {
		Call call = start(Thread.ofVirtual(), "a");

		this.lane.timeOut();
		this.lane.pass(Duration.ofMinutes(5).minusNanos(1));
		assertThat(call.attempt.isCancelled()).isTrue();
		assertThat(call.attempt.cancellation().isInterruptPostponed()).isTrue();
		assertThat(call.interrupted).isNotDone();
		assertThat(call.attempt.delivery().waitsFor()).isEqualTo(WaitReason.CALL);

		this.lane.pass(Duration.ofNanos(1));
		call.assertInterrupted();
	}

	@ParameterizedTest
	@CsvSource({ "true, false", "false, true", "false, false" })
	void otherCallsAreInterruptedAtOnce(boolean isOrdered, boolean isVirtual) {
		if (!isOrdered) {
			this.lane = new ManualLane(4, Option.STUCK_HANDLERS);
		}
		Call call = start(isVirtual ? Thread.ofVirtual() : Thread.ofPlatform(), "a");

		this.lane.timeOut();

		call.assertInterrupted();
	}

	@Test
	void eachSlotIsFreedAfterTheGracePeriod() {
		IntStream.range(0, 4).forEach((key) -> start(Thread.ofVirtual(), "key-" + key));
		this.lane.timeOut();

		this.lane.pass(Duration.ofSeconds(5));

		assertThat(this.lane.dispatcher.inFlight()).isZero();
		assertThat(this.lane.stuckHandlers.blockage()).isNull();
		assertThat(this.lane.stuckHandlers.heldKeys()).hasSize(4);
	}

	@Test
	void postponedCallsLeaveTheMaximumToThoseThatIgnoreTheirInterrupt() {
		start(Thread.ofVirtual(), "postponed");
		start(Thread.ofPlatform(), "ignoring");
		start(Thread.ofPlatform(), "one too many");

		this.lane.timeOut();
		this.lane.pass(Duration.ofSeconds(5));

		assertThat(this.lane.stuckHandlers.leaked()).isEqualTo(2);
		assertThat(this.lane.stuckHandlers.blockage().slots()).isOne();
	}

	@Test
	void cancelledCallThatReturnsNormallyRunsAgain() throws InterruptedException {
		Call call = start(Thread.ofVirtual(), "a");
		this.lane.timeOut();
		this.lane.pass(Duration.ofSeconds(10));

		endCalls();
		this.lane.pass(Duration.ZERO);

		assertThat(ManualLane.running(call.attempt.delivery()).attempt()).isEqualTo(2);
	}

	@ParameterizedTest
	@ValueSource(strings = { "retry", "skip", "dead-letter", "skip later", "dead-letter later", "close later" })
	void operatorInterruptsAtOnce(String action) {
		Call call = start(Thread.ofVirtual(), "a");
		Call other = start(Thread.ofVirtual(), "b");
		Delivery delivery = call.attempt.delivery();
		RecordInterventions interventions = this.lane.settler.interventions();
		if (action.endsWith("later")) {
			this.lane.timeOut();
		}

		switch (action.replace(" later", "")) {
			case "retry" -> interventions.retry(delivery, "INC-7");
			case "skip" -> interventions.skip(delivery, "INC-7");
			case "close" -> this.lane.stuckHandlers.close();
			default -> interventions.deadLetter(delivery, this.lane.routes.deadLetter(delivery), "INC-7");
		}

		call.assertInterrupted();
		assertThat(other.attempt.cancellation().isInterruptPostponed())
			.isEqualTo(action.endsWith("later") && !action.startsWith("close"));
	}

	/** The call goes on until the test ends it. */
	private Call start(Thread.Builder threads, String key) {
		Attempt attempt = this.lane.start("key", key);
		CompletableFuture<Boolean> entered = new CompletableFuture<>();
		CompletableFuture<Boolean> interrupted = new CompletableFuture<>();
		Thread thread = threads.start(() -> {
			attempt.enter();
			entered.complete(true);
			while (!this.end.isDone()) {
				try {
					this.end.get();
				}
				catch (InterruptedException | ExecutionException ex) {
					interrupted.complete(true);
				}
			}
			attempt.handled();
			attempt.leave();
		});
		this.threads.add(thread);
		entered.orTimeout(1, TimeUnit.MINUTES).join();
		return new Call(attempt, interrupted);
	}

	private record Call(Attempt attempt, CompletableFuture<Boolean> interrupted) {

		void assertInterrupted() {
			assertThat(this.interrupted).succeedsWithin(Duration.ofMinutes(1));
		}

	}

}
