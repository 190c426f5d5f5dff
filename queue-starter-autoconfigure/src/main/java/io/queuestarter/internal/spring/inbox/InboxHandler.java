package io.queuestarter.internal.spring.inbox;

/**
 * What the inbox knows about the transactions of one handler. <em>Thread-safe.</em>
 */
public final class InboxHandler {

	private final int isolation;

	/** Volatile; never reset. */
	private volatile boolean needsIdsFirst;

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

}
