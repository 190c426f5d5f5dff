package io.queuestarter.internal.engine.ledger;

/**
 * A note in the last commit of an owner that has left in order. Without it, the next
 * owner cannot know which records have started since the commit. Only queues that need to
 * know write it, which are those with {@code max-age} and without an inbox.
 */
public enum EndMark implements OwnerMark {

	/** No record has started beyond those that the commit names. */
	ORDERLY;

	/** It is stored as this crash mark, which means "no crash". */
	static final CrashMark STORED = new CrashMark(CrashMark.Step.NONE, 1);

	@Override
	public long offset() {
		return -1;
	}

}
