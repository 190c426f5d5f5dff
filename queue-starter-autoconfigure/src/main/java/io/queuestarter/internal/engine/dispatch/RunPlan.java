package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.gate.Limit;

/**
 * The tasks that a {@link Run} may start: the next ones of each waiting scope, in the
 * order in which the {@link Turns} would choose them. They stay in their lines until the
 * run is closed. <em>Immutable.</em>
 *
 * @param shares the scopes in whose name they get slots, that with the fewest first
 * @param tasks the tasks of each of those
 * @param starts how many may start before a limit is asked again, or the consumer must
 * hear of a low mark
 * @param limit the slots that the lane may use
 * @param unreserved the part of them that any scope may take
 * @param bound beyond that part, a scope may take a slot if it has fewer than so many
 * @param allowsStretches whether its tasks are quick, and nothing counts their starts
 * @param standing what the scopes have at first; null if they do not share the slots
 */
record RunPlan<T>(List<ScopeState<T>> shares, List<List<Entry<T>>> tasks, int starts, int limit, int unreserved,
		int bound, @Nullable Standing standing, boolean allowsStretches) {

	private static final int MAX_TASKS = 512;

	/** Tasks are quick if the last run has started half as many as this. */
	private static final int QUICK_LENGTH = 64;

	/**
	 * Plans the next tasks. The caller holds the dispatcher's lock.
	 * @param length the most tasks of one scope
	 * @return null if each start needs the lock
	 */
	static <T> @Nullable RunPlan<T> of(Dispatcher<T> dispatcher, int length) {
		Collection<Turns.Waiter<T>> waiters = dispatcher.turns.equalWaiters();
		ShareUsage usage = dispatcher.turns.usage;
		boolean isShared = dispatcher.scoping.sharesSlots();
		if (waiters == null || dispatcher.lines.isLaneAwaited() || !dispatcher.gate().isOnlyLaneLimit(dispatcher.slots)
				|| (isShared && usage.mayBeginReserve(waiters.stream().map((waiter) -> waiter.share.scope.name())))) {
			return null;
		}
		int count = Math.min(waiters.size(), Math.min(Standing.MAX_SCOPES, 2 * length));
		List<ScopeState<T>> shares = new ArrayList<>(count);
		List<List<Entry<T>>> tasks = new ArrayList<>(count);
		Standing standing = isShared ? new Standing(count) : null;
		int starts = dispatcher.counts.stepsAboveLowMark();
		boolean allowsStretches = length >= QUICK_LENGTH && !isShared && !dispatcher.isOrdered()
				&& !dispatcher.lines.isAnyAwaitingSlot();
		for (Turns.Waiter<T> waiter : waiters) {
			if (shares.size() == count) {
				Objects.requireNonNull(standing).leaveOut(waiter.slots);
				break;
			}
			List<Entry<T>> own = inTurn(waiter, Math.min(Math.min(length, MAX_TASKS / count), Math.max(1, starts)));
			for (int index = 0; index < Math.min(own.size(), waiter.parts.size); index++) {
				Entry<T> first = own.get(index);
				int granted = dispatcher.gate().starts(first.line().id);
				if (granted <= 1) {
					return null;
				}
				allowsStretches &= granted == Limit.ANY;
				starts = Math.min(starts, Math.min(granted, WaitingCounts.stepsAboveLowMark(first.queue)));
			}
			if (standing != null) {
				standing.add(shares.size(), waiter.slots, own.size(), waiter.tasks > own.size());
			}
			shares.add(waiter.share);
			tasks.add(own);
		}
		int limit = dispatcher.slots.limit();
		return new RunPlan<>(shares, tasks, starts, limit, limit - usage.reserveSize(), usage.boundInReserve(),
				standing, allowsStretches);
	}

	/** The first task of each part, then the second of each, and so on. */
	private static <T> List<Entry<T>> inTurn(Turns.Waiter<T> waiter, int most) {
		List<Entry<T>> tasks = new ArrayList<>(Math.min(most, waiter.tasks));
		for (LinePart<T> part = waiter.parts.first; part != null && tasks.size() < most; part = part.next) {
			tasks.add(part.first());
		}
		for (int index = 0; index < tasks.size() && tasks.size() < most; index++) {
			Entry<T> next = tasks.get(index).next;
			if (next != null) {
				tasks.add(next);
			}
		}
		return tasks;
	}

	/**
	 * The tasks that a worker may claim as a {@link Stretch}, or null. They are half of
	 * its part of the plan.
	 */
	@Nullable Stretch<T> stretch(int claimed, int workers) {
		if (!this.allowsStretches) {
			return null;
		}
		List<Entry<T>> all = this.tasks.getFirst();
		int planned = Math.min(all.size(), this.starts);
		int length = Math.min(planned - claimed, planned / (2 * workers));
		return (length > 0) ? new Stretch<>(all.subList(claimed, claimed + length)) : null;
	}

	/**
	 * Whether the reserve for small scopes lets a scope with so many slots take another.
	 */
	boolean leavesReserve(int slots, int occupied) {
		return occupied < this.unreserved || slots < this.bound;
	}

}
