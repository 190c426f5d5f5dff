package io.queuestarter.testkit;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;

import io.queuestarter.internal.engine.handler.StartCondition;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.outage.OutageSettings;
import io.queuestarter.test.ManualClock;

/**
 * Circuits that never pause.
 */
public final class Trust {

	/** A disabled breaker keeps no state, so all tests can share it. */
	private static final CircuitBreakerRegistry BREAKERS = CircuitBreakerRegistry.ofDefaults();

	static {
		BREAKERS.circuitBreaker("trust").transitionToDisabledState();
	}

	private Trust() {
	}

	/** Circuits of a queue. */
	public static Circuits circuits() {
		return new Circuits(new OutageSettings("trust", null), BREAKERS, null, new ManualClock());
	}

	/** One circuit. */
	public static Circuit circuit() {
		return circuits().of(null);
	}

	/** A start condition that lets every record start. */
	public static StartCondition startCondition() {
		Circuit circuit = circuit();
		return (delivery) -> circuit;
	}

}
