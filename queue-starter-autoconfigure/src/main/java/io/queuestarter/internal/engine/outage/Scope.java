package io.queuestarter.internal.engine.outage;

/**
 * The records that a failure says something about.
 */
public enum Scope {

	/** All records of the lane. */
	LANE,

	/**
	 * The records of the failed record's tenant. With circuit keys, only those with its
	 * key.
	 */
	TENANT,

	/** The records with its circuit key. */
	CIRCUIT_KEY

}
