package io.queuestarter.internal.engine.outage;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mockito.Mockito;

import io.queuestarter.test.ManualClock;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which successes reach a circuit breaker with
 * {@code circuit-breaker.report-all-successes: false}.
 */
class SuccessFilterTests {

	private final Traffic traffic = Mockito.mock();

	private final ManualClock clock = new ManualClock();

	private final CircuitBreakerRegistry registry = CircuitBreakerRegistry.ofDefaults();

	@Test
	void healthyBreakerGetsOnlyTheSuccessesThatFillItsWindow() {
		Circuit circuit = circuit(settings("orders", false));
		AtomicInteger events = successEventsOf("orders");
		succeed(circuit, 1000);
		assertThat(events).hasValue(50);
		fail(circuit);
		succeed(circuit, 1000);
		assertThat(events).hasValue(100);
	}

	@Test
	void breakerOfTheApplicationGetsEachSuccess() {
		this.registry.circuitBreaker("orders", CircuitBreakerConfig.from(Circuits.DEFAULT).build());
		assertEachSuccessIsReported(settings("orders", false));
	}

	@Test
	void eachSuccessIsReportedByDefault() {
		assertEachSuccessIsReported(settings("orders", true));
	}

	@ParameterizedTest
	@ValueSource(longs = { 1, 2, 3 })
	void stateAndFailureRateAreThoseOfABreakerThatGetsEachSuccess(long seed) {
		Random random = new Random(seed);
		List<Circuit> circuits = List.of(circuit(settings("all", true)), circuit(settings("some", false)));
		int pauses = 0;
		for (int row = 0; row < 400; row++) {
			for (int left = 1 + random.nextInt((row % 2 == 0) ? 120 : 60); left > 0; left--) {
				this.clock.advance(Duration.ofMillis(1));
				circuits.forEach((row % 2 == 0) ? (circuit) -> succeed(circuit, 1) : this::fail);
				assertThat(stateOf("some")).isEqualTo(stateOf("all"));
			}
			pauses += circuits.get(1).isPaused() ? 1 : 0;
		}
		assertThat(pauses).isGreaterThan(10);
	}

	private void assertEachSuccessIsReported(OutageSettings settings) {
		Circuit circuit = circuit(settings);
		AtomicInteger events = successEventsOf(settings.name());
		succeed(circuit, 1000);
		assertThat(events).hasValue(1000);
	}

	private List<Object> stateOf(String name) {
		CircuitBreaker breaker = this.registry.circuitBreaker(name);
		return List.of(breaker.getState(), breaker.getMetrics().getFailureRate(),
				breaker.getMetrics().getNumberOfSuccessfulCalls());
	}

	private AtomicInteger successEventsOf(String name) {
		AtomicInteger events = new AtomicInteger();
		this.registry.circuitBreaker(name).getEventPublisher().onSuccess((event) -> events.incrementAndGet());
		return events;
	}

	private static OutageSettings settings(String name, boolean reportsAll) {
		return new OutageSettings(name, null, null, true, true, false, false, reportsAll);
	}

	private Circuit circuit(OutageSettings settings) {
		return new Circuits(settings, this.registry, null, this.clock).of(null);
	}

	private void succeed(Circuit circuit, int times) {
		for (int count = 0; count < times; count++) {
			circuit.succeeded(null, this.clock.nanoTime(), this.clock.nanoTime());
		}
	}

	private void fail(Circuit circuit) {
		long now = this.clock.nanoTime();
		circuit.failed(new FailedCall(now, now, new IllegalStateException("down"), true, true, true, null),
				this.traffic);
	}

}
