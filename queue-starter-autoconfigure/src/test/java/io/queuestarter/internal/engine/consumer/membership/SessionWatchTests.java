package io.queuestarter.internal.engine.consumer.membership;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.metrics.Measurable;
import org.apache.kafka.common.metrics.Metrics;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.willReturn;
import static org.mockito.Mockito.mock;

class SessionWatchTests {

	private static final Duration LONGEST_SILENCE = Duration.ofSeconds(36);

	private int heartbeats;

	/**
	 * A frozen process could not notice the silence, and its first answer may be from
	 * before the freeze.
	 */
	@ParameterizedTest
	@CsvSource({ "35, 1, false", "66, 0, true", "66, 1, true", "66, 2, false" })
	void afterALongSilenceOneAnswerDoesNotConfirmTheSession(int seconds, int answers, boolean isLapsed) {
		try (Metrics metrics = new Metrics()) {
			metrics.addMetric(metrics.metricName("heartbeat-total", "consumer-coordinator-metrics"),
					(Measurable) (config, now) -> this.heartbeats);
			Consumer<?, ?> member = mock(Consumer.class);
			willReturn(metrics.metrics()).given(member).metrics();
			SessionWatch watch = new SessionWatch(member, CompletableFuture::new);
			watch.assigned(0);

			this.heartbeats = answers;
			watch.refresh(LONGEST_SILENCE, TimeUnit.SECONDS.toNanos(seconds));

			assertThat(watch.isLapsed()).isEqualTo(isLapsed);
		}
	}

}
