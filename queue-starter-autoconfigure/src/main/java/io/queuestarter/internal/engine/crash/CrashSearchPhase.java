package io.queuestarter.internal.engine.crash;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.range.Suspects;
import io.queuestarter.internal.engine.ledger.CrashMark;

/**
 * One state of a partition's search for a record that crashes the process. A phase
 * decides which records may run. It also sets the mark in the commit metadata from which
 * the next owner continues after a crash. <em>Consumer thread only.</em>
 */
abstract sealed class CrashSearchPhase permits MarkedRunPhase, OneAtATimePhase, WideningPhase, DeadLetterPhase {

	final CrashHost host;

	final SearchedPartition partition;

	final Suspects suspects;

	CrashSearchPhase(CrashHost host, SearchedPartition partition) {
		this.host = host;
		this.partition = partition;
		this.suspects = partition.suspects();
	}

	/**
	 * Takes the next step, between two polls. Returns this phase, the next phase, or null
	 * if the search is over.
	 */
	abstract @Nullable CrashSearchPhase advance(long nowNanos);

	/**
	 * The mark for the last commit of a revoked partition. It lets the next owner repeat
	 * this step without counting a crash.
	 */
	abstract CrashMark markOnRevocation();

	/**
	 * The commit interval that the phase needs now: 0 to commit at once, or
	 * {@link Long#MAX_VALUE} if the usual interval will do. By default, a new mark is
	 * committed at once.
	 */
	long commitIntervalNanos(long nowNanos) {
		return isMarkStored() ? Long.MAX_VALUE : 0;
	}

	/** Whether records wait for the next step, so that the next poll must be short. */
	boolean needsShortPoll() {
		return true;
	}

	/** Whether the last acknowledged commit contains the partition's current mark. */
	final boolean isMarkStored() {
		return this.partition.isStored(this.suspects.mark().crash());
	}

}
