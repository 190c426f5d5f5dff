package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.gate.Scope;

/**
 * What a {@link Scope} has in a dispatcher. It exists while it has a line, so an idle
 * scope costs nothing. The {@link Dispatcher}'s lock guards all state.
 */
final class ScopeState<T> {

	final Scope scope;

	final Set<LineState<T>> lines = new LinkedHashSet<>(2);

	/** The closed lines that a free slot of this scope may open, by their reason. */
	final Map<Obstacle, SequencedSet<LineState<T>>> awaitingSlot = new EnumMap<>(Obstacle.class);

	/** The number of those lines. */
	int awaiting;

	int slots;

	/** Its tasks that wait for a slot, in task queues that are not paused. */
	int waiting;

	/** Its places in the {@link Turns}, if slots are given out in its name. */
	final List<Turns.Waiter<T>> waiters = new ArrayList<>(2);

	/**
	 * When its slots last changed. Of two scopes with as many, the earlier goes first.
	 */
	long changed;

	/** Its next turn; null while none of its tasks waits. */
	ShareTurns.@Nullable Turn turn;

	ScopeState(Scope scope) {
		this.scope = scope;
	}

}
