package io.queuestarter.internal.engine.dispatch;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.gate.Grant;
import io.queuestarter.internal.engine.gate.Line;
import io.queuestarter.internal.engine.gate.Obstacle;

/**
 * A {@link Line} with its tasks. It exists while any of them waits or has a slot. The
 * {@link Dispatcher}'s lock guards all state.
 */
final class LineState<T> {

	final Line id;

	/** All scopes to which its tasks belong, the lane first. */
	final List<ScopeState<T>> scopes;

	/** The scope in whose name they get slots; the lane, if scopes do not share them. */
	final ScopeState<T> share;

	final Map<TaskQueue<T>, LinePart<T>> parts = new LinkedHashMap<>(2);

	int slots;

	/** The answer of the gate that has closed the line; null while it is open. */
	@Nullable Grant closedBy;

	/** The lines with which it waits for the free slot of a scope, or null. */
	@Nullable Set<LineState<T>> awaitsSlotWith;

	/** That scope, or null. */
	@Nullable ScopeState<T> awaitsSlotOf;

	LineState(Line id, List<ScopeState<T>> scopes, ScopeState<T> share) {
		this.id = id;
		this.scopes = scopes;
		this.share = share;
	}

	/** Null while it is open. */
	@Nullable Obstacle obstacle() {
		return (this.closedBy != null) ? this.closedBy.reason() : null;
	}

	/** Whether a slot that one of its tasks frees may open a closed line. */
	boolean areSlotsAwaited() {
		for (int index = 0; index < this.scopes.size(); index++) {
			if (this.scopes.get(index).awaiting > 0) {
				return true;
			}
		}
		return false;
	}

	boolean fillsBuffer() {
		return this.closedBy == null || this.closedBy.reason().fillsBuffer();
	}

	boolean isParked() {
		return this.closedBy != null && this.closedBy.reason().parks();
	}

	boolean isHeld() {
		return this.closedBy != null && this.closedBy.reason().holds();
	}

}
