package io.queuestarter.internal.engine.delivery;

import org.jspecify.annotations.Nullable;

/**
 * What decides about the place of a {@link Delivery} among the records of its key or
 * tenant. <em>Thread-safe</em>, except where a method says otherwise.
 */
public final class OrderMarks {

	/** Consumer thread only. */
	private boolean isDeferrable;

	/** Consumer thread only. */
	private @Nullable Party party;

	/** Volatile; set once. */
	private volatile boolean isTurnChecked;

	/** Set before the delivery is dispatched. */
	private boolean isPlain;

	/** Set before the delivery is dispatched. */
	private boolean isOutdated;

	/** Volatile; written under the dispatcher's lock. */
	private volatile @Nullable Predecessors predecessors;

	/** Volatile; see {@link #isOutOfLine()}. */
	private volatile boolean isOutOfLine;

	/** Whether deferring its key would cover the record. Consumer thread only. */
	public boolean isDeferrable() {
		return this.isDeferrable;
	}

	public void setDeferrable(boolean isCovered) {
		this.isDeferrable = isCovered;
	}

	/** Its party if that could be deferred, or null. Consumer thread only. */
	public @Nullable Party party() {
		return this.party;
	}

	public void setParty(Party party) {
		this.party = party;
	}

	/** Whether it is a merged letter that was not superseded when its turn came. */
	public boolean isTurnChecked() {
		return this.isTurnChecked;
	}

	public void markTurnChecked() {
		this.isTurnChecked = true;
	}

	/**
	 * Whether it may supersede older records of its key. Only {@code ordering = "latest"}
	 * has such records.
	 */
	public boolean isPlain() {
		return this.isPlain;
	}

	public void setPlain(boolean isPlain) {
		this.isPlain = isPlain;
	}

	/** Whether a later plain record of its key and tenant waits in the log. */
	public boolean isOutdated() {
		return this.isOutdated;
	}

	public void markOutdated() {
		this.isOutdated = true;
	}

	/** Notes records that it has superseded. */
	public void succeed(Predecessors superseded) {
		Predecessors known = this.predecessors;
		this.predecessors = (known != null) ? known.after(superseded) : superseded;
	}

	/** The records that it has superseded, or null. */
	public @Nullable Predecessors predecessors() {
		return this.predecessors;
	}

	/**
	 * Whether it has superseded a record that had failed. Its own failure is then no news
	 * about the service.
	 */
	public boolean followsFailure() {
		Predecessors known = this.predecessors;
		return known != null && known.hasFailure();
	}

	/**
	 * Whether the record has no place among those of its key in the dispatcher, as while
	 * it waits for its scheduled time.
	 */
	public boolean isOutOfLine() {
		return this.isOutOfLine;
	}

	public void setOutOfLine(boolean isOutOfLine) {
		this.isOutOfLine = isOutOfLine;
	}

	/**
	 * The tenant or lane of a record.
	 *
	 * @param digest its name in commits
	 * @param previous the offset of its record before this one, or -1
	 */
	public record Party(long digest, long previous) {
	}

}
