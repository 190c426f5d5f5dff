package io.queuestarter.internal.engine.dispatch.limit;

import java.util.Objects;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

/**
 * Keeps the number of tasks in flight below the number at which their calls overload a
 * service and time out. It also provides the slow start of a new instance, and after a
 * pause. <em>Not thread-safe.</em>
 */
/*
 * A service finishes a call even if its caller has timed out. A call that replaced it
 * would queue behind it, and time out, too. So each timeout that the service has caused
 * lowers the limit by one. Each success adds up to one, and the limit doubles at most
 * once in a round, which lasts about as long as a call.
 *
 * After a timeout, the limit stops rising when calls have used up a quarter of the time
 * between their usual duration and that timeout. If calls usually take 2 s and time out
 * after 10 s, it stops when they take 4 s. The calls of all instances queue at the same
 * service, so the instances stop at the same point without knowing of each other.
 *
 * No instance can take back its first calls, so each takes only its share of the group's
 * initial limit, by its partitions. If all slots are held by tasks that hang, nothing
 * would raise the limit. So the group adds up to one slot a second while nothing
 * succeeds.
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
	private static final int SLOW_START_LIMIT = 10;

	/**
	 * The fraction of the time between usual duration and timeout that queueing may take.
	 */
	private static final double MAX_QUEUEING_FRACTION = 0.25;

	/**
	 * With less headroom than this, a {@link QueueingProbe} tests whether calls really
	 * are queueing.
	 */
	private static final double STALLED_HEADROOM = 0.25;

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

	private final RecentSuccesses successes;

	private int maxLimit;

	private final int batchSize;

	/** This instance's part of the group's partitions; 0 before it has any. */
	private double share;

	/** The limit, unrounded. */
	private double exactLimit;

	private double roundStartLimit;

	private LatencyTracker latency = new LatencyTracker();

	private QueueingProbe queueingProbe = new QueueingProbe();

	/**
	 * Duration of the last task whose timeout lowered the limit; 0 once successes have
	 * restored the limit.
	 */
	private long timeoutNanos;

	/** The last limit that successes had raised until tasks timed out. */
	private double failedLimit = Double.MAX_VALUE;

	/** Since when successes raise the limit, unless that has failed. */
	private @Nullable Long risingSinceNanos;

	private long restartedNanos;

	/**
	 * Since when the tasks after a pause have neither succeeded nor timed out; otherwise
	 * null.
	 */
	private @Nullable Long unansweredNanos;

	/** Last time at which a slot was free or was added. */
	private long lastFreeSlotNanos;

	/** Last time at which the limit was in use. */
	private long usedNanos;

	OverloadLimit(RecentSuccesses successes, int maxLimit, int batchSize, long nowNanos) {
		this.successes = successes;
		this.maxLimit = maxLimit;
		this.batchSize = batchSize;
		this.exactLimit = maxLimit;
		this.lastFreeSlotNanos = nowNanos;
		this.usedNanos = nowNanos;
		this.restartedNanos = nowNanos;
	}

	int limit() {
		return (int) this.exactLimit;
	}

	boolean isLowered() {
		return limit() < initialLimit();
	}

	/**
	 * Changes the highest limit. A limit that was at the old maximum moves to the new
	 * maximum.
	 */
	void resize(int newMaxLimit) {
		boolean wasAtMax = this.exactLimit == this.maxLimit;
		this.maxLimit = newMaxLimit;
		set(wasAtMax ? newMaxLimit : Math.min(this.exactLimit, newMaxLimit));
	}

	/** Whether a duration is within a tenth of the timeout that has lowered the limit. */
	boolean isTimeout(long nanos) {
		return Math.abs(nanos - this.timeoutNanos) < this.timeoutNanos / 10;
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

	double share() {
		return (this.share > 0) ? this.share : 1;
	}

	private int initialLimit() {
		return clamp(Math.max(this.maxLimit, GROUP_START) * share());
	}

	/**
	 * Rounds up to a limit that allows a full batch, but does not exceed the maximum.
	 */
	private int clamp(double tasks) {
		return (int) Math.min(this.maxLimit, Math.max(this.batchSize, Math.ceil(tasks)));
	}

	/**
	 * Adapts the limit to a new share of the partitions.
	 * <ul>
	 * <li>A new instance applies its share twice, because the other instances may already
	 * saturate the service: with half of the partitions, it starts with 63 of 250
	 * tasks.</li>
	 * <li>A smaller share lowers the limit in proportion, but not below the initial limit
	 * for that share.</li>
	 * <li>A larger share is applied twice again, so a doubled share gives four times the
	 * limit, up to the initial limit. A limit that timeouts have lowered does not
	 * rise.</li>
	 * </ul>
	 */
	void share(double newShare, long nowNanos) {
		double before = this.share;
		this.share = newShare;
		this.usedNanos = nowNanos;
		if (before == 0) {
			set(Math.min(initialLimit(), clamp(Math.max(SLOW_START_LIMIT, initialLimit() * newShare))));
		}
		else if (newShare < before) {
			set(Math.max(Math.min(this.exactLimit, initialLimit()), this.exactLimit * newShare / before));
		}
		else if (this.timeoutNanos == 0) {
			raise(Math.min(initialLimit(), Math.ceil(this.exactLimit * Math.pow(newShare / before, 2))));
		}
	}

	/**
	 * Skips the slow start, unless tasks have timed out. The adaptive limit has a slow
	 * start of its own.
	 */
	void skipSlowStart() {
		if (this.timeoutNanos == 0) {
			set(this.maxLimit);
		}
	}

	/**
	 * Lowers the limit by one, because the service may still work on a cancelled task.
	 * Cancellations do not take it below {@link #SLOW_START_LIMIT}.
	 */
	void cancelled() {
		set(Math.max(Math.min(this.exactLimit, clamp(SLOW_START_LIMIT)), this.exactLimit - 1));
	}

	/** Begins a slow start, because a pause starts or ends. */
	void beginSlowStart(int inFlight, long nowNanos) {
		this.usedNanos = nowNanos;
		this.restartedNanos = nowNanos;
		this.unansweredNanos = nowNanos;
		set(Math.min(this.exactLimit, Math.max(clamp(SLOW_START_LIMIT * share()), inFlight)));
	}

	/**
	 * Lowers the limit for a timeout, as far as its cause allows. A minimum of {@code
	 * Double.MAX_VALUE} means that the limit stays.
	 * @param otherLimit the limit that refusals or the adaptive search have set
	 */
	void timedOut(TimeoutCause cause, long startedNanos, long nowNanos, int inFlight, int otherLimit) {
		double minLimit = switch (cause) {
			case TASK -> Double.MAX_VALUE;
			// If other instances have overloaded the service, this instance sees no slow
			// success.
			case UNKNOWN -> (share() < 1) ? clamp(initialLimit() / 4.0) : Double.MAX_VALUE;
			case SERVICE, OVERLOAD -> 1;
		};
		if (this.exactLimit < minLimit) {
			return;
		}
		this.unansweredNanos = null;
		this.timeoutNanos = Math.max(1, nowNanos - startedNanos);
		if (this.risingSinceNanos != null && startedNanos - this.risingSinceNanos >= 0) {
			this.failedLimit = this.exactLimit;
			this.risingSinceNanos = null;
		}

		// Count down from the limit in force, or in an overload from the tasks in
		// flight, because lowering an unused limit would have no effect.
		set(Math.max(minLimit,
				Math.min(this.exactLimit, (cause == TimeoutCause.OVERLOAD) ? inFlight : otherLimit) - 1));
	}

	private void set(double newLimit) {
		this.exactLimit = newLimit;
		this.roundStartLimit = newLimit;
		this.queueingProbe = new QueueingProbe();
		if (newLimit == this.maxLimit) {
			this.unansweredNanos = null;
			this.latency = new LatencyTracker();
			this.failedLimit = Double.MAX_VALUE;
			this.risingSinceNanos = null;
		}
	}

	/**
	 * Raises the limit for a success. Call it before the success is added to
	 * {@link RecentSuccesses}.
	 * @param tasks number of tasks that run or wait for a slot
	 */
	void succeeded(long startedNanos, long nowNanos, int tasks) {

		// A long call from before a pause would make the first round last for minutes.
		if (this.exactLimit == this.maxLimit || !isUsed(tasks) || startedNanos - this.restartedNanos < 0) {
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
		boolean hasQueued = this.latency.isSlower(nowNanos - startedNanos) && !isOvertaken;
		if (this.latency.add(startedNanos, nowNanos)) {
			boolean isStalled = this.latency.isUsualKnown()
					&& headroom((long) this.latency.latestNanos()) < STALLED_HEADROOM;
			double change = this.queueingProbe.afterRound(this.latency, this.exactLimit, isStalled, share());
			this.exactLimit = Math.max(1, Math.min(Math.nextDown((double) this.maxLimit), this.exactLimit + change));
			this.roundStartLimit = this.exactLimit;
		}
		if (hasQueued) {
			return;
		}
		double waited = (nowNanos - startedNanos)
				/ Math.max(LatencyTracker.MIN_ROUND_NANOS, this.timeoutNanos * INSTANT);
		this.risingSinceNanos = Objects.requireNonNullElse(this.risingSinceNanos, nowNanos);
		raise(Math.min(highestInRound(nowNanos - startedNanos),
				this.exactLimit + Math.max(INSTANT, Math.min(1, waited)) * headroom(nowNanos - startedNanos)));
		if (this.exactLimit == this.maxLimit) {
			this.timeoutNanos = 0;
		}
	}

	/**
	 * A call that takes over a third of the timeout can hardly queue without failing, so
	 * no success would warn of an overload. Such calls double the limit only up to half
	 * of the one that has failed, and then add a tenth.
	 */
	private double highestInRound(long nanos) {
		double start = this.roundStartLimit;
		return (this.timeoutNanos == 0 || 3 * nanos <= this.timeoutNanos) ? 2 * start
				: Math.max(Math.min(2 * start, this.failedLimit / 2), start + Math.max(share(), start / 10));
	}

	/**
	 * How freely the limit may rise: from 1, if calls do not queue, to 0, if they queue
	 * for as long as allowed. A timeout below the usual duration of successes is ignored.
	 */
	private double headroom(long nanos) {
		double usual = this.latency.usualNanos();
		if (this.timeoutNanos == 0 || (this.latency.isUsualKnown() && this.timeoutNanos <= usual)) {
			return 1;
		}
		// One quick call shows that calls do not queue, however slow other calls are.
		double latest = RecentSuccesses.isInstant(nanos) ? this.latency.latestNanos() : nanos;
		double used = (latest - usual) / (MAX_QUEUEING_FRACTION * (this.timeoutNanos - usual));
		return this.latency.isUsualKnown() ? Math.max(0, Math.min(1, 1 - used)) : 0;
	}

	/**
	 * Raises the limit in the three cases in which successes cannot:
	 * <ul>
	 * <li>A limit that was hardly used for a while rises to the initial limit.</li>
	 * <li>If no task answers for 15 s after a pause, the limit becomes twice the tasks in
	 * flight.</li>
	 * <li>If all slots are occupied and nothing succeeds, one slot is added after a
	 * second, or after twice the quickest success if that is longer. An instance with a
	 * quarter of the partitions waits four times as long, so that the whole group adds
	 * one slot in that time.</li>
	 * </ul>
	 * @param isWithheld whether the waiting tasks may not have the free slots, which then
	 * count as occupied
	 */
	void raiseIfIdleOrHanging(long nowNanos, int inFlight, boolean isWithheld) {
		if (isUsed(inFlight)) {
			this.usedNanos = nowNanos;
		}
		else if (nowNanos - this.usedNanos >= Math.max(IDLE_NANOS, this.timeoutNanos)) {
			this.unansweredNanos = null;
			raise(initialLimit());
		}
		Long unanswered = this.unansweredNanos;
		if (unanswered != null && (!isUsed(inFlight) || nowNanos - unanswered >= LONG_CALL_NANOS)) {
			this.unansweredNanos = nowNanos;
			raise(2.0 * inFlight);
		}
		long silence = (long) (Math.max(SILENCE_NANOS, 2 * this.successes.quickestNanos()) / share());
		if (inFlight < limit() && !isWithheld) {
			this.lastFreeSlotNanos = nowNanos;
		}
		else if (nowNanos - this.lastFreeSlotNanos >= silence && !this.successes.isAnyAfter(nowNanos - silence)) {
			this.lastFreeSlotNanos = nowNanos;
			raise(this.exactLimit + 1);
		}
	}

	private void raise(double newLimit) {
		if (newLimit >= this.maxLimit && this.exactLimit < this.maxLimit) {
			set(this.maxLimit);
		}
		this.exactLimit = Math.min(this.maxLimit, Math.max(this.exactLimit, newLimit));
	}

}
