package io.queuestarter.internal.engine.gate;

import org.jspecify.annotations.Nullable;

/**
 * The answer of a {@link Limit} for a {@link Line}.
 *
 * @param starts so many records may start before the limit is asked again. With zero or
 * less, the line is closed
 * @param reason what the records of the closed line wait for
 * @param ofSlots the scope whose slots the limit counts, so that it is asked again when
 * one of them becomes free; or {@code null}
 */
public record Grant(int starts, Obstacle reason, @Nullable Scope ofSlots) {

	/** An answer that no free slot changes. */
	public Grant(int starts, Obstacle reason) {
		this(starts, reason, null);
	}

	public boolean closes() {
		return this.starts <= 0;
	}

	/** The lesser of two answers. Of two that close a line, the earlier reason counts. */
	public static @Nullable Grant least(@Nullable Grant one, @Nullable Grant other) {
		if (one == null || other == null) {
			return (one != null) ? one : other;
		}
		if (one.closes() && other.closes()) {
			return (other.reason.compareTo(one.reason) < 0) ? other : one;
		}
		return (other.starts < one.starts) ? other : one;
	}

}
