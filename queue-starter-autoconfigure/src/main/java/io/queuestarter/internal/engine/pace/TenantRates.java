package io.queuestarter.internal.engine.pace;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.function.Predicate;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueTenantRate;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.engine.pace.TenantBudget.Answer;

/**
 * The rates and operators' pauses of the tenants of one queue, which all its lanes share.
 * An operator's rate outranks the application's {@link QueueTenantRate}, which outranks
 * the setting. Only active tenants take memory. <em>Thread-safe.</em>
 */
/*
 * Dispatchers call the methods that are not public under their own lock, so those take no
 * lock. The others never call a dispatcher under this object's lock.
 */
public final class TenantRates {

	/** The rate of a tenant for which neither the application nor a setting gives one. */
	private static final double RATE_WITHOUT_ANSWER = 1;

	/** A tenant without a waiting record for this time is forgotten. */
	private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

	/** All lanes call for updates, but one in this time is enough. */
	private static final long MIN_UPDATE_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

	private static final double NANOS_PER_SECOND = 1_000_000_000;

	private final @Nullable Double configured;

	private final @Nullable RateQuestions questions;

	private final DoubleSupplier share;

	private final TimeSource time;

	/** Those of the lanes that have tenants. */
	private final List<Dispatcher<?>> dispatchers = new CopyOnWriteArrayList<>();

	private final Map<String, TenantBudget> budgets = new ConcurrentHashMap<>();

	@GuardedBy("this")
	private final TenantShares shares = new TenantShares();

	/** Volatile; the last argument of {@link #set}, which each lane passes on. */
	private volatile Map<String, TenantDirective> given = Map.of();

	/** Volatile; by the name that records have in memory. */
	private volatile Map<String, TenantDirective> directives = Map.of();

	/** Volatile; whether any tenant may have a rate. */
	private volatile boolean hasRates;

	/** Volatile; lanes may race to replace it, which only causes one more update. */
	private volatile long updatedNanos;

	@GuardedBy("this")
	private long exchangedNanos;

	/**
	 * Creates the rates of a queue.
	 * @param configured records per second of {@code dispatch.tenant-rate}
	 * @param threads runs the calls of the bean, which may block
	 * @param share part of the group's source partitions that this instance reads
	 */
	public TenantRates(String queue, @Nullable Double configured, @Nullable QueueTenantRate bean, Executor threads,
			DoubleSupplier share, TimeSource time) {
		this.configured = configured;
		this.questions = (bean != null) ? new RateQuestions(queue, bean, threads, time, this::update) : null;
		this.share = share;
		this.time = time;
		this.hasRates = configured != null || bean != null;
		this.updatedNanos = time.nanoTime();
		this.exchangedNanos = time.nanoTime();
	}

	void add(Dispatcher<?> dispatcher) {
		this.dispatchers.add(dispatcher);
	}

	/** Whether any tenant may have a rate, so that frequent updates are needed. */
	public boolean apply() {
		return this.hasRates && !this.dispatchers.isEmpty();
	}

	/**
	 * Replaces what operators have set. Must not be called concurrently.
	 * @param byFullName the directives by the full name of the tenant
	 */
	public void set(Map<String, TenantDirective> byFullName) {
		if (byFullName.equals(this.given)) {
			return;
		}
		this.given = byFullName;
		Map<String, TenantDirective> next = new HashMap<>();
		byFullName.forEach((name, directive) -> next.put(Digests.ifLong(name), directive));
		this.directives = next;
		this.hasRates = this.configured != null || this.questions != null
				|| next.values().stream().anyMatch((directive) -> directive.rate() != null);
		update();
	}

	/** Whether no tenant has a rate or a pause. */
	boolean areAllFree() {
		return !this.hasRates && this.directives.isEmpty();
	}

	/** The budget of a tenant that has a record, or null if it needs none. */
	@Nullable TenantBudget activate(String tenant, long nowNanos) {
		if (this.questions == null && rateOf(tenant, null) == null) {
			return null;
		}
		TenantBudget known = this.budgets.get(tenant);
		TenantBudget budget = (known != null) ? known
				: this.budgets.computeIfAbsent(tenant, (same) -> new TenantBudget(tenant, nowNanos));
		budget.activeNanos = nowNanos;
		return budget;
	}

	/** Whether the budget must know the value of the tenant's header. */
	boolean needsName(TenantBudget budget) {
		return this.questions != null && budget.fullName == null;
	}

	@Nullable TenantBudget find(String tenant) {
		return this.budgets.get(tenant);
	}

	/** The rate in force, or null if there is no limit or it is not known. */
	@Nullable Double rateOf(String tenant, @Nullable TenantBudget budget) {
		TenantDirective directive = this.directives.get(tenant);
		Double rate = (directive != null && directive.rate() != null) ? directive.rate() : ownRateOf(budget);
		return (rate == null || rate.isInfinite()) ? null : rate;
	}

	private @Nullable Double ownRateOf(@Nullable TenantBudget budget) {
		if (this.questions == null) {
			return this.configured;
		}
		Answer answer = (budget != null) ? budget.answer : null;
		if (answer == null) {
			return null;
		}
		if (answer.isMissing()) {
			return Objects.requireNonNullElse(this.configured, RATE_WITHOUT_ANSWER);
		}
		return (answer.rate() != null) ? answer.rate() : this.configured;
	}

	/**
	 * Why a tenant is held, or null. A tenant without a name is not held for an answer,
	 * because its records are dropped, and only a slot has them fetched again.
	 */
	@Nullable TenantHold holdOf(String tenant, @Nullable TenantBudget budget, boolean isBusy, Predicate<TenantBudget> hasToken) {
		TenantDirective directive = this.directives.get(tenant);
		if (directive != null && directive.isPaused()) {
			return TenantHold.PAUSE;
		}
		// Read before the rate, or an answer in between would look like no limit.
		boolean isAwaited = budget != null && budget.fullName != null && budget.answer == null;
		Double rate = rateOf(tenant, budget);
		if (rate != null && rate == 0) {
			return TenantHold.ZERO_RATE;
		}
		if (rate == null && isAwaited) {
			return TenantHold.UNKNOWN_RATE;
		}
		if (isBusy) {
			return TenantHold.BUSY;
		}
		return (rate != null && budget != null && !hasToken.test(budget)) ? TenantHold.RATE : null;
	}

	/**
	 * Refills the budgets, asks the application, and starts the records whose turn has
	 * come. Call it twenty times a second while the rates {@link #apply()}.
	 */
	public void updateIfDue() {
		long now = this.time.nanoTime();
		if ((apply() || !this.budgets.isEmpty()) && now - this.updatedNanos >= MIN_UPDATE_NANOS) {
			this.updatedNanos = now;
			update();
			if (this.questions != null) {
				this.questions.startWorker(now);
			}
		}
	}

	private void update() {
		refill(this.share.getAsDouble());
		// Workers start only when all lanes have seen the tokens, so that the first lane
		// cannot take all of them.
		this.dispatchers.stream().map((lane) -> lane.recheckLater(Scope.LANE)).toList().forEach(Runnable::run);
	}

	private synchronized void refill(double own) {
		long now = this.time.nanoTime();
		for (TenantBudget budget : this.budgets.values()) {
			Double rate = rateOf(budget.tenant, budget);
			if (rate != null) {
				budget.refillAt(rate * this.shares.partOf(budget.key, own, now), now);
			}
			if (now - budget.activeNanos < IDLE_NANOS) {
				if (this.questions != null) {
					this.questions.askIfDue(budget, now);
				}
			}
			// A new budget has a token, so this one stays until it has earned that.
			else if (rate == null || rate * own == 0 || budget.hasToken(now)) {
				this.budgets.remove(budget.tenant);
				if (this.questions != null) {
					this.questions.forget(budget);
				}
			}
		}
	}

	/** Number of tenants that take memory. */
	public int size() {
		return this.budgets.size();
	}

	/** Whether rates apply, and this instance has no part of them. */
	public boolean hasNoShare() {
		return apply() && this.share.getAsDouble() == 0;
	}

	/** Whether the queue has tenants, and other instances read some of their records. */
	public boolean isDivided() {
		double own = this.dispatchers.isEmpty() ? 0 : this.share.getAsDouble();
		return own > 0 && own < 1;
	}

	/**
	 * Borrows from other instances, and lends to them.
	 * @param self id of this instance
	 * @return what to report to them
	 */
	public TenantLoans exchange(String self, List<TenantLoans.Peer> peers) {
		double own = this.share.getAsDouble();
		synchronized (this) {
			long now = this.time.nanoTime();
			double seconds = Math.max(1, now - this.exchangedNanos) / NANOS_PER_SECOND;
			this.exchangedNanos = now;
			Map<String, Double> needs = new HashMap<>();
			for (TenantBudget budget : this.budgets.values()) {
				Double rate = rateOf(budget.tenant, budget);
				if (rate != null && rate > 0) {
					needs.merge(budget.key, budget.takeDemand(rate * seconds, now), Math::max);
				}
			}
			TenantLoans report = this.shares.exchange(self, own, needs, peers, now);
			// What is lent must be out of use before the report is written.
			refill(own);
			return report;
		}
	}

	/** Notes that the broker has the result of the last exchange. */
	public synchronized void reported() {
		this.shares.reported(this.time.nanoTime());
	}

}
