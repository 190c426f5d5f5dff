package io.queuestarter.internal.engine.consumer.membership;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.metrics.Measurable;
import org.apache.kafka.common.metrics.Metrics;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.willReturn;
import static org.mockito.Mockito.mock;

class SessionWatchTests {

	private static final Duration LONGEST_SILENCE = Duration.ofSeconds(36);

	@AutoClose
	private final Metrics metrics = new Metrics();

	private final Consumer<?, ?> member = mock(Consumer.class);

	private final SessionWatch watch = new SessionWatch(this.member, CompletableFuture::new);

	private int heartbeats;

	@BeforeEach
	void join() {
		this.metrics.addMetric(this.metrics.metricName("heartbeat-total", "consumer-coordinator-metrics"),
				(Measurable) (config, now) -> this.heartbeats);
		willReturn(this.metrics.metrics()).given(this.member).metrics();
		this.watch.assigned(0);
	}

	/**
	 * A frozen process could not notice the silence, and its first answer may be from
	 * before the freeze.
	 */
	@ParameterizedTest
	@CsvSource({ "35, 1, false", "66, 0, true", "66, 1, true", "66, 2, false" })
	void afterALongSilenceOneAnswerDoesNotConfirmTheSession(int seconds, int answers, boolean isLapsed) {
		assertThat(isLapsedAt(seconds, answers)).isEqualTo(isLapsed);
	}

	/** The first answer after the freeze may say that the member was removed. */
	@Test
	void answerFromBeforeAFreezeDoesNotHelpToResume() {
		assertThat(isLapsedAt(66, 1)).isTrue();
		assertThat(isLapsedAt(69, 1)).isTrue();
		assertThat(isLapsedAt(72, 1)).isFalse();
	}

	private boolean isLapsedAt(int seconds, int newAnswers) {
		this.heartbeats += newAnswers;
		this.watch.refresh(LONGEST_SILENCE, TimeUnit.SECONDS.toNanos(seconds));
		return this.watch.isLapsed();
	}

}
