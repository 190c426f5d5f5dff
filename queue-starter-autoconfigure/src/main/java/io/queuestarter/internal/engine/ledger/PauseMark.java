package io.queuestarter.internal.engine.ledger;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * Says in the commit of a partition that an operator's pause is in force. The pause
 * itself is stored in the control group. The mark serves an instance that may not read it
 * there, and has only the permissions of a plain listener.
 *
 * @param target a hash of the name of the paused lane or partition; the empty name is the
 * whole queue
 * @param untilSecond the epoch second at which the pause ends, or 0 for never
 */
public record PauseMark(int target, long untilSecond) {

	/**
	 * Stands for pauses whose marks did not fit into the commit. It pauses that commit's
	 * partition, without an end.
	 */
	public static final PauseMark UNSPECIFIED = new PauseMark(-1, 0);

	/** A pause that has ended in 1970. It only makes a text longer. */
	static final PauseMark FILLER = new PauseMark(0, 1);

	private static final int TARGET_BITS = 18;

	private static final int SECOND_BITS = 34;

	/** The lowest stored number. No partition has a gap of this many offsets. */
	private static final long BASE = 1L << (TARGET_BITS + SECOND_BITS);

	/**
	 * Marks a pause. Its end is rounded up to a second.
	 * @param until the end of the pause, or {@code null} for never
	 */
	public static PauseMark of(String target, @Nullable Instant until) {
		long second = (until != null) ? until.getEpochSecond() + Integer.signum(until.getNano()) : 0;
		return new PauseMark(hashOf(target), ((second >>> SECOND_BITS) == 0) ? second : 0);
	}

	private static int hashOf(String target) {
		return target.hashCode() & ((1 << TARGET_BITS) - 1);
	}

	/** The mark that ends later. */
	public PauseMark longer(PauseMark other) {
		return (this.untilSecond == 0 || (other.untilSecond != 0 && this.untilSecond >= other.untilSecond)) ? this
				: other;
	}

	public boolean isOf(String name) {
		return this.target == hashOf(name);
	}

	public @Nullable Instant until() {
		return (this.untilSecond > 0) ? Instant.ofEpochSecond(this.untilSecond) : null;
	}

	/** The number as which the mark is stored. */
	long number() {
		return BASE + (this.untilSecond << TARGET_BITS) + this.target;
	}

	/** Returns the mark that a stored number stands for, or null if it is no mark. */
	static @Nullable PauseMark ofNumber(long number) {
		return (number >= BASE && number < 2 * BASE)
				? new PauseMark((int) (number & ((1 << TARGET_BITS) - 1)), (number - BASE) >>> TARGET_BITS) : null;
	}

}
