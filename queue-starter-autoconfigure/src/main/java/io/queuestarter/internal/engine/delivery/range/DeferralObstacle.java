package io.queuestarter.internal.engine.delivery.range;

/** A reason not to defer a key, tenant or lane. */
public enum DeferralObstacle {

	/** The commit has no room for all keys that are failing or busy. */
	TOO_MANY_KEYS,

	/** The commit has no room for all tenants and lanes that wait. */
	TOO_MANY_PARTIES,

	/** The heap has no room to remember further keys of deferred tenants. */
	TOO_MANY_HELD_KEYS,

	/**
	 * The records in the window wait for earlier ones of their keys in a deferred tenant.
	 */
	SHARED_KEYS,

	/** A later record of the key has finished before its turn, and would run again. */
	FINISHED_OUT_OF_TURN,

	/** Hundreds of keys fail, each with too few records to be worth deferring. */
	FAILED_RECORDS,

	/** The records of failing keys fill the memory, and cannot be dropped. */
	MEMORY,

	/** Scheduled records stay in the window. */
	SCHEDULED_RECORDS,

	/** An interceptor could change or drop a record that is read again. */
	INTERCEPTOR

}
