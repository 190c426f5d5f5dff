package io.queuestarter.internal.spring.inbox;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What the inbox knows about the transactions of one handler. <em>Thread-safe.</em>
 */
public final class InboxHandler {

	private final int isolation;

	/** Volatile; never reset. */
	private volatile boolean needsIdsFirst;

	/**
	 * The unfinished ids of records whose failed call may have committed their ids to a
	 * store of the application. The next attempt removes the entry.
	 */
	private final Set<String> inDoubt = ConcurrentHashMap.newKeySet();

	/**
	 * Describes a handler.
	 * @param isolation isolation level of its transactions
	 */
	public InboxHandler(int isolation) {
		this.isolation = isolation;
	}

	int isolation() {
		return this.isolation;
	}

	/**
	 * Whether ids must be stored before the handler, because it has left a connection on
	 * which the inbox could not write.
	 */
	boolean needsIdsFirst() {
		return this.needsIdsFirst;
	}

	void storeIdsFirst() {
		this.needsIdsFirst = true;
	}

	boolean isInDoubt(InboxRecord record) {
		return !this.inDoubt.isEmpty() && this.inDoubt.contains(record.unfinishedId());
	}

	void setInDoubt(InboxRecord record, boolean isInDoubt) {
		if (isInDoubt) {
			this.inDoubt.add(record.unfinishedId());
		}
		else if (!this.inDoubt.isEmpty()) {
			this.inDoubt.remove(record.unfinishedId());
		}
	}

}
