package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * Chooses which of the open {@link Lines} gets a free slot. The task queues, usually one
 * for each partition, take turns with one task each. If scopes share the slots, the one
 * with the fewest goes first: if A has 8 and B has 2, the slot goes to B. While the rate
 * is scarcer than the slots, they share that instead, or a quick scope would use it up.
 * <p>
 * Three things decide earlier: the rank (priority) of a task queue, whether it yields to
 * new records as the backlog of {@code fresh-first}, and the quota of secondary queues,
 * such as that of the retries. Queues that are equal in all three form a
 * <em>category</em>. The {@link Dispatcher}'s lock guards all state.
 */
/*
 * The scope is chosen before the queue. Otherwise a queue that holds only a slow scope,
 * such as a side partition, would get every second start.
 */
final class Turns<T> {

	private static final int CALLS_FOR_IDLE_SCOPES = 2;

	private final boolean isShared;

	private final Slots<T> slots;

	private final LaneRate<T> rate;

	private final BacklogShare backlog;

	final ShareUsage usage;

	private final ShareTurns shareTurns = new ShareTurns();

	/** Those with tasks in open lines. */
	private final List<Category<T>> categories = new ArrayList<>();

	/** Whether queues of a higher rank go first. */
	private boolean isRanked;

	private long number;

	Turns(Scoping<T> scoping, Slots<T> slots, LaneRate<T> rate, BacklogShare backlog) {
		this.isShared = scoping.sharesSlots();
		this.slots = slots;
		this.rate = rate;
		this.backlog = backlog;
		this.usage = new ShareUsage(slots, scoping.nanoTime());
	}

	void useRanks(boolean ranked) {
		this.isRanked = ranked;
	}

	/** Counts added tasks of an open part, or removed ones with a negative number. */
	void count(LinePart<T> part, int change) {
		Waiter<T> waiter = (part.waiter != null) ? part.waiter : enter(part);
		waiter.tasks += change;
		waiter.category.tasks += change;
		part.inTurns += change;
		if (part.inTurns == 0) {
			leave(part, waiter);
		}
	}

	private Waiter<T> enter(LinePart<T> part) {
		if (part.turn == LinePart.NO_TURN) {
			part.turn = this.number++;
		}
		ScopeState<T> share = part.line.share;
		Waiter<T> waiter = null;
		for (Waiter<T> other : share.waiters) {
			waiter = other.category.covers(part.queue) ? other : waiter;
		}
		if (waiter == null) {
			waiter = new Waiter<>(share, categoryOf(part.queue));
			if (share.turn == null) {
				share.turn = this.shareTurns.enter(share.scope.name());
				share.changed = this.number++;
			}
			share.waiters.add(waiter);
			waiter.category.add(waiter, this.isShared);
		}
		// The part of a line that opens again has kept its turn.
		LinePart<T> before = waiter.parts.last;
		while (before != null && before.turn > part.turn) {
			before = before.previous;
		}
		waiter.parts.addAfter(before, part);
		waiter.served = Math.max(waiter.served, part.turn);
		part.waiter = waiter;
		return waiter;
	}

	private Category<T> categoryOf(TaskQueue<T> queue) {
		for (Category<T> category : this.categories) {
			if (category.covers(queue)) {
				return category;
			}
		}
		Category<T> category = new Category<>(queue);
		this.categories.add(category);
		return category;
	}

	private void leave(LinePart<T> part, Waiter<T> waiter) {
		waiter.parts.remove(part);
		part.waiter = null;
		if (waiter.parts.size == 0) {
			waiter.share.waiters.remove(waiter);
			waiter.category.remove(waiter);
			if (waiter.category.bySlots.isEmpty()) {
				this.categories.remove(waiter.category);
			}
		}
	}

	/** The part whose turn it is, or null. */
	@Nullable LinePart<T> next(Predicate<TaskQueue<T>> isEligible) {
		boolean isByTurn = this.isShared && isRateScarcer();
		int bound = bound();
		int lowestRank = lowestRank(bound);
		Waiter<T> best = null;
		for (int index = 0; index < this.categories.size(); index++) {
			Waiter<T> next = this.categories.get(index).next(bound, isByTurn);
			if (next != null && next.category.rank >= lowestRank && (best == null || isBetter(next, best, isByTurn))
					&& isEligible.test(next.part().queue)) {
				best = next;
			}
		}
		return (best != null) ? best.part() : null;
	}

	/** Whether the next scope of one category goes before that of another. */
	private boolean isBetter(Waiter<T> one, Waiter<T> other, boolean isByTurn) {
		if (this.isRanked && one.category.rank != other.category.rank) {
			return one.category.rank > other.category.rank;
		}
		if (one.category.yields != other.category.yields) {
			return one.category.yields == this.backlog.isDue();
		}
		if (!this.isShared) {
			return one.part().turn < other.part().turn;
		}
		int order = (isByTurn ? Waiter.BY_TURN : Waiter.BY_SLOTS).compare(one, other);
		return (order != 0) ? order < 0 : one.served < other.served;
	}

	/** Uses up the turn of a part, whose first task is about to leave it. */
	void take(LinePart<T> part) {
		Waiter<T> waiter = Objects.requireNonNull(part.waiter);
		if (part.next != null) {
			waiter.parts.remove(part);
			waiter.parts.add(part);
		}
		part.turn = this.number++;
		waiter.served = part.turn;
		if (this.isShared) {
			ScopeState<T> share = waiter.share;
			double seconds = isRateScarcer() ? this.rate.secondsOf(part.first().task) : 0;
			this.shareTurns.take(share.scope.name(), Objects.requireNonNull(share.turn), seconds,
					(seconds > 0) ? this.categories.stream().mapToInt((each) -> each.bySlots.size()).sum() : 1);
			share.turn = this.shareTurns.next(share.scope.name());
		}
	}

	/** Sorts a scope anew after it has got a slot (1), or has given one up (-1). */
	void slotsChanged(ScopeState<T> share, int change, long nowNanos) {
		if (this.isShared) {
			this.usage.change(share.scope.name(), change, Math.max(0, change), nowNanos);
			share.changed = this.number++;
			sortAnew(share);
		}
	}

	private static <T> void sortAnew(ScopeState<T> share) {
		for (Waiter<T> waiter : share.waiters) {
			waiter.category.remove(waiter);
			waiter.category.add(waiter, true);
		}
	}

	/** Takes the start of a task back, which does not run after all. */
	void refund(@Nullable ScopeState<T> share, T task, long nowNanos) {
		if (this.isShared && share != null) {
			String name = share.scope.name();
			this.usage.change(name, 0, -1, nowNanos);
			if (this.shareTurns.refund(name, this.rate.secondsOf(task)) && share.turn != null) {
				share.turn = this.shareTurns.next(name);
				sortAnew(share);
			}
		}
	}

	/** Call it several times a second. */
	void update(boolean isAnyWaiting) {
		if (this.isShared) {
			this.usage.updateReserve();
			this.shareTurns.forget(!isAnyWaiting && !isRateScarcer());
		}
	}

	private boolean isRateScarcer() {
		return this.rate.isScarcerThan(this.slots.unused());
	}

	/** A scope may take a free slot if it has fewer slots than this number. */
	int bound() {
		return this.isShared ? this.usage.bound() : Integer.MAX_VALUE;
	}

	/**
	 * The lowest rank that may get a slot. If scopes wait only because they must leave
	 * the reserve free, those slots must not go to a lower rank.
	 */
	private int lowestRank(int bound) {
		int lowest = Integer.MIN_VALUE;
		for (int index = 0; this.isRanked && index < this.categories.size(); index++) {
			Category<T> category = this.categories.get(index);
			if (category.isRegular() && category.bySlots.first().slots >= bound) {
				lowest = Math.max(lowest, category.rank);
			}
		}
		return lowest;
	}

	/** Roughly the number of regular or of secondary tasks that may take a free slot. */
	int startable(boolean ofRegular) {
		int bound = bound();
		int lowestRank = lowestRank(bound);
		int sum = 0;
		for (int index = 0; index < this.categories.size(); index++) {
			Category<T> category = this.categories.get(index);
			if (category.isRegular() == ofRegular && category.rank >= lowestRank) {
				sum += category.startable(bound, this.slots.limit());
			}
		}
		return sum;
	}

	/**
	 * Number of calls that may run beyond those that the {@link CallGate} allows. A scope
	 * without a call does not wait for the long computations of another.
	 */
	int extraCalls() {
		for (int index = 0; this.isShared && index < this.categories.size(); index++) {
			if (this.categories.get(index).bySlots.first().slots == 0) {
				return CALLS_FOR_IDLE_SCOPES;
			}
		}
		return 0;
	}

	/**
	 * The waiting scopes, that with the fewest slots first; or null if the category of a
	 * task decides about its turn.
	 */
	@Nullable Collection<Waiter<T>> equalWaiters() {
		if (this.categories.isEmpty()) {
			return List.of();
		}
		Category<T> first = this.categories.getFirst();
		return (this.categories.size() == 1 && first.isRegular() && !first.yields) ? first.bySlots : null;
	}

	/** The open parts of one scope in one category, the next first. */
	static final class Waiter<T> {

		private static final Comparator<Waiter<?>> BY_SLOTS = (one, other) -> (one.slots != other.slots)
				? Integer.compare(one.slots, other.slots) : Long.compare(one.changed, other.changed);

		private static final Comparator<Waiter<?>> BY_TURN = (one, other) -> one.turn.compareTo(other.turn);

		final ScopeState<T> share;

		final Chain<LinePart<T>> parts = new Chain<>();

		private final Category<T> category;

		int tasks;

		/** The slots of its scope when it was last sorted; 0 if they are not shared. */
		int slots;

		/** When those slots had last changed. */
		private long changed;

		/** The turn of its scope at that time. */
		private ShareTurns.Turn turn = new ShareTurns.Turn(0, 0);

		/**
		 * When it last started a task, which decides between the categories of a scope.
		 */
		private long served;

		private Waiter(ScopeState<T> share, Category<T> category) {
			this.share = share;
			this.category = category;
		}

		private LinePart<T> part() {
			return Objects.requireNonNull(this.parts.first);
		}

	}

	/** The scopes that wait in task queues of one kind, rank and precedence. */
	private static final class Category<T> {

		/** Null for regular queues. */
		private final @Nullable Object kind;

		private final int rank;

		private final boolean yields;

		private final NavigableSet<Waiter<T>> bySlots = new TreeSet<>(Waiter.BY_SLOTS);

		private final NavigableSet<Waiter<T>> byTurn = new TreeSet<>(Waiter.BY_TURN);

		private int tasks;

		Category(TaskQueue<T> queue) {
			this.kind = kindOf(queue);
			this.rank = queue.rank;
			this.yields = queue.yields;
		}

		/** A secondary queue that forms batches of its own is a category by itself. */
		private static @Nullable Object kindOf(TaskQueue<?> queue) {
			return queue.regular ? null : queue.batched ? queue : queue.quota;
		}

		boolean covers(TaskQueue<T> queue) {
			return kindOf(queue) == this.kind && queue.rank == this.rank && queue.yields == this.yields;
		}

		boolean isRegular() {
			return this.kind == null;
		}

		void add(Waiter<T> waiter, boolean isShared) {
			waiter.slots = isShared ? waiter.share.slots : 0;
			waiter.changed = waiter.share.changed;
			waiter.turn = Objects.requireNonNull(waiter.share.turn);
			this.bySlots.add(waiter);
			this.byTurn.add(waiter);
		}

		void remove(Waiter<T> waiter) {
			this.bySlots.remove(waiter);
			this.byTurn.remove(waiter);
		}

		/** The next among the scopes with fewer than {@code bound} slots, or null. */
		@Nullable Waiter<T> next(int bound, boolean isByTurn) {
			Waiter<T> fewest = this.bySlots.first();
			if (fewest.slots >= bound) {
				return null;
			}
			return isByTurn ? this.byTurn.stream().filter((waiter) -> waiter.slots < bound).findFirst().orElseThrow()
					: fewest;
		}

		/** Counts the tasks that can start before their scopes reach the bound. */
		int startable(int bound, int enough) {
			if (bound == Integer.MAX_VALUE) {
				return this.tasks;
			}
			int sum = 0;
			for (Waiter<T> waiter : this.bySlots) {
				if (waiter.slots >= bound || sum >= enough) {
					break;
				}
				sum += Math.min(waiter.tasks, bound - waiter.slots);
			}
			return sum;
		}

	}

}
