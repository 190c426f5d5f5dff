package io.queuestarter.internal.spring.inbox;

import java.util.Set;

import io.queuestarter.delivery.RolledBackException;

/**
 * Ids that an open transaction has locked in the inbox before it calls the handler. Other
 * transactions with one of these ids wait. <em>Worker thread only.</em>
 */
/*
 * A handler may commit its connection on the way, as jOOQ's own transactions and MySQL's
 * TRUNCATE do. If the ids were stored by then, a later failure or crash would lose the
 * record. So they are inserted and deleted again, which keeps their locks, and are
 * inserted for good after the handler.
 */
interface Reservation {

	/**
	 * Stores the ids, just before the commit.
	 * @param ids the reserved ids, and any others to store with them
	 * @throws RolledBackException if the transaction that made the reservation was rolled
	 * back unnoticed
	 */
	void store(Set<String> ids);

	/**
	 * Cleans up after a rollback, in a new transaction. Returns whether the handler had
	 * committed a part of its work.
	 */
	boolean abandon();

	/** The table that has the ids. */
	IdRows rows();

}
