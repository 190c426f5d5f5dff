package io.queuestarter.internal.spring.adopt;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.Test;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import org.springframework.messaging.support.GenericMessage;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.attempt.CallSends;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.NoAnswers;
import io.queuestarter.testkit.Records;
import io.queuestarter.testkit.Trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * An adopted listener sends, and then throws. Its error handler commits the records
 * before the one that a {@link BatchListenerFailedException} names.
 */
class CheckedMethodTests {

	private final RuntimeException secondRecord = new BatchListenerFailedException("bad", 1);

	@Test
	void failedSendFailsTheWholeBatch() {
		RuntimeException refusal = new IllegalStateException("refused");

		assertThat(failureOf(CompletableFuture.failedFuture(refusal), this.secondRecord))
			.isInstanceOf(QueueException.class)
			.hasCause(refusal);
	}

	@Test
	void storedSendLeavesTheNamedFailure() {
		assertThat(failureOf(CompletableFuture.completedFuture("stored"), this.secondRecord))
			.isSameAs(this.secondRecord);
	}

	@Test
	void failureOfTheWholeCallWaitsForNoSend() {
		RuntimeException outage = new IllegalStateException("down");

		assertThat(failureOf(new CompletableFuture<>(), outage)).isSameAs(outage);
	}

	private static Throwable failureOf(CompletableFuture<String> answer, RuntimeException error) {
		CallSends sends = Objects
			.requireNonNull(Records.range(new Dispatcher<>(8, 0, Runnable::run, (task, slot) -> true, () -> {
			}))
				.admit(Records.record(Records.partition(0), 0, 10), RecordContext.DEFAULT, 0)
				.start(new NoAnswers(), 0, new ManualClock(), Duration.ofSeconds(1), Trust.circuit()))
			.sends();
		sends.enter();
		try {
			return catchThrowable(() -> new CheckedMethod(
					new InvocableHandlerMethod(new Listener(answer, error), Listener.class.getDeclaredMethod("listen")))
				.invoke(new GenericMessage<>(List.of("first", "second"))));
		}
		finally {
			sends.leave();
		}
	}

	record Listener(CompletableFuture<String> answer, RuntimeException error) {

		void listen() {
			CallSends.track("The send", () -> this.answer);
			throw this.error;
		}

	}

}
