package io.queuestarter.testkit;

import io.queuestarter.internal.engine.delivery.attempt.Diagnosis;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.handler.HandlerEnvironment;

/**
 * Environments for handlers that run without an application.
 */
public final class Environments {

	/** Propagates headers only, without MDC and observation. */
	public static final HandlerEnvironment PLAIN = new HandlerEnvironment("", new IdentityRule("", IdentityRule.RECORD),
			false, null, (poolSize) -> 0, Diagnosis.NONE);

	private Environments() {
	}

}
