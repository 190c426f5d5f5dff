package io.queuestarter.internal.engine.outage;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig.SlidingWindowType;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.gate.Scope;

/**
 * The records that have failed since the last success, and whether they are enough for a
 * pause. <em>Thread-safe.</em>
 * <p>
 * A refused connection fails long before a healthy call ends. So 50 records can fail in a
 * row although every second record succeeds. Therefore each call that is still running
 * makes the row 50 records longer, if it started before the middle of the row: beside two
 * such calls, a pause takes 150 outages. Later calls do not count, because some always
 * run, even if all fail. Until the row is that long, the outages that would open the
 * circuit breaker are <em>withheld</em> from it.
 * <p>
 * Failures can also be reported together, long after their calls began. So a failure does
 * not lengthen the row if a call that started later has succeeded.
 */
final class FailureRow {

	/** Failed records that start a pause, whatever the exception. */
	private static final int MAX_FAILURES = 200;

	private static final int FAILURES_PER_RUNNING_CALL = 50;

	/** Outages in a row at which the breaker opens. */
	private final int maxOutages;

	/** See {@link PauseContext#faultsInARow()}. */
	private final AtomicInteger faultsOfLane;

	/** Volatile, so that a success needs no lock. */
	private volatile boolean isEmpty = true;

	/**
	 * Volatile; start of the newest call that has succeeded. Threads may race to raise
	 * it.
	 */
	private volatile long successStartNanos;

	@GuardedBy("this")
	private int failures;

	@GuardedBy("this")
	private int outages;

	/** All outages that were passed on to the breaker without being withheld. */
	@GuardedBy("this")
	private long begunReports;

	/** Those that the breaker has taken. A thread may be descheduled before that. */
	private final AtomicLong finishedReports = new AtomicLong();

	/** Those that the breaker is sure to have taken before the last success. */
	private final AtomicLong earlierReports = new AtomicLong();

	@GuardedBy("this")
	private int withheld;

	@GuardedBy("this")
	private long firstStartNanos;

	@GuardedBy("this")
	private long lastStartNanos;

	@GuardedBy("this")
	private long firstEndNanos;

	/**
	 * The tenants that have failed, with {@code true}, and those whose first trial has
	 * begun. One more than {@link TenantPauses#MAX_TENANTS} shows that they are too many.
	 * The gate reads it without a lock.
	 */
	private final Map<String, Boolean> tenants = new ConcurrentHashMap<>();

	FailureRow(CircuitBreakerConfig config, AtomicInteger faultsOfLane, long sinceNanos) {
		this.successStartNanos = sinceNanos;
		this.faultsOfLane = faultsOfLane;
		this.maxOutages = (config.getSlidingWindowType() == SlidingWindowType.COUNT_BASED)
				? Math.min(config.getMinimumNumberOfCalls(), config.getSlidingWindowSize())
				: config.getMinimumNumberOfCalls();
	}

	/**
	 * Adds a record.
	 * @param report reports its outage to the breaker, unless that is withheld. It runs
	 * user code, so no lock is held.
	 */
	void failed(FailedCall call, Runnable report) {
		if (add(call)) {
			report.run();
			this.finishedReports.incrementAndGet();
		}
	}

	private synchronized boolean add(FailedCall call) {
		this.isEmpty = false;
		if (isAfterSuccesses(call.startedNanos())) {
			lengthen(call);
		}
		if (!call.isOutage()) {
			return false;
		}
		if (this.begunReports - this.earlierReports.get() + 1 < this.maxOutages) {
			this.begunReports++;
			return true;
		}
		this.withheld++;
		return false;
	}

	@GuardedBy("this")
	private void lengthen(FailedCall call) {
		if (this.failures++ == 0) {
			this.firstStartNanos = call.startedNanos();
			this.lastStartNanos = call.startedNanos();
			this.firstEndNanos = call.endedNanos();
		}
		this.lastStartNanos += Math.max(0, call.startedNanos() - this.lastStartNanos);
		tenantFailed(call.tenant());
		if (call.isOutage()) {
			this.outages++;
		}
		else {
			this.faultsOfLane.incrementAndGet();
		}
	}

	/** An empty row takes no tenant. */
	synchronized void tenantFailed(@Nullable String tenant) {
		if (tenant != null && !this.isEmpty
				&& (this.tenants.size() <= TenantPauses.MAX_TENANTS || this.tenants.containsKey(tenant))) {
			this.tenants.put(tenant, true);
		}
	}

	/** Whether a tenant may be healthy, because it has neither failed nor had a trial. */
	boolean hasFirstTrialFor(String tenant) {
		return maySpareTenants() && !this.tenants.containsKey(tenant);
	}

	boolean tryFirstTrialOf(String tenant) {
		return hasFirstTrialFor(tenant) && this.tenants.putIfAbsent(tenant, false) == null;
	}

	void returnFirstTrialOf(String tenant) {
		this.tenants.remove(tenant, false);
	}

	/** Whether a tenant has had its first trial, and has not failed. */
	boolean isOnFirstTrial(String tenant) {
		return !this.tenants.getOrDefault(tenant, true);
	}

	/** Whether the row would start a pause if nothing else ran. */
	synchronized boolean isLongEnough() {
		return this.outages >= this.maxOutages || showsBrokenHandler(0);
	}

	/** Whether no call that started later has succeeded. */
	boolean isAfterSuccesses(long startedNanos) {
		return startedNanos - this.successStartNanos >= 0;
	}

	/** The row for operators, or null if it is empty. */
	synchronized @Nullable FailedInARow snapshot(Throwable lastError, long nowNanos) {
		return (this.failures > 0) ? new FailedInARow(this.failures, this.outages,
				Duration.ofNanos(nowNanos - this.firstEndNanos), lastError) : null;
	}

	/** Halfway between the starts of its first and last call. */
	synchronized long middleNanos() {
		return this.firstStartNanos + (this.lastStartNanos - this.firstStartNanos) / 2;
	}

	/** Whether so many records have failed that their exceptions do not matter. */
	synchronized boolean showsBrokenHandler(int runningCalls) {
		boolean hasFaults = this.failures > this.outages;
		return Math.max(this.failures, hasFaults ? this.faultsOfLane.get() : 0) >= MAX_FAILURES
				+ FAILURES_PER_RUNNING_CALL * runningCalls;
	}

	/**
	 * Returns the number of withheld outages once they outweigh the running calls, or
	 * else 0.
	 */
	synchronized int takeWithheld(int runningCalls) {
		int taken = (this.outages >= this.maxOutages + FAILURES_PER_RUNNING_CALL * runningCalls) ? this.withheld : 0;
		this.withheld -= taken;
		return taken;
	}

	/** Whether the row was enough for a pause, and a call has started since its first. */
	synchronized boolean hasOutvoted(long startedNanos) {
		return isLongEnough() && startedNanos - this.firstStartNanos > 0;
	}

	/** Whether the records have tenants, but so few that all could pause alone. */
	boolean maySpareTenants() {
		return !this.tenants.isEmpty() && this.tenants.size() <= TenantPauses.MAX_TENANTS;
	}

	/**
	 * Whether too few tenants have failed to assume that all share one service, and one
	 * of the others is not among them.
	 * @param failsAlone whether a tenant is known to have a trouble of its own, and so
	 * does not count
	 */
	boolean spares(Supplier<List<String>> otherTenants, Predicate<String> failsAlone) {
		Set<String> failed = tenants();
		return maySpareTenants() && failed.stream().filter(failsAlone.negate()).count() < Scope.MANY_PARTS
				&& !failed.containsAll(otherTenants.get());
	}

	private Set<String> tenants() {
		return new HashSet<>(this.tenants.keySet());
	}

	/**
	 * Whether its first failure had ended before a successful call of a wider row began.
	 */
	synchronized boolean precedesSuccessOf(FailureRow wider) {
		return this.failures > 0 && !wider.isAfterSuccesses(this.firstEndNanos);
	}

	void noteSuccess(long startedNanos) {
		if (startedNanos - this.successStartNanos > 0) {
			this.successStartNanos = startedNanos;
		}
	}

	/**
	 * Ends the row.
	 * @param report reports the success to the breaker
	 */
	void succeeded(long startedNanos, Runnable report) {
		long reports = this.finishedReports.get();
		noteSuccess(startedNanos);
		// The report may have to wait, and other threads must not start a pause
		// meanwhile.
		clearIfUsed();
		report.run();
		if (reports > this.earlierReports.get()) {
			this.earlierReports.accumulateAndGet(reports, Math::max);
		}
	}

	/**
	 * A pause has begun. If the row alone explains that, it says nothing about other
	 * circuit keys.
	 */
	synchronized void paused() {
		int faults = this.failures - this.outages;
		if (faults >= MAX_FAILURES) {
			this.faultsOfLane.updateAndGet((all) -> Math.max(0, all - faults));
		}
	}

	/** Starts over after a pause. */
	void end() {
		clearIfUsed();
		this.earlierReports.set(this.finishedReports.get());
	}

	private void clearIfUsed() {
		if (this.faultsOfLane.get() != 0) {
			this.faultsOfLane.set(0);
		}
		if (!this.isEmpty) {
			clear();
		}
	}

	private synchronized void clear() {
		this.isEmpty = true;
		this.failures = 0;
		this.outages = 0;

		this.withheld = 0;
		this.tenants.clear();
	}

}
