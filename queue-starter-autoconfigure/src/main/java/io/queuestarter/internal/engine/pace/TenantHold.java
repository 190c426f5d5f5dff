package io.queuestarter.internal.engine.pace;

/** Why no record of a tenant may start now. If several apply, the first counts. */
public enum TenantHold {

	/** An operator has paused the tenant. */
	PAUSE,

	/** Its rate is zero. */
	ZERO_RATE,

	/** The application has not yet said what its rate is. */
	UNKNOWN_RATE,

	/** Its service was busy, and the delay that it asked for is not over. */
	BUSY,

	/** It has used up its rate. */
	RATE

}
