package io.queuestarter.internal.engine.delivery;

/** Who keeps a record's offset out of the commits while it is unfinished. */
public enum Tracking {

	/** The ledger of its range, in which it must be settled. */
	LEDGER,

	/** A backlog in the log. In the ledger, its offset is settled already. */
	BACKLOG,

	/** The record has ended, so this no longer changes. */
	ENDED

}
