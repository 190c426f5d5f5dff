package io.queuestarter.internal.engine.ledger;

/**
 * What the owner of a partition tells the next owner in its commits: how far a crash
 * search has come, that some of its calls still run, or that it has left in order. A
 * commit has room for one of these.
 */
public sealed interface OwnerMark permits CrashMark, HandoverMark, EndMark {

	/** The offset that the mark names, or -1. */
	long offset();

	/** What the mark says about crashes. */
	default CrashMark crash() {
		return (this instanceof CrashMark crash) ? crash : CrashMark.NONE;
	}

}
