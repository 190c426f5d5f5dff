package io.queuestarter.internal.engine.gate;

import org.jspecify.annotations.Nullable;

/**
 * One reason to let fewer records start. A limit only delays: it never settles a record,
 * and never uses an attempt.
 * <p>
 * Its methods must be quick, and must take no lock. Any thread may call them at any time.
 * <p>
 * Each periodic check of a lane asks its limits again. If an answer must apply sooner,
 * call {@code Dispatcher.recheck} after it has changed.
 */
public interface Limit<T> {

	/** The number of starts that a limit without an objection grants. */
	int ANY = Integer.MAX_VALUE;

	/** How many records of a line may start now; null for any number. */
	default @Nullable Grant grant(Line line) {
		return null;
	}

	/**
	 * How many records of all lines together may start now. Those that wait for it fill
	 * the buffer, because reading on would find none that can start.
	 */
	default int grantLane() {
		return ANY;
	}

	/** What records wait for while {@link #grantLane()} is the least. */
	default Obstacle laneReason() {
		return Obstacle.SLOT;
	}

	/** A limit that tells records of one scope apart. */
	interface Sorting<T> extends Limit<T> {

		/**
		 * Gives a record a line of its own kind, because this limit treats it differently
		 * from the others of its scope. It is asked when the record begins to wait, and
		 * in {@code Dispatcher.sortAgain}.
		 * @return a constant, or {@code null} for an ordinary record
		 */
		@Nullable Object kindOf(T record);

	}

	/**
	 * A limit that counts records. It hears of them under the dispatcher's lock, in the
	 * order of the events. It may miss those of a line to which all limits grant any
	 * number.
	 */
	interface Counting<T> extends Limit<T> {

		/** A record begins to wait in a line. */
		default void queued(T record) {
		}

		/**
		 * A record has got a slot.
		 * @param wasHeld whether an obstacle may have {@linkplain Obstacle#holds() held}
		 * it
		 */
		default void started(Line line, T record, boolean wasHeld) {
		}

		/** A record has given up its slot. */
		default void ended(Line line, T record) {
		}

		/** A record that has got a slot does not run after all. */
		default void refund(T record) {
		}

	}

}
