package io.queuestarter.internal.engine.dispatch;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * A token bucket that limits how many tasks, how many bytes and how much cost one or
 * several {@link Dispatcher}s start per second. Each start is deducted from a balance,
 * and {@link #refill} adds to it. At 200 tasks a second, a refill after 100 ms adds 20,
 * and the balance is capped at 50.
 * <p>
 * The next task starts as soon as any bytes and cost are left, and those after it wait
 * until its debt is paid. So a costly task keeps its turn, and starts even if it costs
 * more than a balance can hold.
 * <p>
 * While tasks wait for a batch, the balance saves up for it, but for at most a second.
 * <em>Thread-safe.</em>
 */
/*
 * Each dispatcher checks and deducts under its own lock, so two dispatchers may both take
 * the last token. The balance is then negative, and the next refill makes up for it.
 */
public final class RateLimiter<T> {

	/**
	 * The balance holds the rate of this many seconds, so that a late refill loses
	 * nothing.
	 */
	private static final double BURST_SECONDS = 0.25;

	/** A batch waits at most so long for its share of the rate. */
	private static final double BATCH_SECONDS = 1;

	private static final double MAX_FOR_ONE_TASK = Math.nextDown(2.0);

	private static final double NANOS_PER_SECOND = 1_000_000_000;

	/** Those that it limits. They add and remove themselves. */
	final List<Dispatcher<T>> dispatchers = new CopyOnWriteArrayList<>();

	private final Rate rate;

	private final ToLongFunction<? super T> sizeOf;

	private final ToDoubleFunction<? super T> costOf;

	/** Number of tasks that may start now. */
	private final Balance tasks = new Balance(1);

	/** Bytes that may start now; below 0 after a large task. */
	private final Balance bytes = new Balance(0);

	/** Cost that may start now; below 0 after a costly task. */
	private final Balance cost = new Balance(0);

	/** Volatile; whether bytes or cost were used up before the last refill. */
	private volatile boolean wasInDebt;

	/** Volatile; this instance's fraction of the rate at the last refill. */
	private volatile double lastShare;

	@GuardedBy("this")
	private long filledNanos;

	/** False while only lanes that have never had a record use it. */
	@GuardedBy("this")
	private boolean isRefilled;

	/** Whether a refill has had a share of the rate. */
	@GuardedBy("this")
	private boolean hasBegun;

	/** The dispatcher that goes first after the next refill. */
	@GuardedBy("this")
	private int turn;

	/** Time since the last call of {@link #takeDemand()}. */
	@GuardedBy("this")
	private double watchedSeconds;

	/** The part of {@code watchedSeconds} in which tasks waited for the rate. */
	@GuardedBy("this")
	private double waitedSeconds;

	/**
	 * How long the tasks that started in {@code watchedSeconds} would have taken at the
	 * full rate.
	 */
	@GuardedBy("this")
	private double usedSeconds;

	/**
	 * Creates a limiter. No task starts before the first refill.
	 * @param sizeOf size of a task in bytes
	 * @param costOf cost of a task, which must not change
	 */
	public RateLimiter(Rate rate, ToLongFunction<? super T> sizeOf, ToDoubleFunction<? super T> costOf, long nowNanos) {
		this.rate = rate;
		this.sizeOf = sizeOf;
		this.costOf = costOf;
		this.filledNanos = nowNanos;
	}

	/** Creates a limiter for {@link #tryStart}, which limits only the number of tasks. */
	public static <T> RateLimiter<T> ofTasks(double perSecond, long nowNanos) {
		return new RateLimiter<>(new Rate(perSecond, Double.MAX_VALUE, Double.MAX_VALUE), (task) -> 0, (task) -> 0,
				nowNanos);
	}

	/** Refills, and deducts a task that no dispatcher runs, if it may start now. */
	public boolean tryStart(T task, long nowNanos) {
		fill(1, nowNanos, 1);
		boolean mayStart = available() > 0;
		if (mayStart) {
			started(task);
		}
		return mayStart;
	}

	/** Whether it limits any dispatcher. */
	public boolean isInUse() {
		return !this.dispatchers.isEmpty();
	}

	/** Takes over the unpaid bytes and cost of the limiter that this one replaces. */
	public void takeDebtsOf(RateLimiter<T> former) {
		this.bytes.add(former.bytes.get(), 0);
		this.cost.add(former.cost.get(), 0);
	}

	/**
	 * Returns the fraction of the rate that tasks have needed since the last call, and
	 * starts a new measurement. An instance uses it to lend unused rate to other
	 * instances.
	 * @return 1 if tasks waited for the rate at least half of the time, otherwise the
	 * fraction that they used
	 */
	public synchronized double takeDemand() {
		if (!this.isRefilled) {
			return 0;
		}
		double need = (2 * this.waitedSeconds >= this.watchedSeconds) ? 1 : this.usedSeconds / this.watchedSeconds;
		this.watchedSeconds = 0;
		this.waitedSeconds = 0;
		this.usedSeconds = 0;
		return need;
	}

	/** Number of tasks that may start now. */
	int available() {
		return isInDebt() ? 0 : (int) Math.max(0, Math.min(Integer.MAX_VALUE, this.tasks.get()));
	}

	/**
	 * Whether a batch may begin: the balances hold enough for so many tasks of the usual
	 * size and cost, or all that a batch may wait for.
	 */
	boolean covers(int count) {
		return available() >= Math.max(1, (int) savedFor(this.tasks, this.rate.records(), count))
				&& this.bytes.get() >= savedFor(this.bytes, this.rate.bytes(), count - 1)
				&& this.cost.get() >= savedFor(this.cost, this.rate.cost(), count - 1);
	}

	private double savedFor(Balance balance, double perSecond, int count) {
		return Math.min(count * balance.usual, perSecond * this.lastShare * BATCH_SECONDS);
	}

	/**
	 * For how long a task uses up the rate that it needs most. The result is 0 if only
	 * the number of tasks is limited, because all tasks are then alike.
	 */
	double secondsOf(T task) {
		if (this.rate.bytes() == Double.MAX_VALUE && this.rate.cost() == Double.MAX_VALUE) {
			return 0;
		}
		return Math.max(1 / this.rate.records(), Math.max(this.sizeOf.applyAsLong(task) / this.rate.bytes(),
				this.costOf.applyAsDouble(task) / this.rate.cost()));
	}

	private boolean isInDebt() {
		return this.bytes.get() <= 0 || this.cost.get() <= 0;
	}

	/**
	 * Whether bytes or cost have just run out, so that fewer tasks may start than
	 * {@link #available()} says.
	 */
	boolean wasInDebt() {
		return this.wasInDebt;
	}

	void started(T task) {
		this.tasks.spend(1);
		this.bytes.spend((double) this.sizeOf.applyAsLong(task));
		this.cost.spend(this.costOf.applyAsDouble(task));
	}

	void refund(T task) {
		this.tasks.add(1, Double.MAX_VALUE);
		this.bytes.add((double) this.sizeOf.applyAsLong(task), Double.MAX_VALUE);
		this.cost.add(this.costOf.applyAsDouble(task), Double.MAX_VALUE);
	}

	/**
	 * Adds the rate of the time since the last refill, and starts waiting tasks. Call it
	 * several times a second.
	 * @param share this instance's fraction of the rate, from 0 to 1
	 * @param epochMillis the time of day
	 */
	public void refill(double share, long nowNanos, long epochMillis) {
		begin(share, nowNanos, epochMillis);
		List<Dispatcher<T>> all = List.copyOf(this.dispatchers);
		int batchSize = all.stream()
			.filter((each) -> each.waiting() > 0 && !each.isPaused())
			.mapToInt(Dispatcher::batchSize)
			.max()
			.orElse(0);
		int first = fill(share, nowNanos, batchSize);
		// The empty change makes each dispatcher start workers for the new balance.
		for (int index = 0; index < all.size(); index++) {
			all.get((first + index) % all.size()).change(() -> {
			});
		}
	}

	/**
	 * Begins with the part of a task that a limiter would have if it had run since 1970.
	 * So at one task an hour, each process starts its first at the same minute of the
	 * hour. With an empty balance, frequent restarts would let none start, and with a
	 * full one too many.
	 */
	private synchronized void begin(double share, long nowNanos, long epochMillis) {
		double perSecond = this.rate.records() * share;
		if (!this.hasBegun && perSecond > 0 && perSecond < 1) {
			double sinceEpoch = epochMillis / 1000.0 - (nowNanos - this.filledNanos) / NANOS_PER_SECOND;
			this.tasks.fill((sinceEpoch * perSecond) % 1, 1);
		}
		this.hasBegun |= share > 0;
	}

	/**
	 * Refills the balances, and returns the index of the dispatcher that goes first. That
	 * index advances only if an empty balance now allows a start, so that no dispatcher
	 * loses its turn to a refill that allows none.
	 * @param batchSize the batch size of the tasks that wait; 0 if none does
	 */
	private synchronized int fill(double share, long nowNanos, int batchSize) {
		this.lastShare = share;
		this.isRefilled = true;
		int further = Math.max(0, batchSize - 1);
		boolean wasEmpty = !covers(1 + further);
		// Bytes and cost that were spent in advance are demand, too.
		boolean isNeeded = batchSize > 0 || this.bytes.get() < 0 || this.cost.get() < 0;
		this.wasInDebt = isInDebt();
		double seconds = Math.max(0, nowNanos - this.filledNanos) / NANOS_PER_SECOND;
		this.filledNanos = Math.max(this.filledNanos, nowNanos);
		double usedTasks = this.tasks.fill(this.rate.records() * (share * seconds),
				maxTasks(share) + savedFor(this.tasks, this.rate.records(), further));
		double usedBytes = this.bytes.fill(this.rate.bytes() * (share * seconds),
				burst(this.rate.bytes(), share) + savedFor(this.bytes, this.rate.bytes(), further));
		double usedCost = this.cost.fill(this.rate.cost() * (share * seconds),
				burst(this.rate.cost(), share) + savedFor(this.cost, this.rate.cost(), further));
		this.watchedSeconds += seconds;
		this.waitedSeconds += (wasEmpty && isNeeded) ? seconds : 0;
		this.usedSeconds += Math.max(usedTasks / this.rate.records(),
				Math.max(usedBytes / this.rate.bytes(), usedCost / this.rate.cost()));
		if (wasEmpty && covers(1 + further)) {
			this.turn = (this.turn + 1) % Math.max(1, this.dispatchers.size());
		}
		return this.turn;
	}

	/**
	 * A low rate saves one task, and what the last refill has added beyond it. Otherwise
	 * each task would wait for the next refill, and 3 a second would be 2.5.
	 */
	private double maxTasks(double share) {
		double burst = burst(this.rate.records(), share);
		return Math.max(burst, Math.min(1 + burst, MAX_FOR_ONE_TASK));
	}

	/** It is above zero, so that an instance that loses its share can use its rest. */
	private static double burst(double perSecond, double share) {
		return Math.max(Double.MIN_NORMAL, perSecond * share * BURST_SECONDS);
	}

	/**
	 * Limits per second.
	 *
	 * @param records number of tasks; {@link Double#MAX_VALUE} for no limit
	 * @param bytes their size; {@link Double#MAX_VALUE} for no limit
	 * @param cost their cost; {@link Double#MAX_VALUE} for no limit
	 */
	public record Rate(double records, double bytes, double cost) {

	}

	/** An atomic {@code double}. */
	private static final class Balance {

		private static final int AVERAGED_TASKS = 16;

		private final AtomicLong bits = new AtomicLong();

		/** The balance after the last fill; guarded by the rate limiter's lock. */
		private double filled;

		/**
		 * Volatile; what recent tasks have spent on average. Threads may race to set it.
		 */
		private volatile double usual;

		Balance(double usual) {
			this.usual = usual;
		}

		void spend(double amount) {
			add(-amount, Double.MAX_VALUE);
			double before = this.usual;
			if (amount != before) {
				this.usual = (before == 0) ? amount : before + (amount - before) / AVERAGED_TASKS;
			}
		}

		/** Adds an amount, and returns how much was used since the last fill. */
		double fill(double amount, double max) {
			double used = Math.max(0, this.filled - get());
			add(amount, max);
			this.filled = Math.min(this.filled - used + amount, max);
			return used;
		}

		double get() {
			return Double.longBitsToDouble(this.bits.get());
		}

		void add(double amount, double max) {
			this.bits.updateAndGet(
					(before) -> Double.doubleToRawLongBits(Math.min(Double.longBitsToDouble(before) + amount, max)));
		}

	}

}
