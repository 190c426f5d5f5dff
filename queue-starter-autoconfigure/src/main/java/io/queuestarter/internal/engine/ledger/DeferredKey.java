package io.queuestarter.internal.engine.ledger;

/**
 * A key whose backlog waits in the log, as a commit stores it. The finished records of a
 * key are a prefix, so one offset describes the backlog, however long it is. The key
 * <em>covers</em> its unscheduled records from that offset on. They are unfinished, even
 * if the commit lists their offsets as settled.
 *
 * @param digest 64 bits of a hash of the key, or {@link #NO_KEY}
 * @param from no covered record lies before this offset
 * @param records roughly the number of covered records that were read
 */
public record DeferredKey(long digest, long from, long records) {

	/** The digest of the records without a key. No key has it. */
	public static final long NO_KEY = Long.MIN_VALUE;

	/** The digest of a key whose hash happens to be {@link #NO_KEY}. */
	private static final long BESIDE_NO_KEY = NO_KEY + 1;

	/** The digest of a key with this hash. */
	public static long digestOfHash(long hash) {
		return (hash != NO_KEY) ? hash : BESIDE_NO_KEY;
	}

	/** Whether a reader that takes each digest for a hash finds all covered records. */
	boolean isNamedByHash() {
		return this.digest != NO_KEY && this.digest != BESIDE_NO_KEY;
	}

	/** Returns this key with all its records from an offset on unfinished, too. */
	public DeferredKey lowered(long offset) {
		return (offset < this.from) ? new DeferredKey(this.digest, offset, this.records) : this;
	}

}
