package io.queuestarter.internal.engine.outage;

/**
 * The records that are assumed to call the same service as a failed record. If that
 * service is busy, only the limit of these records falls.
 */
public enum Scope {

	/** All records of the lane. */
	LANE,

	/**
	 * The records of the failed record's tenant. With circuit keys, only those with its
	 * key.
	 */
	TENANT,

	/** The records with the failed record's circuit key. */
	CIRCUIT_KEY;

	/**
	 * If so many tenants or keys of a scope fail without a success in between, they are
	 * assumed to share a service.
	 */
	public static final int MANY_PARTS = 10;

}
