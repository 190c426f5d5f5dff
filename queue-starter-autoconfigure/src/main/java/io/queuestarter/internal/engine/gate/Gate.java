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

	/** Volatile; an array, because a loop over it allocates nothing. */
	@SuppressWarnings("unchecked")
	private volatile Limit<T>[] limits = new Limit[0];

	/** Adds a limit. If two give a record a kind, that of the earlier counts. */
	public synchronized <L extends Limit<T>> L add(L limit) {
		Limit<T>[] more = Arrays.copyOf(this.limits, this.limits.length + 1);
		more[more.length - 1] = limit;
		this.limits = more;
		return limit;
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

	/** See {@link Limit#kindOf}. */
	public @Nullable Object kindOf(T record) {
		for (Limit<T> limit : this.limits) {
			Object kind = limit.kindOf(record);
			if (kind != null) {
				return kind;
			}
		}
		return null;
	}

	public void queued(T record) {
		for (Limit<T> limit : this.limits) {
			limit.queued(record);
		}
	}

	public void started(Line line, T record, boolean wasHeld) {
		for (Limit<T> limit : this.limits) {
			limit.started(line, record, wasHeld);
		}
	}

	public void ended(Line line, T record) {
		for (Limit<T> limit : this.limits) {
			limit.ended(line, record);
		}
	}

	public void refund(T record) {
		for (Limit<T> limit : this.limits) {
			limit.refund(record);
		}
	}

}
