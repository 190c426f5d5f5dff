package io.queuestarter.internal.engine.crash;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.ledger.CrashMark;

/**
 * One state of a partition's search for a record that crashes the process. A phase
 * decides which records may run. It also sets the mark in the commit metadata from which
 * the next owner continues after a crash. <em>Consumer thread only.</em>
 */
sealed interface CrashSearchPhase permits MarkedRunPhase, OneAtATimePhase, WideningPhase, DeadLetterPhase {

	/**
	 * Takes the next step, between two polls. Returns this phase, the next phase, or null
	 * if the search is over.
	 */
	@Nullable CrashSearchPhase advance(long nowNanos);

	/**
	 * The mark for the last commit of a revoked partition. It lets the next owner repeat
	 * this step without counting a crash.
	 */
	CrashMark markOnRevocation();

	/**
	 * The commit interval that the phase needs now: 0 to commit at once, or
	 * {@link Long#MAX_VALUE} if the usual interval will do.
	 */
	long commitIntervalNanos(long nowNanos);

	/** Whether records wait for the next step, so that the next poll must be short. */
	boolean needsShortPoll();

}
