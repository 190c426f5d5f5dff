package io.queuestarter.internal.engine.settle;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueRetryException;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.settle.ManualLane.Option;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What the log says about a failure, and about the next step.
 */
class FailureLogTests {

	private final LogLines lines = LogLines.of("io.queuestarter.failures", Level.WARN).withoutEarlierThreads();

	private ManualLane lane = new ManualLane(250);

	@AfterEach
	void close() {
		this.lines.close();
	}

	@Test
	void deadLetterNamesItsTopicAndReason() {
		this.lane.start().failed(ManualLane.unreadable());

		assertThat(onlyLine()).contains("orders-0@0 attempt 1 failed with ")
			.endsWith("it will be dead-lettered to 'orders-dlq' (it cannot be read)");
	}

	@Test
	void missingDeadLetterTopicIsNamed() {
		this.lane = new ManualLane(1, Option.NO_DEAD_LETTERS);

		this.lane.start().reject("declined");

		assertThat(onlyLine()).endsWith("next attempt in 100 ms (not dead-lettered: dlq.enabled is false)");
	}

	@Test
	void failureOfAWholeBatchIsMarked() {
		this.lane.settler.failedTogether(this.lane.start(), new IOException());

		assertThat(onlyLine()).contains("failed in a batch with ");
	}

	@Test
	void timeoutPointsToAMissingAcknowledgment() {
		this.lane.start().hold().awaitAcknowledgment();

		this.lane.timeOut();

		assertThat(onlyLine()).contains("timed out: the method returned, but acknowledge() was not called");
	}

	@Test
	void decisionOfAnErrorHandlerShowsNoEarlierReasonOfTheQueue() {
		Attempt second = this.lane.failAndRetry(this.lane.start(), new QueueRetryException(Duration.ZERO));

		this.lane.settler.listenerDecisions().recovered(second, new IOException());

		assertThat(onlyLine()).contains("IOException").endsWith("the recoverer of its error handler has handled it");
	}

	@Test
	void failedCallOfAnAdoptedBatchListenerIsLogged() {
		this.lane.settler.listenerDecisions().failedCall(this.lane.start(), new IOException());

		assertThat(onlyLine()).endsWith("its error handler decides about the batch");
	}

	@Test
	void lateExceptionIsLoggedOnlyIfTheHandlerHadSettledItsRecord() {
		try (LogLines late = LogLines.of(FailureLog.SETTLE_LOGGER, Level.WARN).withoutEarlierThreads()) {
			List<Attempt> attempts = this.lane.start(3);
			attempts.get(1).delivery().release();
			attempts.get(2).ack();

			attempts.forEach((attempt) -> attempt.failed(new IOException()));

			assertThat(late.texts(Level.WARN)).singleElement()
				.asString()
				.contains("orders-0@2", "that result still applies");
		}
	}

	private String onlyLine() {
		assertThat(this.lines.texts(Level.WARN)).hasSize(1);
		return this.lines.texts(Level.WARN).get(0);
	}

}
