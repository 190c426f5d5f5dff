package io.queuestarter.internal.engine.crash;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.ledger.CrashMark;

/**
 * One step of the search in one partition. <em>Consumer thread only.</em>
 */
sealed interface CrashSearchPhase permits MarkedRunPhase, OneAtATimePhase, WideningPhase, DeadLetterPhase {

	/** Returns itself, the next phase, or null if the search is over. */
	@Nullable CrashSearchPhase look(long nowNanos);

	/** The mark that lets the next owner go on here, without counting a crash. */
	CrashMark revoker();

	/** Longest time between two commits. */
	long commitNanos(long nowNanos);

	/** Whether records wait for the next look. */
	boolean isWaitedFor();

}
