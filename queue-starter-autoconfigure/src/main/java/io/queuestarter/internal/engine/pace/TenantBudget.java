package io.queuestarter.internal.engine.pace;

import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

import org.jspecify.annotations.Nullable;

/**
 * The token bucket of one tenant on this instance, with the application's answer for its
 * rate. It exists only while the tenant is active. <em>Thread-safe, without locks.</em>
 */
/*
 * Each lane checks and deducts under its own lock, so two lanes may both take the last
 * token. The balance is then negative, and later starts make up for it.
 */
final class TenantBudget {

	/**
	 * Besides one token, the balance holds the rate of this many seconds, so that a late
	 * check loses nothing.
	 */
	private static final double BURST_SECONDS = 0.25;

	/** A tenant with no more than the rate of this time left uses all that it gets. */
	private static final double SPENT_SECONDS = 0.1;

	private static final double NANOS_PER_SECOND = 1_000_000_000;

	/** The name that its records have in memory. */
	final String tenant;

	/** Its name in reports. */
	final String key;

	/**
	 * Volatile; the value of its header. It is null until a record with content is seen,
	 * because {@link #tenant} may be a digest.
	 */
	volatile @Nullable String fullName;

	/** Volatile; when a record last waited or started. */
	volatile long activeNanos;

	/** Volatile; null while the application's first answer is awaited. */
	volatile @Nullable Answer answer;

	private final AtomicReference<Balance> balance;

	/** The lanes that were granted a start, and have not used it. */
	private final Set<Object> promised = ConcurrentHashMap.newKeySet(1);

	TenantBudget(String tenant, long nowNanos) {
		this.tenant = tenant;
		this.key = TenantLoans.keyOf(tenant);
		this.activeNanos = nowNanos;
		this.balance = new AtomicReference<>(new Balance(1, nowNanos, 0, 0));
	}

	boolean hasToken(long nowNanos) {
		return balance().at(nowNanos) >= 1;
	}

	/**
	 * Whether a lane may start a record. Lanes see a new token at the same refill, and
	 * each that has seen it keeps its start. Otherwise the quickest lane would take all
	 * tokens.
	 */
	boolean promiseTokenTo(Object lane) {
		if (balance().tokens() >= 1) {
			this.promised.add(lane);
		}
		return this.promised.contains(lane);
	}

	/** Deducts the starts of a lane; a negative number gives them back. */
	void spend(int starts, Object lane, long nowNanos) {
		this.balance.updateAndGet((before) -> new Balance(before.at(nowNanos) - starts,
				Math.max(before.nanos(), nowNanos), before.perSecond(), before.starts() + starts));
		this.promised.remove(lane);
	}

	/** Sets the tokens per second. It also applies to the time since the last change. */
	void refillAt(double perSecond, long nowNanos) {
		this.balance.updateAndGet(
				(before) -> new Balance(new Balance(before.tokens(), before.nanos(), perSecond, 0).at(nowNanos),
						Math.max(before.nanos(), nowNanos), perSecond, before.starts()));
	}

	/**
	 * Returns the part of the tenant's rate that it has needed here since the last call,
	 * which is 1 if it uses all that it gets.
	 * @param allowed the starts that the whole rate has allowed in that time
	 */
	double takeDemand(double allowed, long nowNanos) {
		Balance last = this.balance
			.getAndUpdate((before) -> new Balance(before.tokens(), before.nanos(), before.perSecond(), 0));
		return (last.at(nowNanos) < 1 + last.perSecond() * SPENT_SECONDS) ? 1
				: Math.min(1, Math.max(0, last.starts()) / allowed);
	}

	private Balance balance() {
		return Objects.requireNonNull(this.balance.get());
	}

	/**
	 * What the application has said about a tenant.
	 *
	 * @param isMissing whether it has never answered, and is no longer waited for
	 * @param rate records per second, or null for the setting
	 */
	record Answer(boolean isMissing, @Nullable Double rate) {

		static final Answer MISSING = new Answer(true, null);

	}

	/**
	 * The tokens at one time.
	 *
	 * @param starts number of starts since the demand was last taken
	 */
	private record Balance(double tokens, long nanos, double perSecond, long starts) {

		double at(long nowNanos) {
			return Math.min(1 + this.perSecond * BURST_SECONDS,
					this.tokens + this.perSecond * Math.max(0, nowNanos - this.nanos) / NANOS_PER_SECOND);
		}

	}

}
