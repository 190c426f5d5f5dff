package io.queuestarter.internal.engine.gate;

import java.util.Arrays;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * Decides whether a record of a lane may start, before it gets a slot. It asks a list of
 * {@link Limit limits}, and the one that grants least is the answer.
 * <em>Thread-safe.</em>
 */
public final class Gate<T> {

	/** Volatile; arrays, because a loop over them allocates nothing. */
	@SuppressWarnings("unchecked")
	private volatile Limit<T>[] limits = new Limit[0];

	@SuppressWarnings("unchecked")
	private volatile Limit.Sorting<T>[] sorting = new Limit.Sorting[0];

	@SuppressWarnings("unchecked")
	private volatile Limit.Counting<T>[] counting = new Limit.Counting[0];

	/** Adds a limit. If two give a record a kind, that of the earlier counts. */
	public synchronized <L extends Limit<T>> L add(L limit) {
		Limit<T> added = limit;
		if (added instanceof Limit.Sorting<T> sorts) {
			this.sorting = with(this.sorting, sorts);
		}
		if (added instanceof Limit.Counting<T> counts) {
			this.counting = with(this.counting, counts);
		}
		this.limits = with(this.limits, added);
		return limit;
	}

	private static <E> E[] with(E[] all, E added) {
		E[] more = Arrays.copyOf(all, all.length + 1);
		more[all.length] = added;
		return more;
	}

	/** The least that any limit grants to a line; null if none objects. */
	public @Nullable Grant grant(Line line) {
		Grant least = null;
		for (Limit<T> limit : this.limits) {
			least = Grant.least(least, limit.grant(line));
		}
		return least;
	}

	/** The number of starts in {@link #grant}. */
	public int starts(Line line) {
		Grant least = grant(line);
		return (least != null) ? least.starts() : Limit.ANY;
	}

	/** How many records of all lines together may start now. */
	public int grantLane() {
		int least = Limit.ANY;
		for (Limit<T> limit : this.limits) {
			least = Math.min(least, limit.grantLane());
		}
		return least;
	}

	/** The reason of the limit that grants the lane least. */
	public Obstacle laneReason() {
		return Stream.of(this.limits)
			.map((limit) -> new Grant(limit.grantLane(), limit.laneReason()))
			.reduce(Grant::least)
			.map(Grant::reason)
			.orElse(Obstacle.SLOT);
	}

	/** Whether no limit but this one counts the starts of the whole lane. */
	public boolean isOnlyLaneLimit(Limit<T> only) {
		for (Limit<T> limit : this.limits) {
			if (limit != only && limit.grantLane() != Limit.ANY) {
				return false;
			}
		}
		return true;
	}

	/** See {@link Limit.Sorting#kindOf}. */
	public @Nullable Object kindOf(T record) {
		for (Limit.Sorting<T> limit : this.sorting) {
			Object kind = limit.kindOf(record);
			if (kind != null) {
				return kind;
			}
		}
		return null;
	}

	public void queued(T record) {
		for (Limit.Counting<T> limit : this.counting) {
			limit.queued(record);
		}
	}

	public void started(Line line, T record, boolean wasHeld) {
		for (Limit.Counting<T> limit : this.counting) {
			limit.started(line, record, wasHeld);
		}
	}

	public void ended(Line line, T record) {
		for (Limit.Counting<T> limit : this.counting) {
			limit.ended(line, record);
		}
	}

	public void refund(T record) {
		for (Limit.Counting<T> limit : this.counting) {
			limit.refund(record);
		}
	}

}
