package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.util.Set;

import org.junit.jupiter.api.Test;

import io.queuestarter.test.ManualClock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class DenialBackoffTests {

	private final ManualClock clock = new ManualClock();

	private final DenialBackoff denials = new DenialBackoff(this.clock::nanoTime);

	@Test
	void deniedRequestIsSoonRepeatedOnlyEveryTenMinutes() {
		assertThat(requestsWithin(Duration.ofMinutes(10), Set.of())).isEqualTo(5);
		assertThat(requestsWithin(Duration.ofHours(1), Set.of())).isEqualTo(6);
	}

	@Test
	void resourceThatBecomesVisibleIsRequestedWithinSeconds() {
		requestsWithin(Duration.ofHours(1), Set.of());

		assertThat(requestsWithin(Duration.ofSeconds(15), Set.of("trips"))).isOne();
	}

	private int requestsWithin(Duration time, Set<String> visible) {
		int requests = 0;
		for (int second = 0; second < time.toSeconds(); second++) {
			if (this.denials.activeDenial("trips", () -> visible) == null) {
				requests++;
				assertThatExceptionOfType(ClusterException.class)
					.isThrownBy(() -> this.denials.sendAndTrack("trips", TopicState.denied("trips")::exists));
			}
			this.clock.advance(Duration.ofSeconds(1));
		}
		return requests;
	}

}
