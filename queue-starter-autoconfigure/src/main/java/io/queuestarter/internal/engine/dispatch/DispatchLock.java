package io.queuestarter.internal.engine.dispatch;

import java.util.Objects;
import java.util.concurrent.locks.Condition;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.lock.BriefLock;

/**
 * The lock of a {@link Dispatcher}, and the {@link Run} with which workers pass it by. It
 * is never held while a task runs, a thread starts or a listener is called. So what its
 * holder has decided about those happens when it is released.
 */
final class DispatchLock<T> {

	private static final int MIN_PLAN_LENGTH = 8;

	private static final int MAX_PLAN_LENGTH = 512;

	private final BriefLock lock = new BriefLock();

	/** Is called when so few tasks wait that the consumer should add more. */
	private final Runnable lowMarkListener;

	private final Dispatcher<T> dispatcher;

	/** Set once, before the first task; null if there are no runs. */
	private @Nullable Predicate<? super T> hasSucceeded;

	/** Volatile; null while workers must take the lock. */
	private volatile @Nullable Run<T> run;

	/**
	 * Follows what the last run has used, so that planning costs little for each task.
	 */
	private int planLength = MIN_PLAN_LENGTH;

	/** How often the lock was taken. */
	private long locks;

	DispatchLock(Dispatcher<T> dispatcher, Runnable lowMarkListener) {
		this.dispatcher = dispatcher;
		this.lowMarkListener = lowMarkListener;
	}

	void allowRuns(Predicate<? super T> success) {
		this.hasSucceeded = success;
	}

	/** Only for a dispatcher without runs, because waiting for it releases the lock. */
	Condition newCondition() {
		return this.lock.newCondition();
	}

	/** Like {@link #lock()}, but returns false instead of waiting. */
	boolean tryLock() {
		boolean isTaken = this.lock.tryLock();
		if (isTaken) {
			closeRunOrUnlock();
		}
		return isTaken;
	}

	/** How often the lock was taken before the caller took it to ask. */
	long countBefore() {
		return --this.locks;
	}

	/** Takes the lock, and applies the steps that workers have taken without it. */
	void lock() {
		this.lock.lock();
		closeRunOrUnlock();
	}

	private void closeRunOrUnlock() {
		this.locks++;
		Run<T> open = this.run;
		if (open != null) {
			this.run = null;
			try {
				this.planLength = Math.clamp(Math.max(2L * open.close(), this.planLength / 2), MIN_PLAN_LENGTH,
						MAX_PLAN_LENGTH);
			}
			catch (Throwable ex) {
				this.lock.unlock();
				throw ex;
			}
		}
	}

	/** Releases the lock, and tells the consumer if there is room for more tasks. */
	void unlock() {
		boolean hasRoom = this.lock.getHoldCount() == 1 && this.dispatcher.counts.takeRoom();
		this.dispatcher.counts.show();
		this.lock.unlock();
		if (hasRoom) {
			this.lowMarkListener.run();
		}
	}

	/** Releases the lock, and starts workers for the tasks that may run now. */
	void unlockAndGoOn() {
		int workersToStart = 0;
		try {
			workersToStart = this.dispatcher.starts.reserveWorkers();
			openRun();
		}
		finally {
			try {
				unlock();
			}
			finally {
				this.dispatcher.workers.tryStart(workersToStart);
			}
		}
	}

	/**
	 * Takes a step of the open run, or else the lock. The caller must not hold the lock.
	 * @return null if the caller holds the lock now
	 */
	Run.@Nullable Step<T> stepOrLock(Run.Caller caller, Slots.@Nullable Slot<T> ended, boolean mayStep) {
		Run<T> open = this.run;
		Run.Step<T> step = (open != null && mayStep) ? open.step(caller, ended) : null;
		if (step == null) {
			this.lock.lock();
			// The last holder may have opened a new run. Otherwise each worker that has
			// waited for the lock would plan one.
			Run<T> newer = this.run;
			step = (newer != null && newer != open) ? newer.step(caller, ended) : null;
			if (step == null) {
				closeRunOrUnlock();
				return null;
			}
			this.lock.unlock();
		}
		this.dispatcher.workers.tryStart(step.workersToStart);
		return step;
	}

	/** Lets workers pass the lock by once it is released, if no limit is near. */
	void openRun() {
		if (this.hasSucceeded == null || this.lock.getHoldCount() > 1) {
			return;
		}
		try {
			RunPlan<T> plan = RunPlan.of(this.dispatcher, this.planLength);
			this.run = (plan != null) ? new Run<>(this.dispatcher, plan) : null;
		}
		catch (OutOfMemoryError ex) {
			// Workers then take the lock.
			this.run = null;
		}
	}

	/** Whether the end of a task changes nothing but its slot and key. Needs no lock. */
	boolean mayEndInRun(Entry<T> entry) {
		KeyState<T> key = entry.key;
		return Objects.requireNonNull(this.hasSucceeded).test(entry.task) && (key == null
				|| (key.isPlain() && Objects.requireNonNull(this.dispatcher.order).isFinished(entry.task)));
	}

	/** A count without the tasks that the open run has started. Needs no lock. */
	int withoutClaimed(int tasks) {
		Run<T> open = this.run;
		return (open != null) ? Math.max(0, tasks - open.claimed()) : tasks;
	}

}
