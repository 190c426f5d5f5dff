package io.queuestarter.internal.engine.dispatch.limit;

import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

/**
 * Keeps the tasks in flight below the number at which they time out. <em>Not
 * thread-safe.</em>
 */
/*
 * A service finishes a call also if its caller has left. Calls that replace those that
 * timed out would wait behind them, and time out, too. So a task that times out takes its
 * slot with it. Each success adds one, and the limit doubles at most once in a round.
 *
 * After a timeout, the limit stops rising when tasks have used up a part of the time
 * between their usual duration and that timeout. All instances wait in the same line, so
 * they stop at the same point without knowing of each other.
 *
 * No instance can take back its first calls, so the instances divide them by their share
 * of the partitions. If all slots are held by tasks that hang, nothing would raise the
 * limit. So the group adds one slot a second while nothing succeeds.
 */
final class OverloadLimit {

	/** Tasks that the group starts with, unless one instance may have more. */
	private static final int GROUP_START = 250;

	/** Tasks that the group starts with after a pause, and a new instance at least. */
	private static final int FEW = 10;

	/** The part of the time up to the timeout that waiting may take. */
	private static final double WAITING = 0.25;

	/** With less headroom than this, a {@link LineCheck} looks for the reason. */
	private static final double STALLED = 0.25;

	/** What a task adds to the limit that returns at once, compared to one that waits. */
	private static final double INSTANT = 0.05;

	private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** After this time with few tasks, or that of a timeout, the limit starts anew. */
	private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

	/**
	 * After a pause, too few tasks run to form a line. If none answers in this time, they
	 * are long calls, whose slow start could last for an hour.
	 */
	private static final long LONG_CALL_NANOS = TimeUnit.SECONDS.toNanos(15);

	private final Successes successes;

	private int most;

	private final int batchSize;

	/** This instance's part of the group's partitions; 0 before it has any. */
	private double share;

	/** The limit, unrounded. */
	private double level;

	private double roundStartLevel;

	private Rounds rounds = new Rounds();

	private LineCheck lineCheck = new LineCheck();

	/** Duration of the last task that lowered the limit; 0 once it has recovered. */
	private long timeoutNanos;

	private long restartedNanos;

	/**
	 * Since when the tasks after a pause are without an answer; null once one has come.
	 */
	private @Nullable Long unansweredNanos;

	/** Last time at which a slot was free or was added. */
	private long roomNanos;

	/** Last time at which the limit was in use. */
	private long usedNanos;

	OverloadLimit(Successes successes, int most, int batchSize, long nowNanos) {
		this.successes = successes;
		this.most = most;
		this.batchSize = batchSize;
		this.level = most;
		this.roomNanos = nowNanos;
		this.usedNanos = nowNanos;
		this.restartedNanos = nowNanos;
	}

	int limit() {
		return (int) this.level;
	}

	/** Changes the highest limit. One that does not apply stays so. */
	void resize(int newMost) {
		boolean isReleased = this.level == this.most;
		this.most = newMost;
		set(isReleased ? newMost : Math.min(this.level, newMost));
	}

	LimitReason reason() {
		return (this.timeoutNanos > 0) ? LimitReason.TIMEOUTS : LimitReason.SLOW_START;
	}

	/** Successes prove nothing about a limit that is far from being reached. */
	boolean isUsed(int tasks) {
		return 2 * tasks >= limit();
	}

	private double share() {
		return (this.share > 0) ? this.share : 1;
	}

	private int start() {
		return part(Math.max(this.most, GROUP_START) * share());
	}

	private int part(double tasks) {
		return (int) Math.min(this.most, Math.max(this.batchSize, Math.ceil(tasks)));
	}

	/** A new instance starts lower still: the others may fill the service already. */
	void share(double newShare, long nowNanos) {
		double before = this.share;
		this.share = newShare;
		this.usedNanos = nowNanos;
		if (before == 0) {
			set(Math.min(start(), part(Math.max(FEW, start() * newShare))));
		}
		else if (newShare < before) {
			set(Math.max(Math.min(this.level, start()), this.level * newShare / before));
		}
		else if (this.timeoutNanos == 0) {
			raise(Math.min(start(), Math.ceil(this.level * Math.pow(newShare / before, 2))));
		}
	}

	/** Leaves the start to somebody else, unless tasks have timed out. */
	void release() {
		if (this.timeoutNanos == 0) {
			set(this.most);
		}
	}

	/** The service may still work on a task that was cancelled, too. */
	void cancelled() {
		set(Math.max(Math.min(this.level, part(FEW)), this.level - 1));
	}

	/** A pause starts or ends. */
	void restart(int inFlight, long nowNanos) {
		this.usedNanos = nowNanos;
		this.restartedNanos = nowNanos;
		this.unansweredNanos = nowNanos;
		set(Math.min(this.level, Math.max(part(FEW * share()), inFlight)));
	}

	void timedOut(TimeoutCause cause, long startedNanos, long nowNanos, int inFlight, int otherLimit) {
		double least = switch (cause) {
			case TASK -> Double.MAX_VALUE;
			// If other instances have filled the line, this one sees no slow success.
			case UNKNOWN -> (share() < 1) ? part(start() / 4.0) : Double.MAX_VALUE;
			case SERVICE, OVERLOAD -> 1;
		};
		if (this.level < least) {
			return;
		}
		this.unansweredNanos = null;
		this.timeoutNanos = Math.max(1, nowNanos - startedNanos);

		set(Math.max(least, Math.min(this.level, (cause == TimeoutCause.OVERLOAD) ? inFlight : otherLimit) - 1));
	}

	private void set(double newLevel) {
		this.level = newLevel;
		this.roundStartLevel = newLevel;
		this.lineCheck = new LineCheck();
		if (newLevel == this.most) {
			this.unansweredNanos = null;
			this.rounds = new Rounds();
		}
	}

	/** Call it before the success is added to the others. */
	void succeeded(long startedNanos, long nowNanos, int tasks) {

		// A long job from before a pause would make the first round last for minutes.
		if (this.level == this.most || !isUsed(tasks) || startedNanos - this.restartedNanos < 0) {
			return;
		}
		this.unansweredNanos = null;
		boolean isOvertaken = this.successes.hasOvertaken(startedNanos, nowNanos);
		// One job that has extended its timeout would prolong a round, too.
		if (isOvertaken && this.timeoutNanos > 0 && nowNanos - startedNanos > 2 * this.timeoutNanos) {
			return;
		}
		// More slots would only make a line longer that is growing already.
		boolean hasQueued = this.rounds.isSlower(nowNanos - startedNanos) && !isOvertaken;
		if (this.rounds.add(startedNanos, nowNanos)) {
			boolean isStalled = this.rounds.isSettled() && headroom((long) this.rounds.latestNanos()) < STALLED;
			double change = this.lineCheck.afterRound(this.rounds, this.level, isStalled, share());
			this.level = Math.max(1, Math.min(Math.nextDown((double) this.most), this.level + change));
			this.roundStartLevel = this.level;
		}
		if (hasQueued) {
			return;
		}
		double waited = (nowNanos - startedNanos) / Math.max(Rounds.SHORTEST_NANOS, this.timeoutNanos * INSTANT);
		raise(Math.min(2 * this.roundStartLevel,
				this.level + Math.max(INSTANT, Math.min(1, waited)) * headroom(nowNanos - startedNanos)));
		if (this.level == this.most) {
			this.timeoutNanos = 0;
		}
	}

	/** From 1, if tasks do not wait, to 0. A timeout that tasks outlast is no limit. */
	private double headroom(long nanos) {
		double usual = this.rounds.usualNanos();
		if (this.timeoutNanos == 0 || (this.rounds.isSettled() && this.timeoutNanos <= usual)) {
			return 1;
		}
		// One quick call shows that there is no line, however slow others are.
		double latest = Successes.isInstant(nanos) ? this.rounds.latestNanos() : nanos;
		double used = (latest - usual) / (WAITING * (this.timeoutNanos - usual));
		return this.rounds.isSettled() ? Math.max(0, Math.min(1, 1 - used)) : 0;
	}

	/** Raises a limit that successes cannot raise: it is not used, or there are none. */
	void look(long nowNanos, int inFlight) {
		if (isUsed(inFlight)) {
			this.usedNanos = nowNanos;
		}
		else if (nowNanos - this.usedNanos >= Math.max(IDLE_NANOS, this.timeoutNanos)) {
			this.unansweredNanos = null;
			raise(start());
		}
		Long unanswered = this.unansweredNanos;
		if (unanswered != null && (!isUsed(inFlight) || nowNanos - unanswered >= LONG_CALL_NANOS)) {
			this.unansweredNanos = nowNanos;
			raise(2.0 * inFlight);
		}
		long silence = (long) (Math.max(SILENCE_NANOS, 2 * this.successes.quickestNanos()) / share());
		if (inFlight < limit()) {
			this.roomNanos = nowNanos;
		}
		else if (nowNanos - this.roomNanos >= silence && !this.successes.isAnyAfter(nowNanos - silence)) {
			this.roomNanos = nowNanos;
			raise(this.level + 1);
		}
	}

	private void raise(double newLevel) {
		if (newLevel >= this.most && this.level < this.most) {
			set(this.most);
		}
		this.level = Math.min(this.most, Math.max(this.level, newLevel));
	}

}
