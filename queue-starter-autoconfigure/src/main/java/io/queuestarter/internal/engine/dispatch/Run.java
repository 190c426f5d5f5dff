package io.queuestarter.internal.engine.dispatch;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

import org.jspecify.annotations.Nullable;

/**
 * Lets the workers of a {@link Dispatcher} start and end tasks without its lock, while no
 * limit is near (ADR 23). It has a {@link RunPlan} of the next tasks, and a log of the
 * <em>steps</em> that workers have taken. A step frees a slot, takes a task, or does
 * both.
 * <p>
 * Whoever takes the lock first closes the run, and applies its steps to the lines, keys
 * and limits. So the holder of the lock always finds the whole state.
 * <em>Thread-safe.</em>
 */
/*
 * A step is one compare-and-set, which also replaces all counts that the next step needs.
 * It fails once the run is closed. So a worker may read state that the lock guards: if
 * that has changed, its step fails, and it takes the lock. For the same reason, no
 * wake-up is lost.
 */
final class Run<T> {

	/** Bounds the time for which applying the steps holds the lock. */
	private static final int MAX_STEPS = 512;

	private final Dispatcher<T> dispatcher;

	private final RunPlan<T> plan;

	/** Null once the run is closed. */
	private final AtomicReference<@Nullable Step<T>> last;

	/** Opens a run. The caller holds the lock. */
	Run(Dispatcher<T> dispatcher, RunPlan<T> plan) {
		this.dispatcher = dispatcher;
		this.plan = plan;
		Step<T> start = new Step<>();
		start.free = dispatcher.slots.free;
		start.occupied = dispatcher.slots.occupied;
		start.reserved = dispatcher.workers.reserved;
		start.calls = dispatcher.workers.calls;
		start.standing = plan.standing();
		start.waiting = dispatcher.counts.all();
		this.last = new AtomicReference<>(start);
	}

	/**
	 * Frees a slot, and gives a worker its next task.
	 * @param ended the caller's slot, whose task has ended; or null
	 * @return the step, or null if the caller must take the lock instead
	 */
	@Nullable Step<T> step(Caller caller, Slots.@Nullable Slot<T> ended) {
		Entry<T> entry = (ended != null) ? ended.occupant() : null;
		if (entry != null && (!this.dispatcher.lock.mayEndInRun(entry) || entry.line().areSlotsAwaited())) {
			return null;
		}
		Step<T> step = null;
		try {
			step = append(caller, ended, entry);
		}
		catch (OutOfMemoryError ex) {
			// The way with the lock needs less memory.
			return null;
		}
		finally {
			if (step == null && ended != null) {
				ended.put(entry);
			}
		}
		Entry<T> started = (step != null) ? step.started : null;
		if (step != null && started != null) {
			if (entry != null && step.isOfSameKey) {
				started.enter(entry.line());
			}
			Objects.requireNonNull(step.slot).put(started);
			this.dispatcher.workers.gate.callBegins();
		}
		return step;
	}

	private @Nullable Step<T> append(Caller caller, Slots.@Nullable Slot<T> slot, @Nullable Entry<T> ended) {
		KeyState<T> key = (ended != null) ? ended.key : null;
		Entry<T> follower = (ended != null && key != null) ? key.after(ended) : null;
		if (follower != null && !follower.queue.isPlain()) {
			return null;
		}
		long now = this.dispatcher.scoping.now();
		for (Step<T> before = this.last.get(); before != null && before.number < MAX_STEPS; before = this.last.get()) {
			Step<T> step = new Step<>(before, caller, ended, now);
			if (!decide(step, caller, follower)) {
				return null;
			}
			if (step.started != null) {
				step.occupy(slot);
			}
			else if (slot != null) {
				step.free(slot);
			}
			step.reserve(this.dispatcher.workers.gate, this.plan.unreserved());
			if (this.last.compareAndSet(before, step)) {
				return step;
			}
		}
		return null;
	}

	/**
	 * Chooses the task that a step starts, if any. Returns false if only the lock can.
	 */
	private boolean decide(Step<T> step, Caller caller, @Nullable Entry<T> follower) {
		boolean hasSlot = step.occupied < this.plan.limit();
		boolean mayCall = caller != Caller.OTHER && hasSlot && (follower != null || step.waiting > 0)
				&& this.dispatcher.workers.gate.allowed(1, step.calls) > 0;
		if (mayCall && follower != null && mayGoOnWithKey(step, follower)) {
			step.started = follower;
			step.isOfSameKey = true;
			step.followers++;
			return true;
		}
		step.waiting += (follower != null) ? 1 : 0;
		if (step.standing != null && step.ended != null && !noteEnd(step, step.standing, step.ended, follower)) {
			return false;
		}
		step.started = (mayCall && step.claimed + step.followers < this.plan.starts()) ? claim(step) : null;
		// Another thread leaves the waiting tasks to the workers that its step reserves.
		return step.started != null || step.waiting == 0 || !hasSlot
				|| (caller == Caller.OTHER && step.occupied < this.plan.unreserved());
	}

	/** A key keeps a slot only if no other task waits for that slot, or for its turn. */
	private boolean mayGoOnWithKey(Step<T> step, Entry<T> follower) {
		LineState<T> line = Objects.requireNonNull(step.ended).line();
		int others = step.waiting;
		boolean isAlone = others == 0 || (step.standing == null && others < this.plan.limit() - step.occupied
				&& this.dispatcher.workers.gate.allowed(others + 1, step.calls) > others);
		int index = (step.standing != null) ? this.plan.shares().indexOf(line.share) : Standing.NONE;
		int slots = (step.standing != null && index != Standing.NONE) ? step.standing.slots(index) : line.share.slots;
		return isAlone && this.plan.leavesReserve(slots - 1, step.occupied)
				&& this.dispatcher.lines.lineOf(follower.task).equals(line.id)
				&& this.dispatcher.gate().starts(line.id) > step.claimed + step.followers + 1;
	}

	/** Returns false if the follower may need a worker for a slot of the reserve. */
	private boolean noteEnd(Step<T> step, Standing standing, Entry<T> ended, @Nullable Entry<T> follower) {
		ScopeState<T> share = ended.line().share;
		int index = this.plan.shares().indexOf(share);
		standing.ended(index);
		if (follower == null) {
			return true;
		}
		boolean isOfSameShare = this.dispatcher.scoping.scopeOf().apply(follower.task).share().equals(share.scope);
		standing.queued(isOfSameShare ? index : Standing.NONE);
		return step.occupied + 1 < this.plan.unreserved() || step.occupied + 1 >= this.plan.limit()
				|| (isOfSameShare && index != Standing.NONE && standing.slots(index) + 1 >= this.plan.bound());
	}

	/** Takes the planned task whose turn it is, or returns null. */
	private @Nullable Entry<T> claim(Step<T> step) {
		Standing standing = step.standing;
		int share = (standing != null) ? standing.next() : this.plan.tasks().size() - 1;
		if (share == Standing.NONE
				|| (standing != null && !this.plan.leavesReserve(standing.slots(share), step.occupied))) {
			return null;
		}
		List<Entry<T>> tasks = this.plan.tasks().get(share);
		int index = (standing != null) ? tasks.size() - standing.left(share) : step.claimed;
		if (index >= tasks.size()) {
			return null;
		}
		if (standing != null) {
			standing.start(share);
		}
		step.claimed++;
		step.waiting--;
		step.stretch = (step.ended != null) ? this.plan.stretch(step.claimed, step.occupied + 1) : null;
		step.claimed += (step.stretch != null) ? step.stretch.size() : 0;
		return tasks.get(index);
	}

	/** Number of planned tasks that have started, but still count as waiting. */
	int claimed() {
		Step<T> step = this.last.get();
		return (step != null) ? step.claimed : 0;
	}

	/**
	 * Ends the run, and applies its steps in their order. The caller holds the lock.
	 * @return the number of planned tasks that have started
	 */
	int close() {
		Step<T> end = Objects.requireNonNull(this.last.getAndSet(null));
		Step<T> step = end;
		while (step.previous != null) {
			step.previous.next = step;
			step = step.previous;
		}
		int started = end.claimed;
		for (step = step.next; step != null; step = step.next) {
			apply(step);
			if (step.stretch != null) {
				started -= takeBack(step.stretch, Objects.requireNonNull(step.started), step.nanos);
			}
		}
		this.dispatcher.slots.free = end.free;
		this.dispatcher.slots.occupied = end.occupied;
		this.dispatcher.workers.reserved = end.reserved;
		this.dispatcher.workers.calls = end.calls;
		// A follower may have found its line closed by a slot that is free by now.
		for (step = end; step != null && this.dispatcher.lines.isAnyAwaitingSlot(); step = step.previous) {
			if (step.ended != null) {
				this.dispatcher.lines.askThoseAwaitingSlotsOf(step.ended.line());
			}
		}
		return started;
	}

	private void apply(Step<T> step) {
		if (step.isOfSameKey) {
			this.dispatcher.starts.passedOn(Objects.requireNonNull(step.ended), Objects.requireNonNull(step.started),
					step.nanos);
			return;
		}
		if (step.ended != null) {
			this.dispatcher.starts.ended(step.ended, step.nanos);
		}
		if (step.started != null) {
			this.dispatcher.starts.started(step.started, step.nanos);
		}
	}

	/**
	 * Counts the tasks of a stretch that have begun, and returns the number of the
	 * others.
	 */
	private int takeBack(Stretch<T> stretch, Entry<T> first, long nanos) {
		List<Entry<T>> begun = stretch.close();
		if (!begun.isEmpty()) {
			this.dispatcher.lines.passed(begun.subList(0, begun.size() - 1));
			this.dispatcher.starts.ended(first, nanos);
			this.dispatcher.starts.started(begun.getLast(), nanos);
		}
		return stretch.size() - begun.size();
	}

	/** Who takes a step. */
	enum Caller {

		/** A worker that has just started. */
		NEW_WORKER,

		/** A worker whose call has returned. */
		WORKER,

		/** A thread that only frees a slot. */
		OTHER

	}

	/**
	 * One step, with the counts after it. Once it is in the log, only {@link #close()}
	 * writes to it.
	 */
	static final class Step<T> {

		private final @Nullable Step<T> previous;

		private @Nullable Step<T> next;

		private final int number;

		private final @Nullable Entry<T> ended;

		private @Nullable Entry<T> started;

		/** Whether the started task has got its key from the ended one. */
		private boolean isOfSameKey;

		/** The slot of the started task, or null. */
		Slots.@Nullable Slot<T> slot;

		/** The tasks that the caller may run after the started one, or null. */
		@Nullable Stretch<T> stretch;

		/** The workers that the caller must start. */
		int workersToStart;

		private final long nanos;

		private Slots.@Nullable Slot<T> free;

		private int occupied;

		private int reserved;

		private int calls;

		private int claimed;

		/** The tasks that have started in the slot of their key. */
		private int followers;

		/** Null unless scopes share the slots. */
		private @Nullable Standing standing;

		/**
		 * The tasks that wait for a slot, also those that have got their key in this run.
		 */
		private int waiting;

		private Step() {
			this.previous = null;
			this.number = 0;
			this.ended = null;
			this.nanos = 0;
		}

		private Step(Step<T> previous, Caller caller, @Nullable Entry<T> ended, long nanos) {
			this.previous = previous;
			this.number = previous.number + 1;
			this.ended = ended;
			this.nanos = nanos;
			this.free = previous.free;
			this.occupied = previous.occupied - ((ended != null) ? 1 : 0);
			this.reserved = previous.reserved - ((caller == Caller.NEW_WORKER) ? 1 : 0);
			this.calls = previous.calls - ((caller == Caller.WORKER) ? 1 : 0);
			this.claimed = previous.claimed;
			this.followers = previous.followers;
			this.waiting = previous.waiting;
			this.standing = (previous.standing != null) ? new Standing(previous.standing) : null;
		}

		/** Gives the started task the caller's own slot, or with null a free one. */
		private void occupy(Slots.@Nullable Slot<T> own) {
			this.slot = (own != null) ? own : this.free;
			// In a step that is going to fail, the stack may seem empty.
			if (own == null && this.slot != null) {
				this.free = this.slot.nextFree;
			}
			this.occupied++;
			this.calls++;
		}

		private void free(Slots.Slot<T> own) {
			own.put(null);
			own.nextFree = this.free;
			this.free = own;
		}

		private void reserve(CallGate gate, int usableSlots) {
			this.workersToStart = Workers.missing(gate, Math.min(this.waiting, usableSlots - this.occupied), this.calls,
					this.reserved);
			this.reserved += this.workersToStart;
		}

	}

}
