package io.queuestarter.sample.demo;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.Test;

import io.queuestarter.sample.trips.Trip;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

class ProviderTests {

	private final Provider visa = new Provider(Card.VISA, Duration.ZERO);

	@Test
	void changeOfLatencyReachesCallsUnderWay() {
		this.visa.set(Duration.ofMinutes(1), 0);
		CompletableFuture<Void> call = CompletableFuture.runAsync(() -> charge(Provider.FARE));
		await().until(() -> this.visa.state().running() == 1);

		this.visa.set(Duration.ZERO, 0);

		await().until(call::isDone);
		assertThat(call).isCompleted();
		assertThat(this.visa.state().running()).isZero();
	}

	@Test
	void failsByItsShare() {
		charge(Provider.FARE);
		this.visa.set(Duration.ZERO, 1);

		assertThatExceptionOfType(ProviderException.class).isThrownBy(() -> charge(Provider.FARE));
	}

	@Test
	void declinesPoison() {
		assertThatExceptionOfType(DeclinedException.class).isThrownBy(() -> charge(Provider.POISON_FARE));
	}

	private void charge(long cents) {
		this.visa.charge(new Trip(1, "visa", cents, Instant.now()));
	}

}
