package io.queuestarter.internal.engine.dispatch.limit;

import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

/**
 * Keeps the number of tasks in flight below the number at which their calls overload a
 * service and time out. It also provides the slow start of a new instance, and after a
 * pause. <em>Not thread-safe.</em>
 */
/*
 * A service finishes a call even if its caller has timed out. A call that replaced it
 * would queue behind it, and time out, too. So each timeout lowers the limit by one. Each
 * success adds up to one, and the limit doubles at most once in a round, which lasts
 * about as long as a call.
 *
 * After a timeout, the limit stops rising when calls have used up a quarter of the time
 * between their usual duration and that timeout. If calls usually take 2 s and time out
 * after 10 s, it stops when they take 4 s. The calls of all instances queue at the same
 * service, so the instances stop at the same point without knowing of each other.
 *
 * No instance can take back its first calls, so the instances divide the initial limit by
 * their share of the partitions. If all slots are held by tasks that hang, nothing would
 * raise the limit. So the group adds one slot a second while nothing succeeds.
 */
final class OverloadLimit {

	/**
	 * Initial limit of the whole group, unless the maximum of one instance is higher.
	 */
	private static final int GROUP_START = 250;

	/**
	 * Limit of the whole group after a pause. A new instance starts with at least this
	 * limit, if its share allows that.
	 */
	private static final int FEW = 10;

	/**
	 * The fraction of the time between usual duration and timeout that queueing may take.
	 */
	private static final double WAITING = 0.25;

	/**
	 * With less headroom than this, a {@link LineCheck} tests whether calls really are
	 * queueing.
	 */
	private static final double STALLED = 0.25;

	/**
	 * What a task that returns at once adds to the limit, because it may have called no
	 * service. A task adds a whole slot if it took this fraction of the timeout, and at
	 * least 100 ms.
	 */
	private static final double INSTANT = 0.05;

	/**
	 * Minimum time with all slots occupied and no success before the group adds a slot.
	 */
	private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

	/**
	 * A limit that was hardly used for this time, and for at least the duration of a
	 * timeout, rises to the initial limit.
	 */
	private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

	/**
	 * If no task answers for this time after a pause, the limit doubles. Too few tasks
	 * run to overload the service, so they are long calls, whose slow start could last
	 * for an hour.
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

	/**
	 * Duration of the last task whose timeout lowered the limit; 0 once successes have
	 * restored the limit.
	 */
	private long timeoutNanos;

	private long restartedNanos;

	/**
	 * Since when the tasks after a pause have neither succeeded nor timed out; otherwise
	 * null.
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

	/**
	 * Changes the highest limit. A limit that was at the old maximum moves to the new
	 * maximum.
	 */
	void resize(int newMost) {
		boolean isReleased = this.level == this.most;
		this.most = newMost;
		set(isReleased ? newMost : Math.min(this.level, newMost));
	}

	LimitReason reason() {
		return (this.timeoutNanos > 0) ? LimitReason.TIMEOUTS : LimitReason.SLOW_START;
	}

	/**
	 * Whether tasks fill at least half of the limit. Successes prove nothing about a
	 * limit that is far from being reached.
	 */
	boolean isUsed(int tasks) {
		return 2 * tasks >= limit();
	}

	private double share() {
		return (this.share > 0) ? this.share : 1;
	}

	private int start() {
		return part(Math.max(this.most, GROUP_START) * share());
	}

	/**
	 * Rounds up to a limit that allows a full batch, but does not exceed the maximum.
	 */
	private int part(double tasks) {
		return (int) Math.min(this.most, Math.max(this.batchSize, Math.ceil(tasks)));
	}

	/**
	 * Adapts the limit to a new share of the partitions. A new instance applies its share
	 * twice, because the other instances may already saturate the service: with half of
	 * the partitions, it starts with 63 of 250 tasks.
	 */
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

	/**
	 * Skips the slow start, unless tasks have timed out. The adaptive limit has a slow
	 * start of its own.
	 */
	void release() {
		if (this.timeoutNanos == 0) {
			set(this.most);
		}
	}

	/**
	 * Lowers the limit by one, because the service may still work on a cancelled task.
	 */
	void cancelled() {
		set(Math.max(Math.min(this.level, part(FEW)), this.level - 1));
	}

	/** Begins a slow start, because a pause starts or ends. */
	void restart(int inFlight, long nowNanos) {
		this.usedNanos = nowNanos;
		this.restartedNanos = nowNanos;
		this.unansweredNanos = nowNanos;
		set(Math.min(this.level, Math.max(part(FEW * share()), inFlight)));
	}

	/**
	 * Lowers the limit for a timeout, as far as its cause allows.
	 * @param otherLimit the limit that refusals or the adaptive search have set
	 */
	void timedOut(TimeoutCause cause, long startedNanos, long nowNanos, int inFlight, int otherLimit) {
		double least = switch (cause) {
			case TASK -> Double.MAX_VALUE;
			// If other instances have overloaded the service, this instance sees no slow
			// success.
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

	/**
	 * Raises the limit for a success. Call it before the success is added to
	 * {@link Successes}.
	 * @param tasks number of tasks that run or wait for a slot
	 */
	void succeeded(long startedNanos, long nowNanos, int tasks) {

		// A long call from before a pause would make the first round last for minutes.
		if (this.level == this.most || !isUsed(tasks) || startedNanos - this.restartedNanos < 0) {
			return;
		}
		this.unansweredNanos = null;
		boolean isOvertaken = this.successes.hasOvertaken(startedNanos, nowNanos);
		// A single call that has extended its timeout would prolong a round, too.
		if (isOvertaken && this.timeoutNanos > 0 && nowNanos - startedNanos > 2 * this.timeoutNanos) {
			return;
		}
		// If calls are getting slower already, more slots would only make them queue
		// longer.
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

	/**
	 * How freely the limit may rise: from 1, if calls do not queue, to 0, if they queue
	 * for as long as allowed. A timeout below the usual duration of successes is ignored.
	 */
	private double headroom(long nanos) {
		double usual = this.rounds.usualNanos();
		if (this.timeoutNanos == 0 || (this.rounds.isSettled() && this.timeoutNanos <= usual)) {
			return 1;
		}
		// One quick call shows that calls do not queue, however slow other calls are.
		double latest = Successes.isInstant(nanos) ? this.rounds.latestNanos() : nanos;
		double used = (latest - usual) / (WAITING * (this.timeoutNanos - usual));
		return this.rounds.isSettled() ? Math.max(0, Math.min(1, 1 - used)) : 0;
	}

	/**
	 * Raises the limit where successes cannot: if it is hardly used, or if no task
	 * succeeds.
	 */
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
