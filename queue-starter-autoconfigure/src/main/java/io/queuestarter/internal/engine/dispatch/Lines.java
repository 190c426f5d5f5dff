package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.gate.Gate;
import io.queuestarter.internal.engine.gate.Grant;
import io.queuestarter.internal.engine.gate.Limit;
import io.queuestarter.internal.engine.gate.Line;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.gate.Usage;

/**
 * The tasks of a {@link Dispatcher} that wait for a slot, each in its {@link Line}. A
 * line is open while the {@link Gate} grants it a start. Only open lines take part in the
 * {@link Turns}, so a closed line costs the others nothing. The dispatcher's lock guards
 * all changes.
 */
/*
 * The gate is asked about a line when it gets its first task, and before and after each
 * of its starts. A closed line is asked about when the slot that it awaits is free, and
 * in a recheck.
 */
final class Lines<T> implements Usage {

	private final Gate<T> gate;

	private final Scoping<T> scoping;

	private final Slots<T> slots;

	private final WaitingCounts counts;

	private final Turns<T> turns;

	private final Map<Line, LineState<T>> lines = new LinkedHashMap<>();

	/** Limits read it without the lock. */
	private final Map<Scope, ScopeState<T>> scopes = new ConcurrentHashMap<>();

	private final Map<Object, Integer> slotsOfKinds = new ConcurrentHashMap<>();

	private final ScopeState<T> lane = new ScopeState<>(Scope.LANE);

	/** Number of closed lines that a free slot may open. */
	private int awaitingSlot;

	Lines(Gate<T> gate, Scoping<T> scoping, Slots<T> slots, WaitingCounts counts, Turns<T> turns) {
		this.gate = gate;
		this.scoping = scoping;
		this.slots = slots;
		this.counts = counts;
		this.turns = turns;
		this.scopes.put(Scope.LANE, this.lane);
	}

	// Adding and removing tasks

	/**
	 * Lets a task wait for a slot.
	 * @param place a task behind which it goes, if that is in the same line and queue
	 */
	void add(Entry<T> entry, @Nullable Entry<T> place) {
		count(link(entry, place), 1);
	}

	/** Lets tasks without an order wait for a slot. Neighbours are counted together. */
	void addAll(TaskQueue<T> queue, Collection<? extends T> tasks) {
		LinePart<T> last = null;
		int uncounted = 0;
		try {
			for (T task : tasks) {
				LinePart<T> part = link(new Entry<>(task, queue, null), null);
				if (last != null && part != last) {
					count(last, uncounted);
					uncounted = 0;
				}
				last = part;
				uncounted++;
			}
		}
		finally {
			if (last != null) {
				count(last, uncounted);
			}
		}
	}

	private LinePart<T> link(Entry<T> entry, @Nullable Entry<T> place) {
		this.gate.queued(entry.task);
		LinePart<T> part = partFor(entry);
		entry.enter(part.line);
		part.tasks.addAfter((place != null && place.chain == part.tasks) ? place : part.tasks.last, entry);
		return part;
	}

	private LinePart<T> partFor(Entry<T> entry) {
		Scope scope = this.scoping.scopeOf().apply(entry.task);
		Object kind = this.gate.kindOf(entry.task);
		LinePart<T> part = entry.queue.lastPart;
		if (part == null || part.line.id.kind() != kind || !part.line.id.scope().equals(scope)) {
			LineState<T> line = open(new Line(scope, kind));
			if (line.parts.isEmpty()) {
				ask(line);
			}
			part = line.parts.computeIfAbsent(entry.queue, (queue) -> new LinePart<>(line, queue));
			part.wasHeld |= line.isHeld();
			entry.queue.parts.add(part);
			entry.queue.lastPart = part;
		}
		return part;
	}

	/** The line in which a task would wait now. Needs no lock. */
	Line lineOf(T task) {
		return new Line(this.scoping.scopeOf().apply(task), this.gate.kindOf(task));
	}

	private LineState<T> open(Line id) {
		LineState<T> line = this.lines.get(id);
		if (line == null) {
			ScopeState<T> share = this.scoping.sharesSlots() ? open(id.scope().share()) : this.lane;
			List<ScopeState<T>> all = new ArrayList<>(3);
			for (ScopeState<T> scope : List.of(this.lane, share, open(Scope.ofKey(id.scope().key())),
					open(id.scope()))) {
				if (!all.contains(scope)) {
					all.add(scope);
				}
			}
			line = new LineState<>(id, all, share);
			for (ScopeState<T> scope : all) {
				scope.lines.add(line);
			}
			this.lines.put(id, line);
		}
		return line;
	}

	private ScopeState<T> open(Scope scope) {
		return this.scopes.computeIfAbsent(scope, ScopeState::new);
	}

	/** Removes a task, if it waits for a slot. */
	void remove(Entry<T> entry) {
		LinePart<T> part = entry.part();
		if (part == null) {
			return;
		}
		part.tasks.remove(entry);
		removed(part, 1);
		if (part.tasks.size == 0 && part.line.closedBy == null) {
			// It may have been opened for a free slot, which it has not taken.
			askThoseAwaitingSlotsOf(part.line);
		}
	}

	private void removed(LinePart<T> part, int tasks) {
		count(part, -tasks);
		if (!part.queue.paused && part.line.fillsBuffer()) {
			this.counts.noteLeft(part.queue, tasks);
		}
		if (part.tasks.size == 0) {
			part.line.parts.remove(part.queue);
			part.queue.parts.remove(part);
			part.queue.lastPart = null;
			if (part.line.share.waiting == 0) {
				part.line.share.turn = null;
			}
			forgetIfIdle(part.line);
		}
	}

	private void forgetIfIdle(LineState<T> line) {
		if (!line.parts.isEmpty()) {
			return;
		}
		follow(line, null);
		if (line.slots == 0) {
			this.lines.remove(line.id);
			for (ScopeState<T> scope : line.scopes) {
				if (scope.lines.remove(line) && scope.lines.isEmpty() && scope != this.lane) {
					this.scopes.remove(scope.scope);
				}
			}
		}
	}

	/** Removes the matching tasks of some parts. */
	void drop(Collection<LinePart<T>> parts, Predicate<? super T> shouldDrop) {
		for (LinePart<T> part : List.copyOf(parts)) {
			for (Entry<T> entry : part.tasks.toList()) {
				if (shouldDrop.test(entry.task)) {
					remove(entry);
				}
			}
		}
	}

	/** Moves a task to the end of the line to which it now belongs, if it still waits. */
	void requeue(Entry<T> entry) {
		LinePart<T> part = entry.part();
		if (part != null) {
			remove(entry);
			add(entry, null);
			Objects.requireNonNull(entry.part()).wasHeld |= part.wasHeld;
		}
	}

	/** Moves the tasks whose kind has changed. */
	void sortAgain() {
		parts((line) -> true).stream()
			.flatMap((part) -> part.tasks.toList().stream())
			.filter((entry) -> this.gate.kindOf(entry.task) != entry.line().id.kind())
			.toList()
			.forEach(this::requeue);
	}

	List<LinePart<T>> parts(Predicate<LineState<T>> which) {
		return this.lines.values().stream().filter(which).flatMap((line) -> line.parts.values().stream()).toList();
	}

	/** Changes what decides whether and how the tasks of a queue count. */
	void change(TaskQueue<T> queue, Runnable change) {
		int before = queue.counted;
		queue.parts.forEach((part) -> count(part, -part.tasks.size));
		change.run();
		for (LinePart<T> part : queue.parts) {
			part.turn = LinePart.NO_TURN;
			count(part, part.tasks.size);
		}
		this.counts.noteLeft(queue, before - queue.counted);
	}

	private void count(LinePart<T> part, int change) {
		this.counts.add(part, change);
		if (part.queue.paused) {
			return;
		}
		List<ScopeState<T>> all = part.line.scopes;
		for (int index = 0; index < all.size(); index++) {
			all.get(index).waiting += change;
		}
		if (part.line.closedBy == null) {
			this.turns.count(part, change);
		}
	}

	// Slots

	/**
	 * Chooses the task whose turn it is, among those that the gate lets start.
	 * @param isEligible selects task queues; it must select all or none of a category
	 */
	@Nullable Entry<T> next(Predicate<TaskQueue<T>> isEligible) {
		LinePart<T> part = this.turns.next(isEligible);
		while (part != null && ask(part.line) <= 0) {
			part = this.turns.next(isEligible);
		}
		return (part != null) ? part.first() : null;
	}

	/** Gives a task that waits for its key a line, because it gets a slot at once. */
	void enter(Entry<T> follower) {
		this.gate.queued(follower.task);
		follower.enter(open(lineOf(follower.task)));
	}

	/** Counts the slot that a task has got, and takes the task out of its line. */
	void started(Entry<T> entry, long nowNanos) {
		LinePart<T> part = entry.part();
		if (part != null) {
			this.turns.take(part);
			this.counts.noteStart(part.queue);
		}
		countSlot(entry.line(), 1, nowNanos);
		remove(entry);
		this.gate.started(entry.line().id, entry.task, part != null && part.wasHeld);
	}

	/** Takes tasks out of their lines that have run between two others, in their slot. */
	void passed(List<Entry<T>> entries) {
		for (int index = 0; index < entries.size();) {
			LinePart<T> part = Objects.requireNonNull(entries.get(index).part());
			int first = index;
			this.turns.take(part);
			while (index < entries.size() && entries.get(index).chain == part.tasks) {
				part.tasks.remove(entries.get(index++));
			}
			removed(part, index - first);
		}
	}

	/** Counts the slot that a task has given up. */
	void ended(Entry<T> entry, long nowNanos) {
		countSlot(entry.line(), -1, nowNanos);
		this.gate.ended(entry.line().id, entry.task);
		forgetIfIdle(entry.line());
	}

	private void countSlot(LineState<T> line, int change, long nowNanos) {
		line.slots += change;
		for (int index = 0; index < line.scopes.size(); index++) {
			line.scopes.get(index).slots += change;
		}
		Object kind = line.id.kind();
		if (kind != null) {
			this.slotsOfKinds.merge(kind, change, Integer::sum);
		}
		this.turns.slotsChanged(line.share, change, nowNanos);
	}

	// Asking the gate

	/** Asks about the lines that the start of a task may have closed. */
	void askAfterStart(LineState<T> line) {
		if (line.share == this.lane) {
			askIfWaiting(line);
			return;
		}
		for (LineState<T> other : line.share.lines) {
			if (other.closedBy == null) {
				askIfWaiting(other);
			}
		}
	}

	/** Asks about the lines that the free slot of a task may have opened. */
	void askAfterEnd(LineState<T> line) {
		askThoseAwaitingSlotsOf(line);
		if (line.share != this.lane) {
			// The task's result may have changed what its own scope may have.
			for (LineState<T> other : line.share.lines) {
				if (other.closedBy == null || other.closedBy.ofSlots() != null) {
					askIfWaiting(other);
				}
			}
		}
	}

	/** Asks about the lines that wait for a slot of one of this line's scopes. */
	void askThoseAwaitingSlotsOf(LineState<T> line) {
		if (line.areSlotsAwaited()) {
			line.scopes.forEach(this::askThoseAwaitingSlot);
		}
	}

	/** Asks about the lines that a higher limit of the lane may have opened. */
	void askAfterNewLimit() {
		askThoseAwaitingSlot(this.lane);
	}

	/**
	 * Opens only as many lines as can start, the longest waiting first. Thousands may
	 * wait for the slots of one scope.
	 */
	private void askThoseAwaitingSlot(ScopeState<T> scope) {
		for (SequencedSet<LineState<T>> awaiting : List.copyOf(scope.awaitingSlot.values())) {
			for (int opened = 1; !awaiting.isEmpty(); opened++) {
				LineState<T> line = awaiting.getFirst();
				Grant grant = this.gate.grant(line.id);
				follow(line, grant);
				if (line.awaitsSlotWith == awaiting || (grant != null && !grant.closes() && grant.starts() <= opened
						&& scope.scope.equals(grant.ofSlots()))) {
					break;
				}
			}
		}
	}

	/** Asks about all lines of a scope. */
	void recheck(Scope scope) {
		ScopeState<T> state = this.scopes.get(scope);
		if (state != null) {
			state.lines.forEach(this::askIfWaiting);
		}
	}

	private void askIfWaiting(LineState<T> line) {
		if (!line.parts.isEmpty()) {
			ask(line);
		}
	}

	/** Opens or closes a line as the gate says, and returns the starts that it has. */
	int ask(LineState<T> line) {
		Grant grant = this.gate.grant(line.id);
		follow(line, grant);
		return (grant != null) ? grant.starts() : Limit.ANY;
	}

	private void follow(LineState<T> line, @Nullable Grant grant) {
		Grant closing = (grant != null && grant.closes()) ? grant : null;
		if (closing == null && line.closedBy == null) {
			return;
		}
		awaitSlot(line, closing);
		if (closing != null && closing.reason() == line.obstacle()) {
			line.closedBy = closing;
			return;
		}
		boolean hasFilledBuffer = line.fillsBuffer();
		line.parts.values().forEach((part) -> count(part, -part.tasks.size));
		line.closedBy = closing;
		for (LinePart<T> part : line.parts.values()) {
			count(part, part.tasks.size);
			part.wasHeld |= line.isHeld();
			if (hasFilledBuffer && !line.fillsBuffer()) {
				this.counts.noteClosed(part.queue);
			}
		}
	}

	/** A scope without a slot frees none, so only a recheck can open its lines. */
	private void awaitSlot(LineState<T> line, @Nullable Grant closing) {
		ScopeState<T> scope = (closing != null && closing.ofSlots() != null) ? this.scopes.get(closing.ofSlots())
				: null;
		Set<LineState<T>> awaiting = (closing != null && scope != null && scope.slots > 0)
				? scope.awaitingSlot.computeIfAbsent(closing.reason(), (same) -> new LinkedHashSet<>()) : null;
		if (awaiting == line.awaitsSlotWith) {
			return;
		}
		if (line.awaitsSlotWith != null) {
			line.awaitsSlotWith.remove(line);
			Objects.requireNonNull(line.awaitsSlotOf).awaiting--;
			this.awaitingSlot--;
		}
		if (awaiting != null) {
			awaiting.add(line);
			Objects.requireNonNull(scope).awaiting++;
			this.awaitingSlot++;
		}
		line.awaitsSlotWith = awaiting;
		line.awaitsSlotOf = (awaiting != null) ? scope : null;
	}

	/** Whether each free slot may open a line. */
	boolean isLaneAwaited() {
		return this.lane.awaiting > 0;
	}

	/** Whether some free slot may open a line. */
	boolean isAnyAwaitingSlot() {
		return this.awaitingSlot > 0;
	}

	// Usage

	@Override
	public int limit() {
		return this.slots.limit();
	}

	@Override
	public int slotsOf(Scope scope) {
		ScopeState<T> state = this.scopes.get(scope);
		return (state != null) ? state.slots : 0;
	}

	@Override
	public int slotsOfKind(Object kind) {
		return this.slotsOfKinds.getOrDefault(kind, 0);
	}

	@Override
	public boolean hasWaiting(Scope scope) {
		return waitingOf(scope) > 0;
	}

	@Nullable ScopeState<T> find(Scope scope) {
		return this.scopes.get(scope);
	}

	int waitingOf(Scope scope) {
		ScopeState<T> state = this.scopes.get(scope);
		return (state != null) ? state.waiting : 0;
	}

	/** Whether several tasks of a scope wait in one queue that is not paused. */
	boolean hasSeveralInOneQueue(Scope scope) {
		ScopeState<T> state = this.scopes.get(scope);
		return state != null && state.lines.stream()
			.flatMap((line) -> line.parts.values().stream())
			.anyMatch((part) -> !part.queue.paused && part.tasks.size > 1);
	}

}
