package io.queuestarter.internal.engine.ledger;

/**
 * A key whose backlog waits in the log, as a commit stores it. The finished records of a
 * key are a prefix, so one offset describes the backlog, however long it is. The key
 * <em>covers</em> its unscheduled records from that offset on. They are unfinished, even
 * if the commit lists their offsets as settled.
 *
 * @param digest 64 bits of a hash of the key
 * @param from no covered record lies before this offset
 * @param records roughly the number of covered records that were read
 */
public record DeferredKey(long digest, long from, long records) {

	/** Returns this key with all its records from an offset on unfinished, too. */
	public DeferredKey lowered(long offset) {
		return (offset < this.from) ? new DeferredKey(this.digest, offset, this.records) : this;
	}

}
