package io.queuestarter.internal.engine.handler;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;

import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

class PlainFuturesTests {

	private final FutureTask<String> work = new FutureTask<>(() -> "charged");

	private final CompletableFuture<?> stage = PlainFutures.toStage(this.work).toCompletableFuture();

	@Test
	void stageCompletesOnlyWhenTheWorkIsDone() {
		assertThat(this.stage).isNotDone();

		this.work.run();

		assertThat(this.stage).succeedsWithin(Duration.ofMinutes(1)).isEqualTo("charged");
	}

	@Test
	void cancelledWorkIsAFailure() {
		this.work.cancel(false);

		QueueApp.eventually().untilAsserted(() -> assertThat(this.stage).isCompletedExceptionally());
	}

	@Test
	void cancellingTheStageCancelsTheWork() {
		this.stage.cancel(true);

		QueueApp.eventually().untilAsserted(() -> assertThat(this.work).isCancelled());
	}

}
