package io.queuestarter.internal.engine.ledger;

import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

/**
 * A backlog that waits in the log, as a commit stores it. The finished records of a key
 * are a prefix, so one offset describes the backlog, however long it is. The key
 * <em>covers</em> its unscheduled records from that offset on. They are unfinished, even
 * if the commit lists their offsets as settled. A tenant or lane may take the place of
 * the key.
 *
 * @param digest 64 bits of a hash of the key or party, or {@link #NO_KEY}
 * @param from no covered record lies before this offset
 * @param records roughly the number of covered records that were read
 * @param party {@code null} for the key of a record
 */
public record DeferredKey(long digest, long from, long records, @Nullable Party party) {

	/** The digest of the records without a key. No key has it. */
	public static final long NO_KEY = Long.MIN_VALUE;

	/** The digest of a key whose hash happens to be {@link #NO_KEY}. */
	private static final long BESIDE_NO_KEY = NO_KEY + 1;

	public DeferredKey(long digest, long from, long records) {
		this(digest, from, records, null);
	}

	/** The digest of a key with this hash. */
	public static long digestOfHash(long hash) {
		return (hash != NO_KEY) ? hash : BESIDE_NO_KEY;
	}

	/** Whether a reader that takes each digest for a hash finds all covered records. */
	boolean isNamedByHash() {
		return this.digest != NO_KEY && this.digest != BESIDE_NO_KEY;
	}

	/** Whether it is a backlog of an ordered source, and not of a side partition. */
	public boolean isOrdered() {
		return this.party == null || this.party.isOrdered();
	}

	/** Whether its record at an offset is unfinished. */
	public boolean covers(long offset) {
		return offset >= this.from
				&& (this.party == null || (offset < this.party.end() && !this.party.finished().contains(offset)));
	}

	/** Returns this key with all its records from an offset on unfinished, too. */
	public DeferredKey lowered(long offset) {
		return new DeferredKey(this.digest, Math.min(offset, this.from), this.records,
				(this.party != null) ? this.party.below(offset) : null);
	}

	/** Number of its finished ranges. */
	int ranges() {
		return (this.party != null) ? this.party.finished().size() : 0;
	}

	/** Returns this entry without the upper half of its finished ranges. */
	DeferredKey halved() {
		Party all = Objects.requireNonNull(this.party);
		return new DeferredKey(this.digest, this.from, this.records, new Party(all.headers(),
				all.finished().below(all.finished().first(ranges() / 2)), all.end(), all.isOrdered()));
	}

	/**
	 * What the entry of a tenant or lane adds.
	 *
	 * @param headers the headers from whose values the digest is made
	 * @param finished the offsets from {@code from} on at which it has no unfinished
	 * record
	 * @param end it covers no record from this offset on; usually {@link Long#MAX_VALUE}
	 * @param isOrdered whether it is in an ordered source, where it covers no scheduled
	 * record
	 */
	public record Party(List<String> headers, OffsetRanges finished, long end, boolean isOrdered) {

		/** Creates that of a side partition. */
		public Party(List<String> headers, OffsetRanges finished, long end) {
			this(headers, finished, end, false);
		}

		private Party below(long offset) {
			return new Party(this.headers, this.finished.below(offset),
					(this.end != Long.MAX_VALUE) ? Math.min(this.end, offset) : this.end, this.isOrdered);
		}

	}

}
